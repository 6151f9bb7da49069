package segment

import (
	"github.com/brokersim/brokersim/internal/vfs"
	"github.com/brokersim/brokersim/partition/record"
)

// create creates the file of an empty segment.
func (m *milestones) create() error {
	m.vouches = true
	return m.flush()
}

// read loads the entries at the front of the file that are good, if there is a file. size is that
// of the batches. The rest of the file is of no use, being torn or damaged.
func (m *milestones) read(size int64) error {
	length, err := m.open()
	if err != nil || length == 0 {
		return err
	}
	b := make([]byte, min(length, (size/record.HeaderSize+2)*milestoneEntrySize))
	if n, err := m.file.ReadAt(b, 0); n < len(b) {
		return err
	}
	var list []Milestone
	for ; len(b) >= milestoneEntrySize; b = b[milestoneEntrySize:] {
		e := m.decode(b)
		sound := string(m.encode(nil, e)) == string(b[:milestoneEntrySize])
		if !sound || len(list) == 0 && e != firstMilestone(m.in.Base) || len(list) > 0 && !m.ascends(list[len(list)-1], e) {
			break
		}
		list = append(list, e)
	}
	if len(list) > 0 { // otherwise it vouches for nothing; see save
		m.vouches = true
		m.loaded(list, length)
		if m.stale { // a power loss must not bring back the rest, whole by chance, when there are other batches
			return m.entries.sync()
		}
	}
	return nil
}

// flush brings the file up to date, unless there is none that vouches for anything.
func (m *milestones) flush() error {
	if !m.vouches {
		return nil
	}
	return m.entries.flush()
}

// save makes the file vouch durably for all of the segment, whose end must be a milestone. A file
// that vouches for nothing is replaced in one step, since half a file would say that the batches
// it does not vouch for are wrong.
func (m *milestones) save() error {
	m.ahead.Store(false)
	if m.vouches {
		return m.entries.sync()
	}
	if m.file != nil { // Windows does not replace an open file
		_ = m.file.Close()
		m.file = nil
	}
	if err := vfs.WriteFileSynced(m.in.disk, m.in.name(m.suffix), m.encodeAll(m.load())); err != nil {
		return err
	}
	length, err := m.open()
	m.loaded(m.load(), length)
	m.vouches = err == nil
	return err
}

// sync makes what flush has written durable, if that has to happen before the batches are synced.
func (m *milestones) sync() error {
	if !m.ahead.Swap(false) || m.file == nil {
		return nil
	}
	return m.file.Sync()
}
