package replication

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTheSlotGoesToThoseWhoStillWaitInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s slot
		var order []int
		require.True(t, s.tryTake())
		for i, patience := range []time.Duration{time.Hour, time.Second, time.Hour} {
			go func() {
				ctx, cancel := context.WithTimeout(t.Context(), patience)
				defer cancel()
				if s.take(ctx) == nil {
					order = append(order, i)
					s.giveBack()
				}
			}()
			synctest.Wait()
		}
		time.Sleep(time.Minute)
		require.False(t, s.tryTake())
		s.giveBack()
		synctest.Wait()
		require.Equal(t, []int{0, 2}, order)
		require.True(t, s.tryTake())
	})
}
