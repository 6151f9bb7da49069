package nodes

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

// holdsAfter returns a condition that begins to hold after d, without an event. Each check takes cost, and is counted.
func holdsAfter(d, cost time.Duration, checks *int) brokersim.Cond {
	due := time.Now().Add(d)
	return func(s brokersim.Snapshot) (bool, string) {
		*checks++
		time.Sleep(cost)
		return !s.Time.Before(due), "a later time"
	}
}

func TestWait_ChecksRarelyWhileNothingHappens(t *testing.T) {
	for name, tc := range map[string]struct {
		partitions int
		cost       time.Duration
	}{"many partitions": {partitions: 400}, "a slow condition": {partitions: 1, cost: 5 * time.Millisecond}} {
		t.Run(name, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Topic("orders", tc.partitions, 1))
				checks, began := 0, time.Now()
				require.NoError(t, c.Wait(t.Context(), holdsAfter(5*time.Second, tc.cost, &checks)))
				require.Less(t, checks, 30)
				require.Less(t, time.Since(began), 6500*time.Millisecond)
			})
		})
	}
}

func TestWait_RareChecksMissNothing(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		const cost = 5 * time.Millisecond
		c := brokertest.Start(t)
		var checks int
		began := time.Now()
		require.NoError(t, c.Wait(t.Context(), holdsAfter(3*time.Second, 0, &checks)))
		require.LessOrEqual(t, time.Since(began), 3010*time.Millisecond, "a cheap check stays frequent")

		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		require.NoError(t, c.Wait(ctx, holdsAfter(2990*time.Millisecond, cost, &checks)), "the condition held before the deadline")

		began = time.Now()
		time.AfterFunc(3*time.Second, func() { _ = c.Broker(1).Kill() })
		c.Must(brokersim.Any(holdsAfter(time.Hour, cost, &checks), brokersim.Registered(1, brokersim.Fenced)))
		require.Less(t, time.Since(began), 3100*time.Millisecond, "an event ends the pause")
	})
}
