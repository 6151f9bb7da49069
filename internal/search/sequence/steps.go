package sequence

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/internal/search/explanation"
	"github.com/brokersim/brokersim/internal/search/traffic"
)

// This file has the words for each kind of event.

// stepOf returns a step without a text for an event that the diagram does not show.
func (d *diagram) stepOf(e traffic.Event) step {
	it := cmp.Or(e.Record, "the record")
	return cmp.Or(d.readingStep(e, it), d.writingStep(e, it), d.outsideStep(e, it), d.processStep(e))
}

func toneIf(condition bool) string {
	if condition {
		return explanation.Effect
	}
	return ""
}

func (d *diagram) readingStep(e traffic.Event, it string) step {
	name := e.Program()
	switch e.Kind {
	case traffic.Fetched:
		if !e.Dropped && d.again("fetch", it, name) {
			return step{From: kafka, To: name, Text: fmt.Sprintf("delivers %s to %s again", it, name), Tone: toneIf(!d.again("refetch"))}
		}
		return step{From: kafka, To: name, Text: fmt.Sprintf("delivers %s to %s", it, name), Tone: toneIf(d.Kind == traffic.Duplicate && d.again("delivery"))}
	case traffic.Received:
		return step{From: kafka, To: name, Text: fmt.Sprintf("delivers %s from %s to %s", it, e.Text, name)}
	case traffic.CommitSent:
		return d.commitStep(e)
	case traffic.CommitRejected:
		if d.previous.Error == e.Text {
			return step{}
		}
		return step{From: kafka, To: name, Text: fmt.Sprintf("rejects a commit of %s with %s", name, e.Text), Tone: toneIf(!d.again("rejection"))}
	case traffic.Began:
		s := step{From: name, To: kafka, Text: fmt.Sprintf("reads %s-%d from offset %d on", e.Topic, e.Partition, e.From), Minor: true}
		if e.From > d.place().From {
			s.Note = "that is after the record"
			s.Tone = toneIf(d.Kind != traffic.Duplicate && d.Kind != traffic.OutOfOrder && !d.again("passed"))
			if e.Text == traffic.AtLatest && d.Kind == traffic.Skipped {
				s.Note = "that is the latest offset, after the record"
			}
		}
		return s
	case traffic.Joined:
		return step{From: kafka, To: name, Text: "ends a rebalance for " + name, Minor: true}
	case traffic.Left:
		return step{From: name, To: kafka, Text: "leaves its group"}
	default:
		return step{}
	}
}

func (d *diagram) commitStep(e traffic.Event) step {
	s := step{From: e.Program(), To: kafka, Text: fmt.Sprintf("commits offset %d of %s-%d", e.To, e.Topic, e.Partition)}
	s.Note, s.Tone = "the record now counts as done", explanation.Commit
	if e.Text == traffic.InShareGroup {
		s.Text = fmt.Sprintf("acknowledges offsets %d to %d", e.From, e.To-1)
	}
	if e.Write.InTransaction {
		s.Text += " in its transaction"
		s.Note = "that covers the record"
	}
	if at := d.place(); e.SamePartition(at) && !e.Covers(at) {
		s.Note = "that does not cover the record"
	}
	if d.Kind == traffic.OutOfOrder {
		s.Note, s.Tone = "", ""
		s.Minor = true
	}
	return s
}

func (d *diagram) writingStep(e traffic.Event, it string) step {
	name := e.Program()
	switch e.Kind {
	case traffic.Fed, traffic.Stored:
		if e.From < 0 { // a request has a step of its own
			return step{}
		}
		if name == "" {
			return step{From: d.Feeder, To: kafka, Text: "writes " + it, Note: fmt.Sprintf("offset %d of %s-%d", e.From, e.Topic, e.Partition), Minor: true}
		}
		return step{From: kafka, Text: fmt.Sprintf("stores it on %s, at offset %d of %s-%d", e.Text, e.From, e.Topic, e.Partition)}
	case traffic.WriteSent, traffic.WrittenElsewhere:
		if e.Uncertain {
			it = "a record"
		} else if e.Record == "" && d.place().Topic != "" && e.Write.Topic != d.place().Topic {
			it = "the result"
		}
		repeated := !e.Dropped && !e.Uncertain && d.again("write", it, e.Write.Topic)
		return step{From: name, To: kafka, Text: fmt.Sprintf("writes %s to %s%s", it, e.Write.Topic, d.settings(e.Write)), Tone: toneIf(repeated && !d.again("rewrite"))}
	case traffic.WriteAcknowledged, traffic.StoredElsewhere:
		return step{From: kafka, To: name, Text: "acknowledges the write of " + cmp.Or(e.Record, name), Minor: !e.Dropped && e.Write.Acks != 1}
	case traffic.WriteRejected, traffic.RejectedElsewhere:
		return step{From: kafka, To: name, Text: fmt.Sprintf("rejects the write of %s with %s", cmp.Or(e.Record, name), e.Text), Tone: toneIf(!d.again("rejection"))}
	case traffic.Removed:
		return step{From: kafka, Text: fmt.Sprintf("loses the write to %s-%d", e.Topic, e.Partition), Note: "the new leader has no copy", Tone: explanation.Effect}
	case traffic.TransactionEnded:
		return d.transactionStep(e)
	case traffic.MarkerStored:
		return step{From: kafka, Text: "aborts the write to " + e.Topic, Tone: explanation.Effect}
	default:
		return step{}
	}
}

func (d *diagram) transactionStep(e traffic.Event) step {
	s := step{From: e.Program(), To: kafka, Text: e.Text + " its transaction", Tone: toneIf(e.Text == traffic.Aborts)}
	fetched := len(d.Own.Before(e).By(e.Process).Of(traffic.Fetched)) > 0
	covers := func(c traffic.Event) bool {
		return c.Is(traffic.CommitSent) && c.Write.InTransaction && c.Covers(d.place())
	}
	if fetched && e.Text == traffic.CommitsAll && !slices.ContainsFunc(d.Run.Before(e).By(e.Process), covers) {
		s.Note, s.Tone = "without an offset that covers the record", explanation.Commit
	}
	return s
}

// settings names those settings of a write that can matter for the failure.
func (d *diagram) settings(w traffic.Write) string {
	switch {
	case w.InTransaction:
		return " in a transaction"
	case w.Acks >= 0:
		return fmt.Sprint(" with acks=", w.Acks)
	case !w.Idempotent && (d.Kind == traffic.Duplicate || d.Kind == traffic.OutOfOrder):
		return " without idempotence"
	}
	return ""
}

// outsideStep covers requests, other servers and results.
func (d *diagram) outsideStep(e traffic.Event, it string) step {
	name := cmp.Or(e.Program(), "the program")
	server, command, _ := strings.Cut(strings.TrimSuffix(e.Text, ")"), " (")
	switch e.Kind {
	case traffic.Requested:
		return step{From: d.Feeder, To: name, Text: "sends the request for " + it}
	case traffic.Accepted:
		return step{From: name, To: d.Feeder, Text: "accepts the request for " + it, Tone: explanation.Commit}
	case traffic.Refused:
		return step{From: d.Feeder, Text: "sees the request fail"}
	case traffic.SentToService:
		if e.Uncertain {
			return step{From: name, To: server, Text: "calls " + server}
		}
		repeated := d.Kind == traffic.Duplicate && !e.Dropped && d.again("call", e.Text) && len(d.marked) > 0
		return step{From: name, To: server, Text: fmt.Sprintf("sends %s to %s", it, e.Text), Tone: toneIf(repeated)}
	case traffic.ReadFromService:
		changes := command == "DELETE" || command == "UPDATE"
		if command != "" {
			command = "in response to " + command
		}
		return step{From: server, To: name, Text: fmt.Sprintf("returns %s to %s", it, name), Note: command, Tone: toneIf(changes && !d.again("taken"))}
	case traffic.CalledService:
		return step{From: name, To: server, Text: "sends " + cmp.Or(command, "a further message") + " to " + server, Minor: command != "COMMIT" && command != "ROLLBACK" && command != "EXEC"}
	case traffic.HeardService:
		return step{From: server, To: name, Text: "responds to " + cmp.Or(command, name), Minor: true}
	case traffic.Responded:
		s := step{From: name, To: e.Text, Text: "responds", Minor: !e.Dropped && e.Status < http.StatusMultipleChoices}
		if e.Status != 0 {
			s.Text += fmt.Sprint(" with status ", e.Status)
		}
		return s
	case traffic.Effect:
		return step{From: name, Text: fmt.Sprintf("does %q", e.Text)}
	case traffic.ResultSeen:
		if d.again("result", it, e.Text) {
			return step{From: d.Feeder, Text: fmt.Sprintf("sees another result of %s in %s", it, e.Text), Tone: toneIf(d.Kind == traffic.Duplicate)}
		}
		return step{From: d.Feeder, Text: fmt.Sprintf("sees a result of %s in %s", it, e.Text), Tone: toneIf(d.Kind != traffic.Stall && d.Kind != traffic.Duplicate)}
	case traffic.ResultGone:
		return step{From: d.Feeder, Text: "no longer sees the result in " + e.Text, Tone: explanation.Effect}
	default:
		return step{}
	}
}

func (d *diagram) processStep(e traffic.Event) step {
	name := e.Program()
	switch e.Kind {
	case traffic.Started:
		return step{From: name, Text: "starts again"}
	case traffic.Ended:
		return step{From: name, Text: strings.TrimSpace("exits " + e.Text), Tone: toneIf(e.Text != "" && !d.again("exit", e.Text))}
	case traffic.Waiting:
		return step{From: name, Text: "is " + e.Text + " when the story fails", Tone: explanation.Effect}
	case traffic.ExpiredAlive:
		return step{From: kafka, Text: "ends the session of " + name, Note: "the search has shortened its timeout"}
	case traffic.Stopping:
		return step{Text: "The search stops waiting, and sends SIGTERM", Minor: true}
	case traffic.FaultInjected:
		return faultStep(e)
	default:
		return step{}
	}
}

// faultTexts has the words for the faults that searches draw. A text follows the name of the target.
var faultTexts = map[string]string{
	"crash": "crashes", "restart": "gets SIGTERM", "pause": "is paused", "freeze": "is paused", "reset": "has a connection reset",
	"cut": "is cut off", "isolate": "is cut off from the other nodes", "slow-network": "has a slow network", "outage": "is down",
	"kill": "is killed", "stop": "is stopped", "power-off": "loses power", "wipe": "loses its disk",
	"slow-disk": "has a slow disk", "fill-disk": "has a full disk",
	"reject-write": "will have a write rejected", "reject-commit": "will have a commit rejected", "reject-transaction": "will have a transaction rejected",
}

func faultStep(e traffic.Event) step {
	f := e.Fault
	f.Target = cmp.Or(f.Target, "the cluster")
	action := strings.TrimSpace(e.Text + " " + f.Params)
	s := step{Text: cmp.Or(faultTexts[e.Text], "gets the fault "+action), Note: "injected " + f.Trigger, Tone: explanation.Fault}
	if f.For > 0 && e.Text != "crash" && e.Text != "restart" {
		s.Text += fmt.Sprint(" for ", f.For)
	}
	if f.Target == e.Program() || e.Text == "outage" {
		s.From = f.Target
	} else {
		s.Text = f.Target + " " + s.Text
	}
	return s
}
