package explore

import (
	"fmt"
	"strings"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/observe/trace"
	"github.com/brokersim/brokersim/internal/search/explanation"
	"github.com/brokersim/brokersim/internal/search/sequence"
	"github.com/brokersim/brokersim/internal/search/suspects"
	"github.com/brokersim/brokersim/internal/search/traffic"
	"github.com/brokersim/brokersim/metadata"
)

// This file gives the history what explains a failure, beyond the programs' messages to Kafka.

// explainsStory reports whether the run repeats a failed story in order to explain it.
func (r *Run) explainsStory() bool { return r.config.History != nil && r.config.History.OfStory() }

// Explain adds the explanation to the outcome of such a run, and returns it. violations are those of the checks at the story's end.
func (r *Run) Explain(violations []error) *explanation.Explanation {
	o := r.Outcome()
	for _, err := range violations {
		o.Failures = append(o.Failures, Failure{Text: err.Error()})
	}
	if !r.explainsStory() || !o.Failed() {
		return nil
	}
	r.mu.Lock()
	began, stuck := r.began, r.stuck
	r.mu.Unlock()
	first := o.Failures[0]
	unrelated := first.Usage || first.Check == globalCheck || strings.HasPrefix(first.Text, "panic: ")
	c := suspects.Find(r.config.History.Snapshot(), suspects.Failure{Text: first.Text, Stuck: stuck, Unrelated: unrelated})
	c.Failure, c.Replay = first.String(), r.config.Replay
	c.Began, c.Virtual = began, true
	e := sequence.Build(c)
	e.Hints = append(e.Hints, o.Hints...)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.outcome.Explanation = e
	return e
}

// noteTrace gives the history the records that the brokers store. The caller may hold a lock of a broker.
func (r *Run) noteTrace(e trace.Entry) {
	if e.Kind != trace.Appended || e.Duplicate || metadata.InternalTopic(e.Topic) {
		return
	}
	at := traffic.Range{Topic: e.Topic, Partition: e.Partition, From: e.First, To: e.Next}
	if e.Marker == nil {
		r.config.History.LogStored(event.BrokerNode(e.Broker), word(e.Client), at, e.Epoch, e.Acks, e.Batch)
		return
	}
	step := traffic.Step{Kind: traffic.MarkerStored, Text: traffic.Outcome(e.Marker.Commit)}
	r.config.History.Log(traffic.Event{Step: step, Range: at, Producer: e.Marker.ID})
}

// noteEvent keeps the events of the cluster that may explain a failure.
func (r *Run) noteEvent(e event.Event) {
	switch {
	case e.Kind == event.ClientRefused:
		r.Hintf("the cluster has rejected a request that is unsupported or exceeds a limit: %v: %v", e.Data["what"], e.Data["why"])
	case e.Kind == event.LogTruncated && r.explainsStory():
		at := traffic.Range{Topic: e.Topic, Partition: e.Part}
		at.From, _ = e.Data["to"].(int64)
		at.To, _ = e.Data["from"].(int64)
		r.config.History.Log(traffic.Event{Step: traffic.Step{Kind: traffic.Removed, Text: e.Node}, Range: at})
	}
}

// log adds an event of this process to the history of a story.
func (p *Process) log(kind traffic.StepKind, text string, e traffic.Event) {
	if r := p.program.run; p.Traffic != nil && r.explainsStory() {
		e.Step = traffic.Step{Kind: kind, Process: p.Traffic, Text: text}
		r.config.History.Log(e)
	}
}

// logEnd logs the end of a story's process.
func (p *Process) logEnd(interrupted bool) {
	switch r := p.program.run; {
	case !r.explainsStory():
	case interrupted:
		r.config.History.End(p.Traffic, false, nil)
	default:
		r.config.History.End(p.Traffic, true, p.err)
	}
}

// follow calls note, which adds a message to the history. The caller calls passed after the message's point.
func (c *conn) follow(note func()) (m traffic.Message, passed func()) {
	p, history := c.process, c.process.program.run.config.History
	if p.Traffic == nil || p.Ended() && history.OfStory() { // the code of a crashed function keeps running
		return m, func() {}
	}
	m = history.Follow(p.Traffic, note)
	began := time.Now()
	return m, func() {
		if dropped := c.checkAlive("write") != nil; dropped || time.Since(began) >= heldTime {
			history.Release(m, dropped)
		}
	}
}

// heldTime is the delay at a point from which an explanation shows a message when it has passed, and not when it was due.
const heldTime = 100 * time.Millisecond

// logWrite logs a part of a call, or the beginning of a response.
func (c *serviceConn) logWrite(b []byte, begins bool) {
	if !c.process.program.run.explainsStory() {
		return
	}
	e := traffic.Event{Dropped: c.checkAlive("write") != nil}
	switch {
	case c.verb == calls:
		e.Value = traffic.Head(b)
		c.process.log(traffic.SentToService, c.other, e)
	case begins:
		_, _ = fmt.Sscanf(traffic.Head(b), "HTTP/1.1 %3d", &e.Status) // another protocol has no status
		c.process.log(traffic.Responded, c.other, e)
	}
}

// describe prepares the fault's event, while the process that it hits still runs.
func (i *Injection) describe() {
	r := i.Run
	if r.config.History == nil {
		return
	}
	i.event.Kind, i.event.Text = traffic.FaultInjected, i.Kind
	i.event.Fault.Trigger, _, _ = strings.Cut(i.Fault.String(), ": ")
	var p *Process
	if i.conn != nil {
		p = i.conn.process
	}
	if i.program != nil {
		p = i.program.running()
	}
	if p != nil {
		i.event.Process, i.event.Stack = p.Traffic, p.stackAt(i.Point)
	}
}

// logFault adds that event to the history, once. An outage without a target concerns the service of its trigger.
func (i *Injection) logFault() {
	if history := i.Run.config.History; history != nil && i.event.Happened() {
		e := i.event
		i.event = traffic.Event{}
		e.Fault.Target, e.Fault.For = i.Target, i.For
		e.Fault.Params = i.Params
		if i.Target == "" && i.Kind == "outage" {
			e.Fault.Target, _, _ = strings.Cut(i.Point.Object, ".")
		}
		history.Log(e)
	}
}
