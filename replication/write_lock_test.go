package replication

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWriteLock_GrantedToRemainingWaitersInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s writeLock
		var order []int
		require.True(t, s.tryAcquire())
		for i, timeout := range []time.Duration{time.Hour, time.Second, time.Hour} {
			go func() {
				ctx, cancel := context.WithTimeout(t.Context(), timeout)
				defer cancel()
				if s.acquire(ctx) == nil {
					order = append(order, i)
					s.unlock()
				}
			}()
			synctest.Wait()
		}
		time.Sleep(time.Minute)
		require.False(t, s.tryAcquire())
		s.unlock()
		synctest.Wait()
		require.Equal(t, []int{0, 2}, order)
		require.True(t, s.tryAcquire())
	})
}
