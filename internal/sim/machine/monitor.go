package machine

import "github.com/brokersim/brokersim/internal/observe/trace"

// A Monitor is an option of brokersim.New that listens to the events and the trace of the cluster. New calls
// Attach before any node starts. Unlike brokersim.Beside, it needs no goroutine.
type Monitor interface{ Attach(*Environment) }

// TraceOf returns the tap for reporting to the trace of a node's cluster from outside the nodes.
func TraceOf(n Node) trace.Tap { return Of(n).Trace.Tap(nil) }
