package segment

import (
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition/record"
)

// create creates the file of an empty segment.
func (c *headerChecksums) create() error {
	c.covered = true
	return c.flush()
}

// read loads the valid entries at the front of the file, if there is a file. size is the size of the
// .log file. The rest of the checksum file is torn or damaged, and is discarded.
func (c *headerChecksums) read(size int64) error {
	length, err := c.open()
	if err != nil || length == 0 {
		return err
	}
	b := make([]byte, min(length, (size/record.HeaderSize+2)*checksumEntrySize))
	if n, err := c.file.ReadAt(b, 0); n < len(b) {
		return err
	}
	var list []HeaderChecksum
	for ; len(b) >= checksumEntrySize; b = b[checksumEntrySize:] {
		e := c.decode(b)
		valid := string(c.encode(nil, e)) == string(b[:checksumEntrySize])
		if !valid || len(list) == 0 && e != firstChecksum(c.location.Base) || len(list) > 0 && !c.canFollow(list[len(list)-1], e) {
			break
		}
		list = append(list, e)
	}
	if len(list) > 0 { // otherwise the file covers nothing; see save
		c.covered = true
		c.loaded(list, length)
		if c.stale { // remove the rest durably, or a power loss could restore it intact after new batches are written
			return c.entries.sync()
		}
	}
	return nil
}

// flush brings the file up to date, unless the file is missing or covers nothing.
func (c *headerChecksums) flush() error {
	if !c.covered {
		return nil
	}
	return c.entries.flush()
}

// save durably writes checksums for the whole segment; the list must have an entry at the segment's end.
// A file that covers nothing is replaced atomically, because a partly written file would make recovery
// reject the batches that it does not cover.
func (c *headerChecksums) save() error {
	c.syncFirst.Store(false)
	if c.covered {
		return c.entries.sync()
	}
	if c.file != nil { // Windows does not replace an open file
		_ = c.file.Close()
		c.file = nil
	}
	if err := vfs.WriteFileSynced(c.location.disk, c.location.name(c.suffix), c.encodeAll(c.load())); err != nil {
		return err
	}
	length, err := c.open()
	c.loaded(c.load(), length)
	c.covered = err == nil
	return err
}

// sync makes what flush has written durable, if that has to happen before the batches are synced.
func (c *headerChecksums) sync() error {
	if !c.syncFirst.Swap(false) || c.file == nil {
		return nil
	}
	return c.file.Sync()
}
