package simulation

import "github.com/brokersim/brokersim/metadata"

// DeletionBounds is the deletion state of a partition: which records may have been deleted, and which must have been.
type DeletionBounds struct {
	Aged    bool  // retention may delete any record
	Wished  int64 // a DeleteRecords request was sent for everything below this offset
	Granted int64 // the deletion of everything below this offset was acknowledged
}

// Ages records that a partition has time-based retention.
func (h *History) Ages(at metadata.TopicPartition) {
	h.updateDeletions(at, func(f *DeletionBounds) { f.Aged = true })
}

// Wished records a DeleteRecords request: the records below an offset may be deleted from now on.
func (h *History) Wished(at metadata.TopicPartition, below int64) {
	h.updateDeletions(at, func(f *DeletionBounds) { f.Wished = max(f.Wished, below) })
}

// Granted records a successful DeleteRecords response: the records below an offset are deleted.
func (h *History) Granted(at metadata.TopicPartition, below int64) {
	h.updateDeletions(at, func(f *DeletionBounds) { f.Granted = max(f.Granted, below) })
}

func (h *History) updateDeletions(at metadata.TopicPartition, note func(*DeletionBounds)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.forgotten == nil {
		h.forgotten = map[metadata.TopicPartition]DeletionBounds{}
	}
	f := h.forgotten[at]
	note(&f)
	h.forgotten[at] = f
}

// checkLogStarts returns the final log start offsets. It checks that no more was deleted than was
// requested or had expired, and no less than was acknowledged.
func (ch *checker) checkLogStarts(reads []Read) map[metadata.TopicPartition]int64 {
	type position struct {
		reader    string
		partition metadata.TopicPartition
	}
	starts, begun := map[metadata.TopicPartition]int64{}, map[position]bool{}
	for _, r := range reads {
		f, forgets := ch.forgotten[r.Place]
		at := position{r.Reader, r.Place}
		if !r.Final || !forgets || begun[at] {
			continue
		}
		begun[at] = true
		ch.require(r.Offset >= f.Granted, "not deleted", "%v begins at %d, although the deletion of everything below %d was acknowledged", r.Place, r.Offset, f.Granted)
		ch.require(f.Aged || r.Offset <= f.Wished, "deleted too much", "%v begins at %d, but deletion was only requested below %d", r.Place, r.Offset, f.Wished)
		starts[r.Place] = max(starts[r.Place], r.Offset)
	}
	return starts
}

// checkCompacted checks what the final readers found in compacted topics. They must not find a record that is older
// than the newest acknowledged record of its key. For each key that was not deleted, they must find that record or a
// newer one.
func (ch *checker) checkCompacted(sends []*Send, reads []Read) {
	type slot struct {
		partition metadata.TopicPartition
		key       string
	}
	type found struct {
		offset int64
		value  string
	}
	final, newest, deleted := map[slot]found{}, map[slot]*Send{}, map[slot]bool{}
	for _, r := range reads {
		if at := (slot{r.Place, r.Key}); r.Final && r.Key != "" && final[at].offset <= r.Offset {
			final[at] = found{r.Offset, r.Value}
		}
	}
	for _, s := range sends {
		at := slot{s.Place, s.Key}
		if s.Key == "" {
			continue
		}
		deleted[at] = deleted[at] || s.Tombstone && s.Offset < 0 // An unacknowledged tombstone may be the key's last record.
		if before := newest[at]; s.Acks == acksAll && s.Offset >= 0 && (before == nil || before.Offset < s.Offset) {
			newest[at] = s
		}
	}
	for _, s := range sends { // A tombstone that was acknowledged with acks=1 may have deleted the key too.
		if n := newest[slot{s.Place, s.Key}]; s.Key != "" && n != nil && s.Tombstone && s.Offset >= n.Offset {
			deleted[slot{s.Place, s.Key}] = true
		}
	}
	for _, s := range sends {
		at := slot{s.Place, s.Key}
		if newest[at] != s {
			continue
		}
		f, there := final[at]
		ch.require(there || deleted[at], "lost", "%q of %s is the newest of %q, acknowledged at offset %d of %v, but the key has no record", s.Value, s.Producer, at.key, s.Offset, at.partition)
		ch.require(!there || f.offset >= s.Offset, "stale key", "%q at offset %d of %v is read as the newest of %q, although %q was acknowledged at offset %d",
			f.value, f.offset, at.partition, at.key, s.Value, s.Offset)
		ch.require(!there || f.offset != s.Offset || f.value == s.Value, "lost", "%q of %s was acknowledged at offset %d of %v, where there is %q",
			s.Value, s.Producer, s.Offset, at.partition, f.value)
	}
}
