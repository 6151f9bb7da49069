package partition

import (
	"path"
	"sync/atomic"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition/segment"
)

// gapFile marks a log in which offsets may be missing because a compaction removed records.
// In every other log a missing offset is damage. Thanks to this file, Open does not need to know
// the topic's current or past cleanup policy. Kafka has no such file, and cannot distinguish
// the two cases.
const gapFile = "offset-gaps"

// ownGapFileContent is the content of gapFile if only this package has compacted the log, so that the batches
// still show where each epoch began. The gapFile that a user adds to a log that Kafka has compacted
// may have any other content.
const ownGapFileContent = "version: 1\n"

// offsetGaps says whether offsets may be missing between the batches of a log.
type offsetGaps struct {
	dir        *directory
	allowed    atomic.Bool
	ownContent bool // Open found gapFile with the content ownGapFileContent
}

// read finds out whether offsets may be missing.
func (g *offsetGaps) read() error {
	b, err := readFile(g.dir.fs, path.Join(g.dir.path, gapFile))
	if err != nil {
		return g.dir.storageError("read "+gapFile, err)
	}
	g.allowed.Store(b != nil)
	g.ownContent = string(b) == ownGapFileContent
	return nil
}

// allow records durably that offsets will be missing from now on. The caller holds the writer's lock;
// active is the segment that is appended to.
func (g *offsetGaps) allow(active *segment.Segment) error {
	if g.allowed.Load() {
		return nil
	}
	if err := vfs.WriteFileSynced(g.dir.fs, path.Join(g.dir.path, gapFile), []byte(ownGapFileContent)); err != nil {
		return err
	}
	g.allowed.Store(true)
	active.SyncHeaderChecksumsFirst()
	return nil
}
