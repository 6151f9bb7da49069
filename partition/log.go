package partition

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/segment"
)

// Log is one replica's log: the records of a partition, as far as this replica has them. It
// starts no goroutine and reads no clock. All its methods are safe for concurrent use: writers
// are serialized, and readers never wait for a writer.
type Log struct {
	dir       directory
	cfg       atomic.Pointer[settings]
	view      view         // what readers see
	logEnd    logEnd       // the progress of appends; contains the writer's lock and the sync lock
	epochs    leaderEpochs // changed with the writer's lock held
	snapshots snapshots
	gaps      offsetGaps
	producers producers // changed under logEnd.mu; byID may also be read under the exclusive writer's lock

	transactional atomic.Bool // the log has seen a transaction; until then readers need not consult the producer state

	closed         bool           // guarded by the writer's lock
	compactionLock compactionLock // lets one compaction run at a time
}

// ErrClosed is returned by a log that has been closed.
var ErrClosed = errors.New("the log is closed")

// CorruptError says where a log's files hold something other than what was written to them.
type CorruptError = segment.CorruptError

// Open opens the log in dir and recovers it: it truncates what a crash left of an unfinished
// append, and reads and checks the batches that no snapshot covers. If the disk is too full for
// an index, the index is kept in memory. If there is no log, Open creates one, beginning at offset 0.
func Open(disk vfs.FS, dir string, cfg Config) (*Log, Recovery, error) {
	l := &Log{dir: directory{fs: disk, path: dir}}
	l.view.dir, l.epochs.dir, l.snapshots.dir, l.gaps.dir = &l.dir, &l.dir, &l.dir, &l.dir
	l.logEnd.init(&l.dir, &l.view, &l.cfg)
	l.compactionLock.semaphore = make(chan struct{}, 1)
	l.view.segments.Store(new([]*segment.Segment))
	l.SetConfig(cfg)
	found, err := l.recover()
	if err != nil {
		l.view.close()
		return nil, Recovery{}, err
	}
	l.logEnd.begin(l.view.end.Load(), l.RecoveryPoint(), l.view.active())
	return l, found, nil
}

// SetConfig replaces the config, from the next append on.
func (l *Log) SetConfig(cfg Config) { l.cfg.Store(sharedSettings(cfg)) }

// LogStartOffset is the first offset that may be read.
func (l *Log) LogStartOffset() int64 { return l.view.start.Load() }

// LogEndOffset is the offset that the next record will get.
func (l *Log) LogEndOffset() int64 { return l.view.end.Load() }

// Gaps reports whether offsets may be missing because a compaction left records out.
func (l *Log) Gaps() bool { return l.gaps.allowed.Load() }

// Size is the number of bytes of all batches in the log.
func (l *Log) Size() int64 {
	var n int64
	for _, s := range l.view.list() {
		n += s.Size()
	}
	return n
}

// StartEpoch records that this replica leads from the log's end on, in epoch. The first append
// makes that durable. It fails with ErrFencedLeaderEpoch if the log holds records of a newer epoch.
func (l *Log) StartEpoch(epoch int32) error {
	defer l.logEnd.lockWriter()()
	if err := l.logEnd.checkAndFlush(); err != nil {
		return err
	}
	if latest := l.LatestEpoch(); epoch < latest {
		return l.dir.reject(metadata.ErrFencedLeaderEpoch, "lead in epoch %d after %d", epoch, latest)
	}
	l.epochs.store(l.epochs.load().assign(epoch, l.view.end.Load()))
	return nil
}

// ExpireProducers removes the state of idempotent producers that have not written for longer than
// producer.id.expiration.ms. AppendAsLeader does that by itself; the owner of a follower's log or an idle
// log calls ExpireProducers periodically.
func (l *Log) ExpireProducers(now time.Time) {
	defer l.logEnd.lockWriter()()
	cfg, check := l.cfg.Load(), (*producers).sweep
	if cfg.OwnerExpiresProducers {
		check = (*producers).expire
	}
	l.withProducers(func(s *producers) { check(s, now, cfg.ProducerIDExpiration) })
}

// withProducers calls use with the mutex that guards the producer state held. use must not block.
func (l *Log) withProducers(use func(*producers)) {
	l.logEnd.mu.Lock()
	defer l.logEnd.mu.Unlock()
	use(&l.producers)
}

// Close closes the files. It syncs nothing: what was written stays written unless the machine
// loses power. A running compaction is aborted first. Afterwards everything fails with ErrClosed,
// and so does every call that is waiting for a sync.
func (l *Log) Close() error {
	l.compactionLock.end()
	defer l.logEnd.lockWriter()()
	defer l.logEnd.lockSync()()
	if l.closed {
		return nil
	}
	l.closed = true
	if l.dir.checkWritable() == nil {
		l.view.active().FinishTimes()
		_ = l.view.active().FlushIndexes() // if that fails, recovery rebuilds them
	}
	why := fmt.Errorf("%s: %w: %w", l.dir.path, metadata.ErrStorage, ErrClosed)
	l.dir.failed.Store(&why)
	l.logEnd.tail.drop()
	l.view.close()
	return nil
}

// roll begins a new segment. The old one is synced first, so that a crash can only ever tear the
// last segment. The caller holds the writer's lock.
func (l *Log) roll(base int64) error {
	if err := l.checkpointAt(base); err != nil {
		return err
	}
	s, err := segment.Create(l.dir.fs, l.dir.path, base)
	if err != nil {
		return l.dir.fail("roll a segment", err)
	}
	l.dir.entriesChanged.Store(true)
	if l.gaps.allowed.Load() {
		s.SyncHeaderChecksumsFirst()
	}
	list := l.view.list()
	grown := append(list[:len(list):len(list)], s)
	l.view.segments.Store(&grown)
	l.logEnd.moveTo(l.view.end.Load(), s.End(), s)
	return nil
}

// EndOffsetForEpoch returns the end of epoch, or of the largest epoch below it that the log
// knows. It returns UndefinedEpochEnd for epochs above the latest, and for a log that knows none.
func (l *Log) EndOffsetForEpoch(epoch int32) EpochEnd {
	return l.epochs.load().endOffsetFor(epoch, l.LogEndOffset())
}

// LatestEpoch returns the newest epoch in the log; -1 if it knows none.
func (l *Log) LatestEpoch() int32 { return l.epochs.load().latest() }

// Epochs returns the epochs that the log knows, oldest first.
func (l *Log) Epochs() []EpochStart { return slices.Clone(l.epochs.load()) }

// Flush writes the staged batches, and syncs if a sync is pending, so that everything in the log is
// visible. A replica that has changed its role calls Flush before it reports its log end offset.
// Flush also covers batches that recovery has found, which may not have been synced before the crash.
func (l *Log) Flush() error { return l.logEnd.flush() }

// Sync makes everything appended so far durable. Appends go on meanwhile. A sync that fails is
// never retried: the data may be lost already, so the log takes no more appends.
func (l *Log) Sync() error { return l.logEnd.sync() }
