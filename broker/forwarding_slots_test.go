package broker

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
)

// take blocks until the broker is registered and a slot is free. So each request has a unique origin, and the next
// request in the same slot has a higher number.
func TestForwardingSlots_OneRequestPerSlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		epoch, registered := new(atomic.Int64), make(chan struct{})
		l := newForwardingSlots(1, epoch, registered)
		soon := func() context.Context {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			t.Cleanup(cancel)
			return ctx
		}
		_, _, err := l.take(soon())
		require.ErrorIs(t, err, context.DeadlineExceeded)
		epoch.Store(7)
		close(registered)

		seen := map[metadata.Origin]bool{}
		var newest metadata.Origin
		var release func()
		for range metadata.ForwardingSlots {
			o, done, err := l.take(soon())
			require.NoError(t, err)
			require.EqualValues(t, 7, o.BrokerEpoch)
			require.False(t, seen[o])
			seen[o], newest, release = true, o, done
		}
		_, _, err = l.take(soon())
		require.ErrorIs(t, err, context.DeadlineExceeded)
		release()
		next, _, err := l.take(soon())
		require.NoError(t, err)
		newest.Number++
		require.Equal(t, newest, next)
	})
}
