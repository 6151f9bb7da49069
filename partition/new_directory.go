package partition

// A new log's directory and topic id are written at once, but synced only before the log first changes, as in Kafka.
// So creating a topic does not wait for an fsync, and neither does stopping a broker whose logs are unused. If a power
// loss removes the directory or tears the id before that, the log had no records, and the broker creates it again.

import (
	"errors"
	"io/fs"
	"path"
	"sync/atomic"
)

// Unused reports whether Open has created the log, and nothing has been written to it or synced since. A power loss
// may remove such a log.
func (l *Log) Unused() bool { return l.dir.created && l.dir.isNew() }

// newDirectories lets one fsync of a parent directory cover all the new logs in it.
type newDirectories struct {
	count  atomic.Uint64
	synced atomic.Uint64 // the directories up to this number have a durable name
}

// A newDirectory is a log's place among the newDirectories of its broker.
type newDirectory struct {
	siblings *newDirectories
	number   uint64
}

// markNew records that the directory and its topic id may not be durable.
func (d *directory) markNew(siblings *newDirectories) {
	d.unsynced.Store(&newDirectory{siblings, siblings.count.Add(1)})
}

func (d *directory) isNew() bool { return d.unsynced.Load() != nil }

// syncIfNew makes a new directory and its topic id durable. It must return before the log stores anything that
// depends on them, because recovery treats records without a topic id as damage.
func (d *directory) syncIfNew() error {
	n := d.unsynced.Load()
	if n == nil {
		return nil
	}
	if err := d.syncTopicID(); err != nil {
		return d.fail("sync "+TopicFile, err)
	}
	if !d.synced.Load() {
		if err := d.fs.SyncDir(d.path); err != nil {
			return d.fail("sync the directory", err)
		}
		d.synced.Store(true)
	}
	if n.siblings.synced.Load() < n.number {
		covered := n.siblings.count.Load()
		if err := d.fs.SyncDir(path.Dir(d.path)); err != nil {
			return d.fail("sync the parent directory", err)
		}
		n.siblings.synced.Store(covered) // overwriting a higher number only causes one more fsync
	}
	d.unsynced.Store(nil)
	return nil
}

func (d *directory) syncTopicID() error {
	f, err := d.fs.Open(path.Join(d.path, TopicFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil // the log's config has no topic id
	}
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
