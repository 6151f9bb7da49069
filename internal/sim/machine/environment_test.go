package machine

import (
	"context"
	"runtime/pprof"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestGoroutines_ReportsOnlyLeakedOnesAfterClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		life, end := context.WithCancel(t.Context())
		w := &Environment{Label: t.Name(), Context: life}
		lasts := func(d time.Duration) {
			pprof.Do(life, pprof.Labels(clusterLabel, w.Label), func(context.Context) { go time.Sleep(d) })
		}
		lasts(10 * time.Millisecond)
		require.Len(t, w.Goroutines(), 1, "Goroutines does not wait while the cluster runs")
		end()
		require.Empty(t, w.Goroutines(), "it was about to end")
		lasts(2 * exitGracePeriod)
		require.Len(t, w.Goroutines(), 1)
		time.Sleep(2 * exitGracePeriod)
	})
}
