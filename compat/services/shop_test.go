package services

import (
	"fmt"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
)

const shopOrders = 40

// The shop keeps no state, so a crash or a restart would only make it begin again.
var shopFaults = brokertest.Without("crash", "restart")

func TestShop_WritesEveryOrder(t *testing.T) {
	search(t, func(r *brokertest.Run) {
		written := franz.Values(shop(r))
		for i := range shopOrders {
			require.Contains(r, written, strconv.Itoa(i))
		}
	}, shopFaults)
}

// A retry may write an order twice, but in each partition the first copies must be in order.
func TestShop_KeepsTheOrder(t *testing.T) {
	search(t, func(r *brokertest.Run) {
		written, latest := map[int]bool{}, map[int32]int{}
		for _, record := range shop(r) {
			order, err := strconv.Atoi(string(record.Value))
			require.NoError(r, err)
			if written[order] {
				continue
			}
			if order < latest[record.Partition] {
				r.Fatalf("order %d comes after order %d in partition %d", order, latest[record.Partition], record.Partition)
			}
			written[order], latest[record.Partition] = true, order
		}
	}, shopFaults)
}

// shop waits until the producer has ended without an error, and returns the records of that last start.
func shop(r *brokertest.Run) []*kgo.Record {
	c := r.Start(topic("orders"))
	<-r.Exec("shop", saramaShop, args(), brokertest.Args(fmt.Sprint("-orders=", shopOrders)))
	r.Calm()
	records, lastStart := franz.ReadAll(r, c, "orders"), ""
	require.NotEmpty(r, records)
	for _, record := range records {
		lastStart = max(lastStart, string(record.Key))
	}
	return slices.DeleteFunc(records, func(record *kgo.Record) bool { return string(record.Key) != lastStart })
}
