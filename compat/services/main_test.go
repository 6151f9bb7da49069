package services

import (
	"flag"
	"strings"
	"testing"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

var (
	programFlags = flag.String("flags", "", "the flags of the program under test, such as -default-acks")
	schedule     = flag.String("schedule", "", "a schedule to replay in place of the search, with semicolons between its lines")
)

// shortSearch is the number of runs in the merge gate. BROKERSIM_RUNS raises it.
const shortSearch = 8

// search explores a story, or replays it if the flag -schedule is set.
func search(t *testing.T, story func(*brokertest.Run), opts ...brokertest.ExploreOption) {
	t.Helper()
	clustertest.NeedOverlay(t)
	if *schedule != "" {
		brokertest.Replay(t, story, strings.ReplaceAll(*schedule, ";", "\n"))
		return
	}
	brokertest.Explore(t, story, append(opts, brokertest.Runs(shortSearch))...)
}

// args passes the value of -flags to a program.
func args() brokertest.ExecOption { return brokertest.Args(strings.Fields(*programFlags)...) }

func topic(name string) brokersim.Option { return brokersim.Topic(name, 2, 3, "min.insync.replicas=2") }
