package brokertest

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRecords_CheckedWhenTestEnds(t *testing.T) {
	Virtual(t, func(t *testing.T) {
		f := run(t, func(tb TB) {
			c := Start(tb, small()...)
			c.Records().Producer("ann").Sending("orders", "order 1").Acked(0, 0)
			c.Records().Reader("audit").Finished("orders")
		})
		require.True(t, f.failed)
		require.Contains(t, strings.Join(f.output, "\n"), `lost: "order 1" of ann was acknowledged at offset 0 of orders-0`)
	})
}
