package durability

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// The followers leave the ISR while a record waits for them. The leader does not return an error right away, because the
// producer would retry and, without idempotence, create a duplicate. It acknowledges the record when a follower is back,
// unless the request times out first.
func TestARecordWaitsForReplicasThatAreAway(t *testing.T) {
	for _, x := range []struct {
		name       string
		away, wait time.Duration
		err        error
	}{
		{"back in time", 3 * time.Second, 10 * time.Second, nil},
		{"back too late", 10 * time.Second, 3 * time.Second, kgo.ErrRecordRetries},
	} {
		t.Run(x.name, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				c := brokertest.Start(t, clustertest.Orders())
				cl := clustertest.Producer(t, c, kgo.DisableIdempotentWrite(), kgo.ProduceRequestTimeout(x.wait), kgo.RecordRetries(0))
				clustertest.Produce(t, cl, "all of them have this")
				for _, b := range c.Followers("orders", 0) {
					cut := b.Isolate()
					time.AfterFunc(x.away, cut.Heal)
				}
				began := time.Now()
				err := cl.ProduceSync(t.Context(), kgo.StringRecord("x")).FirstErr()
				require.ErrorIs(t, err, x.err)
				require.GreaterOrEqual(t, time.Since(began), min(x.away, x.wait))
				require.Less(t, time.Since(began), min(x.away, x.wait)+2*time.Second)
				c.Must(brokersim.FullISR())
				require.Equal(t, []string{"all of them have this", "x"}, clustertest.Consume(t, c, 2))
				require.EqualValues(t, 2, c.Partition("orders", 0).HighWatermark)
			})
		})
	}
}
