package external

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/internal/base/wording"
	"github.com/brokersim/brokersim/internal/search/explanation"
	"github.com/brokersim/brokersim/internal/search/sequence"
	"github.com/brokersim/brokersim/internal/search/token"
	"github.com/brokersim/brokersim/internal/search/traffic"
)

// explain returns the explanation of a run's finding.
func (s *search) explain(res result) *explanation.Explanation {
	f, h := res.finding, res.history
	c := sequence.Case{Feeder: "search", Run: h.Events(), Printed: res.printed, Hide: hideLogins}
	c.Explanation = explanation.Explanation{
		Kind: f.Kind, Headline: "The program stopped working", Cause: f.Cause, Facts: f.facts, Quote: hideLogins(f.quote),
		Hints:   res.outcome.Hints,
		Failure: f.Message, Replay: "--replay " + ShellQuote(f.Replay), Began: res.began,
	}
	if f.Kind == traffic.Lost || f.Kind == traffic.Skipped {
		c.Lost = len(f.Records)
	}
	if f.subject == 0 {
		return sequence.Build(c)
	}
	r := h.Records[f.subject-1]
	at := h.RangeOf(r)
	c.Record = &explanation.Record{Name: nameOf(r), Topic: at.Topic, Partition: at.Partition, Offset: at.From, Token: r.Token, Key: r.Key, Value: r.Value}
	c.Mentions = func(line string) bool {
		return strings.Contains(line, r.Token) || strings.Contains(line, token.InUUID(r.Token))
	}
	c.Own = eventsOf(h, r, "")
	c.Neighbours = neighbours(h, r, f.Records)
	c.Headline = headline(c, r, at)
	if len(r.Absent) > 0 && f.Kind == traffic.Lost {
		c.Kind = explanation.Partial
	}
	if r.Optional && !r.Extra {
		c.Facts = append(slices.Clip(c.Facts), fmt.Sprintf("Record %d is a bad record or one to filter out, and needs no result.", r.Number))
	}
	if bad := h.Records[:r.Number-1].Where(func(other traffic.Record) bool { return isBadBefore(other, r) }); len(bad) > 0 {
		c.Facts = append(slices.Clip(c.Facts), fmt.Sprintf("It follows %s, which is a bad record or one to filter out.", nameOf(bad[0])))
	}
	if earlier, found := h.Records.Overtaken(r); found && f.Kind == traffic.OutOfOrder {
		c.Headline = fmt.Sprintf("The result of %s came before that of %s, which has the same %s", nameOf(r), nameOf(earlier), orderedBy(r.Key))
		c.Own = append(eventsOf(h, earlier, nameOf(earlier)), eventsOf(h, r, nameOf(r))...)
		c.Own.Sort()
	}
	return sequence.Build(c)
}

func isBadBefore(other, r traffic.Record) bool {
	return other.Optional && !other.Extra && !r.Request && other.Partition == r.Partition && other.Offset+1 == r.Offset
}

// ShellQuote returns the text as one word of a POSIX shell.
func ShellQuote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

func nameOf(r traffic.Record) string { return fmt.Sprint("record ", r.Number) }

func eventsOf(h traffic.Snapshot, r traffic.Record, name string) traffic.Events {
	events := h.EventsOf(r)
	for i, e := range events {
		events[i].Record = name
		if e.Is(traffic.ResultSeen, traffic.ResultGone) {
			events[i].Text = describePlaces([]string{e.Text}, "")
		}
	}
	return events
}

// headline says in one sentence what has happened to the record. It has only facts.
func headline(c sequence.Case, r traffic.Record, at traffic.Range) string {
	name := nameOf(r)
	holder, _ := r.Holder()
	holder = cmp.Or(holder, "The program")
	deliveries := len(c.Own.Of(traffic.Fetched, traffic.Requested).Effective())
	switch {
	case c.Kind == traffic.Duplicate:
		return fmt.Sprintf("Record %d was delivered %s, and has more than one result", r.Number, wording.Times(deliveries))
	case c.Kind == traffic.Stall && r.Results.Count > 0 && len(r.Absent) == 0:
		return fmt.Sprintf("%s gave the result of %s, and its commits never passed that record", holder, name)
	case c.Kind == traffic.Stall && deliveries == 0:
		return "The program stopped reading, and never got " + name
	case c.Kind == traffic.Stall:
		return fmt.Sprintf("%s stopped at %s, which was delivered %s", holder, name, wording.Times(max(1, r.Deliveries())))
	case len(r.Absent) > 0:
		return fmt.Sprintf("Record %d is in %s, but never reached %s", r.Number, describePlaces(r.Results.Places, " and "), describePlaces(r.Absent, " or "))
	case c.Kind == traffic.Skipped:
		start := c.Run.Of(traffic.Began).Where(func(e traffic.Event) bool { return e.SamePartition(at) && e.From > at.From }).First()
		return fmt.Sprintf("%s skipped %s, and read on after it", cmp.Or(start.Program(), holder), name)
	}
	return headlineOfLoss(c, r, at)
}

func headlineOfLoss(c sequence.Case, r traffic.Record, at traffic.Range) string {
	name := nameOf(r)
	holder, action := r.Holder()
	held := c.Own.Where(func(e traffic.Event) bool {
		return e.Program() == holder && !e.Is(traffic.PassedOver, traffic.SkippedToLatest)
	})
	process := held.Last().Process
	commit := c.Run.Of(traffic.CommitSent).By(process).Effective().Where(func(e traffic.Event) bool { return e.Covers(at) }).First()
	write := c.Own.Of(traffic.WriteSent, traffic.WriteAcknowledged, traffic.WriteRejected).Last()
	did := fmt.Sprintf("%s %s", holder, strings.Replace(action, " it", " "+name, 1))
	switch {
	case commit.Happened():
		did = holder + " committed " + name
	case len(held.Of(traffic.Accepted)) > 0:
		did = holder + " accepted the request for " + name
	}
	switch end := c.Run.EndOf(process); {
	case len(c.Own.Of(traffic.ResultGone)) > 0:
		return fmt.Sprintf("The result of %s appeared, and was gone later", name)
	case holder == "":
		return fmt.Sprintf("Record %d has no result", r.Number)
	case write.Is(traffic.WriteRejected):
		return fmt.Sprintf("A broker rejected the result of %s, and %s never wrote it again", name, write.Program())
	case write.Is(traffic.WriteAcknowledged):
		return fmt.Sprintf("A broker acknowledged the result of %s, but consumers of %s do not get it", name, write.Write.Topic)
	case end != "":
		return fmt.Sprintf("%s, and %s before the record had a result", did, end)
	}
	return did + ", and the record never got a result"
}

func neighbours(h traffic.Snapshot, subject traffic.Record, affected []traffic.Input) (rows []explanation.Row) {
	isAffected := map[int]bool{}
	for _, in := range affected {
		isAffected[in.Number] = true
	}
	for _, r := range h.Records {
		at := h.RangeOf(r)
		cell := explanation.Cell{Name: nameOf(r), State: wording.Plural(r.Results.Count, "result"), Affected: isAffected[r.Number], Chosen: r.Number == subject.Number}
		if r.Results.Count == 0 && len(traffic.Records{r}.Required()) == 0 {
			cell.State = "needs none"
		}
		i := max(0, int(at.Partition))
		for i >= len(rows) {
			rows = append(rows, explanation.Row{Name: "requests"})
		}
		if !r.Request {
			rows[i].Name = fmt.Sprint(at.Topic, "-", i)
			cell.State = fmt.Sprintf("offset %d\n%s", r.Offset, cell.State)
		}
		rows[i].Cells = append(rows[i].Cells, cell)
	}
	return rows
}
