package shell

import (
	"io"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

func TestWait_ChecksTheConditionThatItNames(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("new-orders", 1, 1))
		for _, condition := range []string{
			"leader new-orders-0", "leader new-orders-0 1", "leader new-orders-0 0s", "for Full-ISR", "in-isr new-orders-0 broker-1", "unfenced 1 0s",
			"committed new-orders-0 0", "reassigned new-orders-0", "active-controller",
		} {
			require.NoError(t, executeLine(c.Cluster, "wait "+condition, io.Discard), condition)
		}
		for condition, wantText := range map[string]string{
			"leader new-orders-0 not 1 1ms":     "other than broker 1",
			"leader new-order-0 1ms":            `did you mean "new-orders"?`,
			"no-leader new-orders-0 1ms":        "to lose its leader",
			"not-in-isr new-orders-0 1 1ms":     "to leave the ISR",
			"committed new-orders-0 5 1ms":      "high watermark of new-orders-0 to reach 5",
			"replicated new-orders-0 5 1ms":     "up to offset 5 on broker 1",
			"last-stable new-orders-0 5 1ms":    "last stable offset",
			"fenced 1 1ms":                      "to be fenced",
			"group-stable g 2 1ms":              "group g to exist",
			"caught-up g 1ms":                   "group g to exist",
			"caught-up g 5":                     `there is no topic "5"; a time needs a unit, as in 5s`,
			"caught-up g new-orders 1.5":        "as in 1.5s",
			"caught-up g 5 1ms":                 "group g to exist",
			"caught-up":                         "needs a group",
			"group-empty g 1ms":                 "group g to exist",
			"group-offset g new-orders-0 5 1ms": "group g to exist",
			"share-offset g new-orders-0 5 1ms": "share group g",
			"share-drained g new-order 1ms":     `did you mean "new-orders"?`,
			"transaction-ended id 1ms":          `transactional id "id"`,
			"":                                  "needs a condition",
			"ful-isr":                           `did you mean "full-isr"?`,
			"leader orders":                     "TOPIC-NUMBER",
			"in-isr new-orders-0":               "needs a node",
			"committed new-orders-0":            "wait committed PARTITION OFFSET [TIME]",
			"committed new-orders-0 -1":         "an offset of 0 or more",
			"fenced active":                     "needs a broker",
			"full-isr 30":                       "such as 200ms or 3s",
		} {
			require.ErrorContains(t, executeLine(c.Cluster, "wait "+condition, io.Discard), wantText, condition)
		}
		began := time.Now()
		require.NoError(t, executeLine(c.Cluster, "sleep 2s", io.Discard))
		require.Equal(t, 2*time.Second, time.Since(began))
	})
}

func TestWait_TakesANumberForATopicThatExists(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("2026", 1, 1))
		require.ErrorContains(t, executeLine(c.Cluster, "wait caught-up g 2026", io.Discard), "waited 30s for group g to exist")
	})
}

func TestEveryConditionIsDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../docs/cli.md")
	require.NoError(t, err)
	for _, c := range conditions() {
		require.Contains(t, string(page), "| `"+c.usage()+"` |")
	}
}
