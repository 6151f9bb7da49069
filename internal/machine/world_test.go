package machine

import (
	"context"
	"runtime/pprof"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestOnlyGoroutinesThatStayAreLeftOfAClosedWorld(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		life, end := context.WithCancel(t.Context())
		w := &World{Label: t.Name(), Life: life}
		lasts := func(d time.Duration) {
			pprof.Do(life, pprof.Labels(clusterLabel, w.Label), func(context.Context) { go time.Sleep(d) })
		}
		lasts(10 * time.Millisecond)
		require.Len(t, w.Goroutines(), 1, "a living world does not wait")
		end()
		require.Empty(t, w.Goroutines(), "it was about to end")
		lasts(2 * lingering)
		require.Len(t, w.Goroutines(), 1)
		time.Sleep(2 * lingering)
	})
}
