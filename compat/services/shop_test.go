package services

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
)

// The shop keeps no state, so a crash or a restart would only make it begin again.
func TestShop_Sarama(t *testing.T) { search(t, shop, brokertest.Without("crash", "restart")) }

// shop requires that the producer ends, and that its last start has written every order. Retries may write an order twice,
// but in each partition the first copies must be in order.
func shop(r *brokertest.Run) {
	const orders = 40
	c := r.Start(topic("orders"))
	<-r.Exec("shop", saramaShop, args(), brokertest.Args(fmt.Sprint("-orders=", orders)))
	r.Calm()

	records := franz.ReadAll(r, c, "orders")
	lastStart := ""
	for _, record := range records {
		lastStart = max(lastStart, string(record.Key))
	}
	written, latest := map[int]bool{}, map[int32]int{}
	for _, record := range records {
		order, err := strconv.Atoi(string(record.Value))
		require.NoError(r, err)
		if string(record.Key) != lastStart || written[order] {
			continue
		}
		if order < latest[record.Partition] {
			r.Fatalf("order %d comes after order %d in partition %d", order, latest[record.Partition], record.Partition)
		}
		written[order], latest[record.Partition] = true, order
	}
	require.Len(r, written, orders, "acknowledged orders are missing")
}
