package machine

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"runtime/pprof"
	"strings"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/observe/observer"
	"github.com/brokersim/brokersim/internal/observe/trace"
	"github.com/brokersim/brokersim/internal/sim/network"
)

// An Environment is what the machines of one cluster share.
type Environment struct {
	Network *network.Network
	Events  *event.Log
	Trace   trace.Hub
	Checks  observer.Hooks // see Observer.Checks; each incarnation adds Events and Trace
	Log     slog.Handler
	Label   string          // profiler label of every goroutine that the nodes start
	Context context.Context // ends when the cluster begins to close; from then on, starting a node fails with its cause
}

// clusterLabel is the key of [Environment.Label]. A second label, "node", names the node.
const clusterLabel = "brokersim"

// exitGracePeriod is how long a goroutine may take to exit on a busy machine after it has signalled that it is done.
const exitGracePeriod = 5 * time.Second

// Goroutines returns the stacks of the goroutines that the nodes have started and that still run.
// Goroutines with equal stacks share one entry. Once Context has ended, it waits up to exitGracePeriod for them to exit.
func (e *Environment) Goroutines() []string {
	stacks, end := e.stacks(), time.Now().Add(exitGracePeriod)
	for pause := time.Millisecond; len(stacks) > 0 && e.Context.Err() != nil && time.Now().Before(end); pause *= 2 {
		time.Sleep(min(pause, time.Until(end)))
		stacks = e.stacks()
	}
	return stacks
}

func (e *Environment) stacks() []string {
	var profile bytes.Buffer
	if err := pprof.Lookup("goroutine").WriteTo(&profile, 1); err != nil {
		return []string{err.Error()}
	}
	var stacks []string
	label := fmt.Sprintf("%q:%q", clusterLabel, e.Label)
	for stack := range strings.SplitSeq(profile.String(), "\n\n") {
		if strings.Contains(stack, label) {
			stacks = append(stacks, stack)
		}
	}
	return stacks
}
