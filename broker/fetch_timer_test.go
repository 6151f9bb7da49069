package broker

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWakeTimer_FiresEarlyButNeverLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var a wakeTimer
		began := time.Now()
		ringsAt := func(end time.Duration) time.Duration {
			<-a.fireBy(began.Add(end * time.Second))
			return a.markFired().Sub(began) / time.Second
		}
		a.fireBy(began.Add(2 * time.Second))
		require.EqualValues(t, 2, ringsAt(5), "for a request that has ended")
		require.EqualValues(t, 5, ringsAt(5))
		a.fireBy(began.Add(time.Minute))
		require.EqualValues(t, 6, ringsAt(6), "a request may have less time than the one before")

		fired := a.fireBy(began.Add(7 * time.Second))
		a.stop()
		time.Sleep(time.Minute)
		require.Empty(t, fired)
	})
}
