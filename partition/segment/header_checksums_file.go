package segment

import (
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition/record"
)

// create creates the file of an empty segment.
func (m *headerChecksums) create() error {
	m.covered = true
	return m.flush()
}

// read loads the valid entries at the front of the file, if there is a file. size is the size of the
// .log file. The rest of the checksum file is torn or damaged, and is discarded.
func (m *headerChecksums) read(size int64) error {
	length, err := m.open()
	if err != nil || length == 0 {
		return err
	}
	b := make([]byte, min(length, (size/record.HeaderSize+2)*checksumEntrySize))
	if n, err := m.file.ReadAt(b, 0); n < len(b) {
		return err
	}
	var list []HeaderChecksum
	for ; len(b) >= checksumEntrySize; b = b[checksumEntrySize:] {
		e := m.decode(b)
		valid := string(m.encode(nil, e)) == string(b[:checksumEntrySize])
		if !valid || len(list) == 0 && e != firstChecksum(m.location.Base) || len(list) > 0 && !m.canFollow(list[len(list)-1], e) {
			break
		}
		list = append(list, e)
	}
	if len(list) > 0 { // otherwise the file covers nothing; see save
		m.covered = true
		m.loaded(list, length)
		if m.stale { // remove the rest durably, or a power loss could restore it intact after new batches are written
			return m.entries.sync()
		}
	}
	return nil
}

// flush brings the file up to date, unless the file is missing or covers nothing.
func (m *headerChecksums) flush() error {
	if !m.covered {
		return nil
	}
	return m.entries.flush()
}

// save durably writes checksums for the whole segment; the list must have an entry at the segment's end.
// A file that covers nothing is replaced atomically, because a partly written file would make recovery
// reject the batches that it does not cover.
func (m *headerChecksums) save() error {
	m.syncFirst.Store(false)
	if m.covered {
		return m.entries.sync()
	}
	if m.file != nil { // Windows does not replace an open file
		_ = m.file.Close()
		m.file = nil
	}
	if err := vfs.WriteFileSynced(m.location.disk, m.location.name(m.suffix), m.encodeAll(m.load())); err != nil {
		return err
	}
	length, err := m.open()
	m.loaded(m.load(), length)
	m.covered = err == nil
	return err
}

// sync makes what flush has written durable, if that has to happen before the batches are synced.
func (m *headerChecksums) sync() error {
	if !m.syncFirst.Swap(false) || m.file == nil {
		return nil
	}
	return m.file.Sync()
}
