package partition

import (
	"fmt"
	"time"

	"github.com/brokersim/brokersim/internal/base/slab"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
)

// AppendInfo is the result of an append.
type AppendInfo struct {
	BaseOffset, LastOffset int64 // LastOffset is below BaseOffset if nothing was appended
	Timestamp              int64 // the log append time, in ms; -1 if the records kept their own timestamps
	Duplicate              bool  // the batch was in the log already, at these offsets
	Records                int   // number of records, according to the batch headers
	Bytes                  int
	LogStartOffset         int64

	pendingWrite uint64 // number of the append whose write the caller must wait for; 0 if written
	pendingSync  uint64 // number of the append whose sync the caller must wait for; 0 if visible
}

// SyncOwed reports whether the batch is written but needs an fsync before it becomes visible. If so, the
// caller must call Log.AwaitSynced before it acknowledges the batch.
func (a AppendInfo) SyncOwed() bool { return a.pendingSync > 0 }

// AppendAsLeader appends one batch from a client. It validates the batch, patches the next
// offsets and leaderEpoch into it, and writes it. If flush.messages requires a sync, that sync is
// still pending when AppendAsLeader returns (SyncOwed). If an idempotent producer sends a duplicate,
// the result has the original's offsets, and a pending sync if the original has one. The log does not
// retain batch.
//
// The errors are always wrapped. They are those listed under "a partition's log" and "an idempotent producer"
// in package metadata, some of them in a record.Error; ErrInvalidTxnState if the batch is transactional and
// its producer has no open transaction, or the reverse; and ErrFencedLeaderEpoch if the log holds records
// of a newer epoch.
func (l *Log) AppendAsLeader(batch []byte, leaderEpoch int32, now time.Time) (AppendInfo, error) {
	info, err := l.Stage(batch, leaderEpoch, now)
	if err != nil {
		return AppendInfo{}, err
	}
	return l.AwaitWritten(info)
}

// AppendAsFollower appends batches that a leader has sent, byte for byte. It skips an incomplete last
// batch. It also stops at the first batch whose epoch is above leaderEpoch, because the sender is then a
// newer leader than this replica knows of. It fails with ErrCorruptMessage, and appends nothing, if a CRC
// is wrong, or if offsets or epochs decrease. Offsets may be missing, because the leader's log may once
// have been compacted, whatever the topic's config is now. If it was not, the leader detects the gap when
// it reads. AppendAsFollower returns when the batches are visible.
func (l *Log) AppendAsFollower(batches []byte, leaderEpoch int32) (AppendInfo, error) {
	return l.AppendSpanAsFollower(slab.Borrow(batches), leaderEpoch)
}

// AppendSpanAsFollower is like AppendAsFollower, but takes a Span. A disk that can share memory keeps the
// bytes of a shared span without copying them.
func (l *Log) AppendSpanAsFollower(batches slab.Span, leaderEpoch int32) (AppendInfo, error) {
	size, err := record.CheckFetched(batches.Bytes(), leaderEpoch)
	if err != nil {
		return AppendInfo{}, fmt.Errorf("%s: reject fetched batches: %w", l.dir.path, err)
	}
	info, err := l.appendFetched(batches.Cut(0, size))
	if err != nil {
		return AppendInfo{}, err
	}
	return info, l.AwaitSynced(info)
}

func (l *Log) appendFetched(span slab.Span) (AppendInfo, error) {
	defer l.logEnd.lockWriter()()
	if err := l.dir.checkWritable(); err != nil {
		return AppendInfo{}, err
	}
	cfg := l.cfg.Load()
	end, whole := l.logEnd.written.next, span.Bytes()
	info := AppendInfo{BaseOffset: end, LastOffset: end - 1, Timestamp: -1, Bytes: len(whole), LogStartOffset: l.view.start.Load()}
	if len(whole) == 0 {
		return info, nil
	}
	next, err := l.alignToBatch(record.Batch(whole))
	if err != nil {
		return AppendInfo{}, err
	}
	epoch, gaps := l.LatestEpoch(), false
	for b := range record.Batches(whole) {
		gaps = gaps || b.BaseOffset() > next
		if b.BaseOffset() < next || b.LeaderEpoch() < epoch {
			return AppendInfo{}, l.dir.reject(metadata.ErrCorruptMessage, "offset %d of epoch %d fetched after offset %d of epoch %d",
				b.BaseOffset(), b.LeaderEpoch(), next-1, epoch)
		}
		next, epoch = b.NextOffset(), b.LeaderEpoch()
		info.Records += int(b.Count())
	}
	if gaps {
		if err := l.gaps.allow(l.view.active()); err != nil {
			return AppendInfo{}, l.dir.fail("write "+gapFile, err)
		}
	}
	info.BaseOffset, info.LastOffset = record.Batch(whole).BaseOffset(), next-1
	if err := l.append(span, cfg, time.Time{}); err != nil {
		return AppendInfo{}, err
	}
	info.pendingSync = l.logEnd.pendingSync()
	return info, nil
}

// append writes whole batches that follow the log's end. It first makes their epochs durable, as
// Kafka does. The caller holds the writer's lock.
func (l *Log) append(batches slab.Span, cfg *settings, now time.Time) error {
	epochs := l.epochs.load()
	for b := range record.Batches(batches.Bytes()) {
		epochs = epochs.assign(b.LeaderEpoch(), b.BaseOffset())
	}
	if err := l.epochs.set(epochs); err != nil {
		return err
	}
	if err := l.dir.syncIfNew(); err != nil {
		return err
	}
	for batches.Len() > 0 {
		n := l.bytesThatFit(batches.Bytes(), cfg, now)
		if n == 0 {
			if err := l.roll(record.Batch(batches.Bytes()).BaseOffset()); err != nil {
				return err
			}
			continue
		}
		if err := l.write(batches.Cut(0, n), cfg, now); err != nil {
			return err
		}
		batches = batches.Cut(n, batches.Len())
	}
	return nil
}

// bytesThatFit returns how many bytes at the front of batches fit into the active segment.
func (l *Log) bytesThatFit(batches []byte, cfg *settings, now time.Time) int {
	active, n := l.logEnd.written.active, 0
	for b := range record.Batches(batches) {
		if !active.Fits(b, l.logEnd.written.fileEnd.Position(), int64(n), &cfg.limits, now) {
			break
		}
		n += len(b)
	}
	return n
}

// write puts batches into the active segment with one write. It bypasses the tail, since a follower
// has no readers. The batches become visible unless a sync is pending.
func (l *Log) write(batches slab.Span, cfg *settings, now time.Time) error {
	t, active := &l.logEnd, l.logEnd.written.active
	w, at, follows := t.written, t.written.fileEnd.Position(), true
	position := at
	t.mu.Lock()
	for b := range record.Batches(batches.Bytes()) {
		follows = follows && active.Follows(b)
		active.Note(b, position, cfg.IndexIntervalBytes)
		l.recordLocked(incomingBatch{Batch: b}, active)
		position += int64(len(b))
		w.next = b.NextOffset()
	}
	t.mu.Unlock()
	w.fileEnd = active.HeaderChecksumAt(position)
	if !follows {
		if err := l.logEnd.writeHeaderChecksum(active, position, l.gaps.allowed.Load()); err != nil {
			return err
		}
	}
	if _, err := vfs.WriteSpanAt(active.File, batches, at); err != nil {
		return l.dir.fail("append", err)
	}
	active.Observe(now, position)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.tail.drop()
	w.number++
	t.staged = w
	l.logEnd.markWrittenLocked(w)
	return nil
}
