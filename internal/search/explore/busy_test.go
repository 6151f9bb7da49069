package explore

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestRequestCounter_DelayGrowsOnlyWhileALoopGoesOn(t *testing.T) {
	var counter requestCounter
	now := time.Unix(1, 0)
	burst := func() time.Duration {
		for range minBusyCount - 1 {
			require.Zero(t, counter.add(Sends("cook", "Metadata"), now))
		}
		return counter.add(Sends("cook", "Metadata"), now)
	}
	for _, ms := range []int64{10, 20, 40, 80, 160, 320, 640, 1000, 1000} {
		delay := burst()
		require.Equal(t, ms, delay.Milliseconds())
		now = now.Add(delay)
	}
	now = now.Add(time.Millisecond)
	require.Equal(t, minBusyDelay, burst())
}

func TestExcusesLoop_OnlyUntilShortlyAfterAFault(t *testing.T) {
	faults := []Fault{{For: time.Hour}, {For: 20 * time.Second}}
	results := []FaultResult{{}, {Injected: true, At: 5 * time.Second}}
	require.True(t, excusesLoop(faults, results, 84*time.Second))
	require.False(t, excusesLoop(faults, results, 85*time.Second))
}
