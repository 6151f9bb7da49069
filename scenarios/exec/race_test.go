//go:build race

package exec

import (
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/brokertest"
)

func TestFailure_ShowsAProgramsDataRace(t *testing.T) {
	output := failure(t, "", func(r *brokertest.Run) {
		<-r.Exec("app", func() {
			var workers sync.WaitGroup
			orders := 0
			for range 2 {
				workers.Go(func() { orders++ })
			}
			workers.Wait()
		})
	})
	require.Regexp(t, `(?s)WARNING: DATA RACE.*race_test\.go`, output)
}
