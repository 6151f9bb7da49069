package findthebug

import (
	"flag"
	"testing"

	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/dev/testmain"
)

// These tests are what you would write for a service of your own. They need go test -tags synctests.

var bug = flag.Bool("bug", false, "test the service that commits too early")

func billing(r *brokertest.Run) {
	if *bug {
		Story(r, CommitFirst)
	} else {
		Story(r, BillFirst)
	}
}

// This ordinary test passes even with -bug.
func TestWithoutFaults(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	brokertest.Replay(t, billing, "")
}

// With -bug, the search fails.
func TestBilling(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	testmain.OnlyFullRun(t) // its 200 runs take too long for this project's quick tests; -run TestBilling runs it
	brokertest.Explore(t, billing)
}

// The search has printed this schedule, which is now the regression test.
func TestCrashAfterCommit(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	brokertest.Replay(t, billing, `
		seed 1
		when billing does process #2: crash billing for 100ms`)
}
