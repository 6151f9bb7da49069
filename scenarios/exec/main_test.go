package exec

import (
	"testing"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// start starts a cluster with one topic.
func start(r *brokertest.Run, opts ...brokersim.Option) *brokertest.C {
	return r.Start(append(opts, brokersim.Topic("orders", 2, 3, "min.insync.replicas=2"))...)
}

// replay runs a story that has to pass under the schedule. The story's cluster has started.
func replay(t *testing.T, schedule string, story func(*brokertest.Run)) {
	t.Helper()
	clustertest.NeedOverlay(t)
	brokertest.Replay(t, func(r *brokertest.Run) {
		start(r)
		story(r)
	}, schedule)
}

// failure returns the output of a story that has to fail under the schedule.
func failure(t *testing.T, schedule string, story func(*brokertest.Run)) string {
	t.Helper()
	clustertest.NeedOverlay(t)
	return clustertest.FailureOf(t, func() { replay(t, schedule, story) })
}
