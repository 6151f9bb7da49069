package quotas

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// entry returns the change that sets the given quotas of a named entity to 1.
func entry(typ, name string, keys ...string) kmsg.AlterClientQuotasRequestEntry {
	e := kmsg.AlterClientQuotasRequestEntry{Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: typ, Name: &name}}}
	for _, key := range keys {
		e.Ops = append(e.Ops, kmsg.AlterClientQuotasRequestEntryOp{Key: key, Value: 1})
	}
	return e
}

func onOneBroker(t *testing.T, f func(t *testing.T, c *brokertest.C)) {
	brokertest.Virtual(t, func(t *testing.T) { f(t, brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1))) })
}

func TestIPQuota_AppliesInAnySpelling(t *testing.T) {
	for name, throttled := range map[string]int{"127.0.0.1": 1, "::ffff:127.0.0.1": 1, "localhost": 1, "127.0.0.2": 0} {
		onOneBroker(t, func(t *testing.T, c *brokertest.C) {
			admin := rawClient(t, c)
			req := &kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{entry("ip", name, "connection_creation_rate")}}
			require.Zero(t, ask[*kmsg.AlterClientQuotasResponse](t, admin, req).Entries[0].ErrorCode, name)
			described := ask[*kmsg.DescribeClientQuotasResponse](t, admin, &kmsg.DescribeClientQuotasRequest{})
			require.Equal(t, name, *described.Entries[0].Entity[0].Name)
			for range 11 {
				_, _ = rawClient(t, c).Do(t.Context(), &kmsg.MetadataRequest{Version: 9}) // the last connection may be closed
			}
			require.Equal(t, throttled, clustertest.Count(t, c, event.ClientThrottled), name)
		})
	}
}

func TestEmptyClientID_HasOnlyUserQuotas(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	for entity, throttled := range map[string]int{"client-id": 0, "user": 1} {
		withQuota(t, entity, "producer_byte_rate", 800, func(t *testing.T, c *brokertest.C) {
			clustertest.Produce(t, uncompressed(t, c, kgo.ClientID("")), tenKB(1)...)
			require.Equal(t, throttled, clustertest.Count(t, c, event.ClientThrottled), entity)
		})
	}
}

func TestAlterClientQuotas_AtMost10000InOneRequest(t *testing.T) {
	onOneBroker(t, func(t *testing.T, c *brokertest.C) {
		admin, req := rawClient(t, c), new(kmsg.AlterClientQuotasRequest)
		for i := range 2500 {
			req.Entries = append(req.Entries,
				entry("client-id", fmt.Sprint(i), "producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate"))
		}
		send := func(want int16, stored int) {
			resp := ask[*kmsg.AlterClientQuotasResponse](t, admin, req)
			require.Len(t, resp.Entries, len(req.Entries))
			for _, e := range resp.Entries {
				require.Equal(t, want, e.ErrorCode)
			}
			require.Len(t, ask[*kmsg.DescribeClientQuotasResponse](t, admin, &kmsg.DescribeClientQuotasRequest{}).Entries, stored)
		}
		req.Entries = append(req.Entries, entry("user", "ann", "producer_byte_rate"))
		send(kerr.PolicyViolation.Code, 0)
		req.Entries = req.Entries[:2500]
		send(0, 2500)
	})
}
