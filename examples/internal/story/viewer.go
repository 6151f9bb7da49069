package story

import (
	"context"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/observe/trace"
	"github.com/brokersim/brokersim/internal/sim/machine"
)

// The examples tell the viewer what only they know: their narration, and what their clients have seen. All of it is
// dropped if the cluster has no recorder.

func tapOf(c *brokersim.Cluster) trace.Tap { return machine.TraceOf(c.Coordinator().Nodes()[0]) }

// Record gives the cluster's run a name in the viewer, and sends the narrator's narration there until Conclude.
func (n *Narrator) Record(c *brokersim.Cluster, name string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.viewer = tapOf(c)
	n.viewer.Add(trace.Entry{Kind: trace.Named, Text: name})
}

// RecordNext returns an option that calls Record, for a cluster that other code starts.
func (n *Narrator) RecordNext(name string) brokersim.Option {
	return brokersim.Beside(func(_ context.Context, c *brokersim.Cluster) { n.Record(c, name) })
}

// Fail ends the run in the viewer as that of a test that has failed with err.
func (n *Narrator) Fail(err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.viewer.Add(trace.Entry{Kind: trace.Violated, Err: err})
	n.viewer = trace.Tap{}
}

// Conclude ends the run in the viewer with its outcome, and returns that outcome.
func (n *Narrator) Conclude(o Outcome) Outcome {
	n.ConcludeWith(o.String())
	return o
}

// ConcludeWith ends the run in the viewer with a verdict. If no ledger has counted, the scoreboard shows the
// verdict's figures, which have the form name=number.
func (n *Narrator) ConcludeWith(verdict string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.viewer.Add(trace.Entry{Kind: trace.Verdict, Text: verdict})
	n.viewer = trace.Tap{}
}

// ReportProcessed tells the viewer that a consumer has processed a record.
func ReportProcessed(c *brokersim.Cluster, client, topic string, partition int32, offset int64) {
	tapOf(c).Add(trace.Entry{Kind: trace.Processed, Client: client, Topic: topic, Partition: partition, First: offset})
}

// showIn makes the ledger's counts the scoreboard of a cluster.
func (l *Ledger) showIn(c *brokersim.Cluster) {
	tapOf(c).Add(trace.Entry{Kind: trace.Scored, Score: l.score})
}

// Finish notes that no more orders will be read or processed in a cluster, so the missing ones are lost.
func (l *Ledger) Finish(c *brokersim.Cluster) {
	l.finish()
	for _, id := range l.history.Lost(Topic) {
		tapOf(c).Add(trace.Entry{Kind: trace.Lost, Text: id})
	}
	l.showIn(c)
}

func (l *Ledger) finish() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.finished = true
	l.consumers.Finished(Topic)
}

// score returns the figures of the verdict so far. An order that is not read yet is not lost, so that figure stays
// unknown until Finish.
func (l *Ledger) score() []trace.Count {
	l.mu.Lock()
	work, finished := l.countsWork, l.finished
	l.mu.Unlock()
	count := func(label string, n int) trace.Count {
		if label == "lost" && !finished {
			n = -1
		}
		return trace.Count{Label: label, N: int64(n)}
	}
	if work {
		v := l.WorkVerdict()
		return []trace.Count{count("acknowledged", v.Orders), count("processed", v.Processed), count("twice", v.Twice), count("lost", len(v.Lost))}
	}
	v := l.Verdict()
	return []trace.Count{count("acknowledged", v.Acked), count("read", v.Read), count("lost", len(v.Lost)), count("duplicated", v.Duplicates)}
}
