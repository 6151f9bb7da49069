package suspects

import (
	"fmt"
	"slices"

	"github.com/brokersim/brokersim/internal/search/explanation"
	"github.com/brokersim/brokersim/internal/search/traffic"
)

// This file has the rules for a record that a consumer has lost or skipped.

const neverAgain = "Kafka had stored the record, but %s never fetched it after that commit."

func earlyCommit(commit traffic.Event) string {
	const cause = "the commit comes before the work. Commit only after the work"
	if commit.Automatic {
		return cause + "; a client that commits by itself does not know what is still in progress"
	}
	return cause
}

// commitOf returns the first commit of the record by the process of a fetch.
func (q *inquiry) commitOf(r *record, fetch traffic.Event) traffic.Event {
	for _, e := range q.commits[partitionOf(r.Event)].After(fetch) {
		if e.Covers(r.Range) && e.Process == fetch.Process {
			return e
		}
	}
	return traffic.Event{}
}

// groupCommitOf returns the first commit of the record by the group of an event.
func (q *inquiry) groupCommitOf(r *record, reading traffic.Event) traffic.Event {
	for _, e := range q.commits[partitionOf(r.Event)] {
		if e.Covers(r.Range) && q.readerOf(e) == q.readerOf(reading) {
			return e
		}
	}
	return traffic.Event{}
}

// lastFetches returns each program's last fetch of the record.
func (r *record) lastFetches() traffic.Events {
	all := r.fetches.Effective()
	return all.Where(func(e traffic.Event) bool {
		return !slices.ContainsFunc(all.After(e), func(later traffic.Event) bool { return later.Program() == e.Program() })
	})
}

// lacking returns those usual targets of a fetch's program that the record has not reached, and those that it has.
func (q *inquiry) lacking(r *record, fetch traffic.Event) (lacking, reached []target) {
	for _, t := range q.usual[reader{q.groups[fetch.Program()], r.Topic}] {
		switch {
		case len(r.arrivals(t)) > 0:
			reached = append(reached, t)
		case slices.ContainsFunc(q.work.After(fetch), func(e traffic.Event) bool { return q.isCutOff(e) && e.Process == fetch.Process && targetOf(e) == t }):
			reached = append(reached, t) // as far as the history knows
		case len(r.marks) > 0 || t.kind == traffic.Effect:
			lacking = append(lacking, t)
		}
	}
	return lacking, reached
}

// isCutOff reports whether a record may stand in the part of a call or a write that the history lacks.
func (q *inquiry) isCutOff(e traffic.Event) bool {
	return len(e.Value) == traffic.MaxEventBytes && !e.Dropped && !q.traced[e.Order]
}

// commitWithoutWork fits a record that was committed, and whose work was never done.
func (q *inquiry) commitWithoutWork(r *record) *finding {
	for _, fetch := range r.lastFetches() {
		lacking, reached := q.lacking(r, fetch)
		if r.copies() <= 0 || len(lacking) == 0 && len(reached) > 0 {
			continue
		}
		var f *finding
		switch commit := q.commitOf(r, fetch); {
		case !commit.Happened():
		case len(lacking) > 0:
			f = q.explainLack(r, commit, lacking[0])
		default:
			f = q.explainUntraced(r, fetch, commit)
		}
		if f == nil {
			continue
		}
		f.group = q.groups[fetch.Program()]
		f.facts = []string{fmt.Sprintf(neverAgain, fetch.Program())}
		arrived := slices.DeleteFunc(reached, func(t target) bool { return len(r.arrivals(t)) == 0 })
		if len(arrived) > 0 {
			f.kind = explanation.Partial
			f.facts = append(f.facts, fmt.Sprintf("It has reached %s, but not %s.", arrived[0].name, lacking[0].name))
		}
		return f
	}
	return nil
}

// explainLack explains a committed record that has not reached a target that most others have.
func (q *inquiry) explainLack(r *record, commit traffic.Event, t target) *finding {
	name, end := commit.Program(), q.ends.EndOf(commit.Process)
	attempt := r.traces.By(commit.Process).Where(func(e traffic.Event) bool { return targetOf(e) == t }).Last()
	first := r.fetches.Effective().First()
	work := r.traces.By(commit.Process).Of(workKinds...)
	undisturbed := len(work) == 0 || len(q.faults.After(r.fetches.By(commit.Process).Last()).Before(commit)) == 0
	diverted := work.Where(func(e traffic.Event) bool { return !slices.Contains(q.usual[q.readerOf(commit)], targetOf(e)) })
	interrupted := end != "" && !attempt.Happened() && len(diverted) == 0
	f := &finding{kind: traffic.Lost, headline: fmt.Sprintf("%s committed %s, although it never reached %s", name, r.name(), t.name)}
	if attempt.Error != "" {
		f.headline = fmt.Sprintf("%s committed %s, although %s had responded with %s", name, r.name(), t.name, attempt.Error)
	}
	if t.kind == traffic.Effect {
		f.headline = fmt.Sprintf("%s committed %s, and never %v", name, r.name(), t)
	}
	switch {
	case attempt.Is(traffic.WriteRejected) && attempt.Order < commit.Order:
		f.cause = fmt.Sprintf("a broker rejected the result with %s, and %s went on. %s", attempt.Text, name, checkOutcome)
	case attempt.Is(traffic.WriteSent) && attempt.Write.Acks == 0 && attempt.Order < commit.Order:
		f.cause = fmt.Sprintf(acksZero, name)
	case attempt.Write.InTransaction && !commit.Write.InTransaction:
		f.cause = "the result was written in a transaction, but the offset was committed outside it. Commit the offsets in the transaction"
	case attempt.Write.InTransaction:
		f.cause = fmt.Sprintf("the result's transaction was aborted, and %s went on. After an abort, seek to the committed offsets", name)
	case attempt.Order > commit.Order, interrupted && q.commitsEarly(r, commit, t) && (r.named || q.isOnlyLack(r, commit, t)):
		f.cause = earlyCommit(commit)
		if t.kind == traffic.WriteSent {
			f.cause = "the commit comes before the write. Commit only after a broker has acknowledged the result"
		}
		if end != "" {
			f.headline = fmt.Sprintf("%s committed %s, and %s before it %v", name, r.name(), end, t)
		}
	case attempt.Happened():
		f.cause = fmt.Sprintf("%s committed although its attempt had not succeeded. Wait for the outcome of each write and call, and do not commit after an error", name)
	case !r.named: // the program may filter its records
		return nil
	case len(diverted) > 0:
		f.headline = fmt.Sprintf("%s %v and committed %s, which never reached %s", name, targetOf(diverted[0]), r.name(), t.name)
	case work.First().Order > commit.Order:
		f.cause = earlyCommit(commit)
	case first.Process != commit.Process && q.ends.EndOf(first.Process) != "" && end == "" && undisturbed:
		f.cause = "a later process got the record again, and committed it without that work. " +
			"If the program marks work as done before it is, mark it only afterwards"
	case end == "" && len(q.faults.Before(commit)) > 0:
		f.cause = name + " kept running, and committed past a record whose work it had dropped. " +
			"Look for an error that it ignores, and commit only the records whose work has succeeded"
	}
	return f
}

// commitsEarly reports whether a commit can have come before the work on the record: the group has committed other records
// before their work, or its client has committed by itself before the program got further.
func (q *inquiry) commitsEarly(r *record, commit traffic.Event, t target) bool {
	way := route{q.readerOf(commit), t}
	if _, known := q.early[way]; !known {
		q.early[way] = slices.ContainsFunc(q.records, func(other *record) bool {
			fetch := q.ofReader(other.fetches, commit).First()
			work := other.traces.By(fetch.Process).Where(func(e traffic.Event) bool { return targetOf(e) == t }).First()
			own := q.commitOf(other, fetch)
			return own.Happened() && work.Order > own.Order
		})
	}
	return q.early[way] || commit.Automatic && len(q.faults.Before(commit)) == 0 && !q.workedOnLater(r, commit.Process, t)
}

// workedOnLater reports whether a process has taken a later record of the partition to a target.
func (q *inquiry) workedOnLater(r *record, p *traffic.Process, t target) bool {
	return slices.ContainsFunc(q.records, func(other *record) bool {
		return other.From > r.From && other.SamePartition(r.Range) && len(other.arrivals(t).By(p)) > 0
	})
}

// isOnlyLack reports whether all records of other processes have reached the target, so that the program does not seem to filter them.
func (q *inquiry) isOnlyLack(r *record, commit traffic.Event, t target) bool {
	return !slices.ContainsFunc(q.records, func(other *record) bool {
		return other.Topic == r.Topic && len(other.fetches) > 0 && len(other.fetches.By(commit.Process)) == 0 && len(other.arrivals(t)) == 0
	})
}

// explainUntraced is for a program whose work does not show its records. The order of its steps can still show an early commit.
func (q *inquiry) explainUntraced(r *record, fetch, commit traffic.Event) *finding {
	end := q.ends.EndOf(commit.Process)
	if end == "" || len(r.fetches.Effective()) > 1 {
		return nil
	}
	work := q.work.After(fetch).By(fetch.Process)
	worksElsewhere := slices.ContainsFunc(q.work, func(e traffic.Event) bool { return e.Program() == fetch.Program() })
	nothingDone := worksElsewhere && len(work.Effective()) == 0
	onlyItsEnd := len(q.faults) == 1 && end != "ended" && q.faults[0].Order > fetch.Order
	isLast := next(q.commits[partitionOf(commit)], commit).To <= commit.To
	unfinished := !worksElsewhere || len(work.Before(commit)) == 0 || len(work.After(commit)) > 0
	if !nothingDone && !(r.named && (q.symptom == missing || q.Stuck) && onlyItsEnd && isLast && unfinished) {
		return nil
	}
	f := &finding{kind: traffic.Lost, headline: fmt.Sprintf("%s committed %s, and then %s", commit.Program(), r.name(), end), cause: earlyCommit(commit)}
	if nothingDone && len(work) > 0 {
		f.headline = fmt.Sprintf("%s committed %s, and %s before it %v", commit.Program(), r.name(), end, targetOf(work[0]))
	}
	return f
}

// lastCommit fits a record that a process has committed last before a fault ended it. That shows no cause.
func (q *inquiry) lastCommit(r *record) *finding {
	fetch := r.fetches.Effective().Last()
	if !fetch.Happened() || q.faults.EndOf(fetch.Process) == "" {
		return nil
	}
	commit := q.commitOf(r, fetch)
	_, reached := q.lacking(r, fetch)
	worked := next(q.work, fetch).Happened() && next(q.work, fetch).Order < commit.Order
	if commit.To != r.To || len(reached) > 0 || worked && q.symptom != missing || next(q.commits[partitionOf(commit)], commit).To > commit.To {
		return nil
	}
	return &finding{
		kind:     explanation.Unknown,
		headline: fmt.Sprintf("%s committed %s, and then %s", fetch.Program(), r.name(), q.ends.EndOf(fetch.Process)),
		facts:    []string{fmt.Sprintf(neverAgain, fetch.Program())},
	}
}

// startAfter returns the first event in which a group has begun to read beyond the record.
func (q *inquiry) startAfter(r *record, reading traffic.Event) traffic.Event {
	return q.ofReader(q.starts, reading).Where(func(e traffic.Event) bool { return e.SamePartition(r.Range) && e.From > r.From }).First()
}

// skip fits a record after which a program has begun to read, although none had finished it.
func (q *inquiry) skip(r *record, reading traffic.Event) *finding {
	start := q.startAfter(r, reading)
	fetches := q.ofReader(r.fetches, reading).Effective()
	onPurpose := len(q.faults.Before(start)) == 0 && !r.named && q.symptom != missing
	if r.copies() <= 0 || !start.Happened() || len(fetches.After(start)) > 0 || onPurpose {
		return nil
	}
	commit, fetch := q.groupCommitOf(r, reading), fetches.Last()
	committed := commit.Happened() && commit.Order < start.Order
	lacking, reached := q.lacking(r, fetch)
	if fetch.Happened() && (committed || len(lacking) == 0 && (!r.named || len(reached) > 0)) {
		return nil
	}
	f := &finding{kind: traffic.Skipped, headline: fmt.Sprintf("%s began to read at offset %d, and so skipped %s", start.Program(), start.From, r.name())}
	switch {
	case committed:
		f.cause = commit.Program() + " committed an offset beyond the records that it had fetched. Commit the offset of the last record plus one"
	case start.Text == traffic.AtLatest:
		f.cause = start.Program() + " starts at the latest offset where its group has committed none. Let it start at the earliest one"
	}
	return f
}
