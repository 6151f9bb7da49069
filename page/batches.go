package page

import (
	"cmp"
	"encoding/hex"
	"iter"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/brokersim/brokersim/partition/record"
)

// Limits on the details that a run keeps about records. Its counters do not depend on them.
const (
	maxBatches    = 10_000 // the newest batches, whose history is kept in memory
	maxHistory    = 64     // entries in the history of one batch
	maxKeyBytes   = 64
	maxValueBytes = 256
	maxNameBytes  = 200 // of a client id
	maxNotable    = 100 // truncated or lost batches that are written to the lines in any case
	visibleCells  = 9   // records that the viewer draws for each replica
)

// A batch is one record batch, and what has happened to it.
type batch struct {
	span
	epoch    int64
	client   string
	acks     int16
	producer int64  // -1 unless it is transactional
	marker   string // "commit" or "abort" if it is a transaction marker
	aborted  bool
	own      bool         // all its records come from a client of an example or of the viewer
	records  []recordView // nil if they were not decoded
	history  []happening

	changed, written bool // relative to the lines of the run
	notable          bool
	room             [5]happening // for the usual history, to save allocations
}

// A happening is one entry in the history of some records of a batch.
type happening struct {
	span
	ms     float64
	what   string // one of the keys of historyWords in assets/record.js
	client string
	number int64 // a broker, or the offset of a commit
}

// add adds a happening for the offsets of h that the batch has.
func (b *batch) add(h happening) {
	h.span = span{max(h.first, b.first), min(h.next, b.next)}
	b.changed = true
	if n := len(b.history); n > 0 {
		if last := &b.history[n-1]; last.what == h.what && last.client == h.client && last.number == h.number && last.next == h.first && h.ms-last.ms < 1 {
			last.next = h.next
			return
		}
	}
	if len(b.history) < maxHistory || b.notable && len(b.history) < 2*maxHistory {
		b.history = append(b.history, h)
	}
}

// search returns the index of the first batch that is not before an offset of an epoch.
func (p *part) search(epoch, offset int64) int {
	i, _ := slices.BinarySearchFunc(p.batches, offset, func(b *batch, offset int64) int {
		return cmp.Or(cmp.Compare(b.epoch, epoch), cmp.Compare(b.next-1, offset))
	})
	return i
}

// batchesOf yields the known batches of an epoch that overlap a span.
func (p *part) batchesOf(epoch int64, s span) iter.Seq[*batch] {
	return func(yield func(*batch) bool) {
		for _, b := range p.batches[p.search(epoch, s.first):] {
			if b.epoch != epoch || b.first >= s.next || !yield(b) {
				return
			}
		}
	}
}

// batchesIn yields the known batches that a log has in a span.
func (p *part) batchesIn(l *replicaLog, s span) iter.Seq[*batch] {
	return func(yield func(*batch) bool) {
		for epoch, in := range l.byEpoch(s) {
			for b := range p.batchesOf(epoch, in) {
				if !yield(b) {
					return
				}
			}
		}
	}
}

// keep adds a batch to a partition, and forgets the run's oldest batch if there are too many.
func (tr *traffic) keep(p *part, b *batch) {
	b.history = b.room[:0]
	if n := len(p.batches); n == 0 || p.batches[n-1].epoch <= b.epoch && p.batches[n-1].next <= b.first {
		p.batches = append(p.batches, b)
	} else {
		p.batches = slices.Insert(p.batches, p.search(b.epoch, b.first), b)
	}
	if tr.batchOwners = append(tr.batchOwners, p); len(tr.batchOwners) > maxBatches {
		oldest := tr.batchOwners[0]
		oldest.batches[0] = nil
		oldest.batches, tr.batchOwners = oldest.batches[1:], tr.batchOwners[1:]
	}
}

// An allowance limits work that is optional. It is full at first, and refills with time.
type allowance struct {
	most, perSecond float64
	used, at        float64
}

// take reports whether n units are left at a time, and uses them if so.
func (a *allowance) take(n, ms float64) bool {
	a.used, a.at = max(0, a.used-(ms-a.at)/1000*a.perSecond), ms
	if a.used+n > a.most {
		return false
	}
	a.used += n
	return true
}

// A recordView is what the viewer knows about one record.
type recordView struct {
	Key   *string
	Value *string
	Sizes [2]int  // of the key and the value; -1: null
	Sent  float64 // when it was handed to the client, if known
}

// decode returns the records of a batch, without their headers.
func decode(b record.Batch) (records []recordView) {
	for r, err := range record.KeyValues(b) {
		if err != nil {
			return nil
		}
		view := recordView{Sizes: [2]int{-1, -1}}
		if r.Key != nil {
			view.Key, view.Sizes[0] = new(printable(r.Key, maxKeyBytes)), len(r.Key)
		}
		if r.Value != nil {
			view.Value, view.Sizes[1] = new(printable(r.Value, maxValueBytes)), len(r.Value)
		}
		records = append(records, view)
	}
	return records
}

// printable returns up to limit bytes of data as text, or in hex if they are not text.
func printable(data []byte, limit int) string {
	head, more := data, ""
	if len(data) > limit {
		head, more = data[:limit], "…"
		for len(head) > limit-utf8.UTFMax && !utf8.RuneStart(data[len(head)]) {
			head = head[:len(head)-1]
		}
	}
	text := string(head)
	if !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) && !unicode.IsSpace(r) }) {
		text = "0x" + hex.EncodeToString(head)
	}
	return text + more
}

// shorten limits the length of a client's name.
func shorten(name string) string {
	if len(name) <= maxNameBytes {
		return name
	}
	return strings.ToValidUTF8(name[:maxNameBytes], "") + "…"
}

// A batchView is a batch as it is written to a line.
type batchView struct {
	recordID
	Next    int64
	Client  string
	Acks    int16
	Marker  string
	Aborted bool
	Records []recordView // only in the first line that has the batch
	History []happening

	known   int  // how many entries of History an earlier line of the page has
	private bool // the keys and values are a user's
}

func (p *part) view(b *batch, example bool) batchView {
	v := batchView{
		recordID: recordID{p.name, b.epoch, b.first}, Next: b.next, Client: b.client, Acks: b.acks, Marker: b.marker, Aborted: b.aborted,
		History: slices.Clone(b.history), private: !example && !b.own,
	}
	v.Records, b.records = b.records, nil
	b.changed, b.written = false, true
	return v
}

// withoutUserData returns lines that have only the sizes of users' keys and values.
func withoutUserData(lines []line) []line {
	lines = slices.Clone(lines)
	for i := range lines {
		batches := slices.Clone(lines[i].Batches)
		for j, b := range batches {
			if b.private {
				batches[j].Records = nil
				for _, r := range b.Records {
					batches[j].Records = append(batches[j].Records, recordView{Sizes: r.Sizes})
				}
			}
		}
		lines[i].Batches = batches
	}
	return lines
}

// happen adds a happening to the history of the batches that it concerns in a log.
func (r *run) happen(p *part, l *replicaLog, h happening, m message) {
	followed := false
	for b := range p.batchesIn(l, h.span) {
		b.add(h)
		followed = followed || b == r.guide.followed
	}
	if followed {
		r.tellMessage(p, m, h.ms)
	}
}
