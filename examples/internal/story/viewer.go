package story

import (
	"context"
	"fmt"
	"strings"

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

// A Result is how the viewer ends a run: with a headline, an explanation, and the figures of the scoreboard.
type Result = trace.Result

// A Count is a figure of the scoreboard.
type Count = trace.Count

// Counted returns a figure for a Result.
func Counted(label string, n int) Count { return Count{Label: label, N: int64(n)} }

// Conclude ends the run in the viewer with a ledger's verdict, and returns the verdict. lesson says why it had to be
// so; the viewer leaves it out if a guarantee was violated.
func (n *Narrator) Conclude(v Verdict, lesson string) Verdict {
	result := v.Result()
	if v.OK() {
		result.Why += " " + lesson
	}
	n.ConcludeWith(v.String(), result)
	return v
}

// ConcludeWith ends the run in the viewer with a result. verdict is the same in the terminal's notation.
func (n *Narrator) ConcludeWith(verdict string, result Result) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.viewer.Add(trace.Entry{Kind: trace.Verdict, Text: verdict, Result: &result})
	n.viewer = trace.Tap{}
}

// Result returns the verdict in words.
func (v Verdict) Result() Result {
	result := Result{Headline: "No acknowledged record was lost", Why: fmt.Sprintf("%d of %d acknowledged orders were read back.", v.Read, v.Acked)}
	if lost := len(v.Lost); lost == 1 {
		result.Headline = "1 acknowledged record was lost"
	} else if lost > 1 {
		result.Headline = fmt.Sprintf("%d acknowledged records were lost", lost)
	}
	return result
}

// Point is Explain for a sentence about a record of partition 0 of a topic. The viewer shows that record, with a mark.
func (n *Narrator) Point(topic string, offset int64, mark, text string) {
	n.Print(text)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.viewer.Add(trace.Entry{Kind: trace.Pointed, Topic: topic, First: offset, Text: mark, Detail: strings.TrimSpace(text)})
}

// ReportRevoked tells the viewer that a member of a group has stopped consuming partitions of Topic.
func ReportRevoked(c *brokersim.Cluster, group, client string, partitions []int32) {
	reportConsuming(c, trace.Entry{Kind: trace.Revoked, Group: group, Client: client}, partitions)
}

// ReportAssigned tells the viewer that a member of a group has begun to consume partitions of Topic.
func ReportAssigned(c *brokersim.Cluster, group, client string, partitions []int32) {
	reportConsuming(c, trace.Entry{Kind: trace.Assigned, Group: group, Client: client}, partitions)
}

func reportConsuming(c *brokersim.Cluster, e trace.Entry, partitions []int32) {
	for _, p := range partitions {
		e.Topic, e.Partition = Topic, p
		tapOf(c).Add(e)
	}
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
