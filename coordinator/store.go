package coordinator

import (
	"encoding/binary"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// raftStorage is everything that Raft persists: its log, its term and vote, and its snapshots. Every write is durable
// before the call returns. store implements it on any vfs.FS, and boltStore in a database file on the real machine.
type raftStorage interface {
	raft.LogStore
	raft.StableStore
	Snapshots() raft.SnapshotStore
	Close() error
}

// store keeps Raft's log, term and vote in one journal, and a copy in memory that serves all reads.
// Raft bounds the log by its snapshots, so the copy is small.
//
// A disk failure stops the node: failed is called once, and every later write to the store fails. Raft itself would
// panic if it could not save its term, which would end the user's process. So the goroutine that tries to save the
// term exits instead (runtime.Goexit), as it would if the node crashed.
//
// Writes are serialized; readers never wait for the disk.
type store struct {
	writing chan struct{} // one slot: held while the journal is written
	journal *journal
	snaps   *snapshots
	failed  func(error)
	broken  error // guarded by writing: the first disk failure
	garbage int   // guarded by writing: bytes of the journal that a rewrite would free

	mu     sync.Mutex
	first  uint64     // index of log[0]
	log    []raft.Log // consecutive entries, without gaps
	stable map[string][]byte
}

// rewriteAt is how many bytes of the journal may be garbage before it is rewritten.
const rewriteAt = 1 << 20

// openStore opens the store on disk. When the disk fails later, failed is called on the goroutine
// that called the failing method.
func openStore(disk vfs.FS, failed func(error)) (*store, error) {
	s := &store{writing: make(chan struct{}, 1), failed: failed, stable: map[string][]byte{}}
	var err error
	if s.snaps, err = openSnapshots(disk, s.installed, failed); err != nil {
		return nil, err
	}
	if s.journal, err = openJournal(disk, s.replay); err != nil {
		return nil, err
	}
	if err := s.reconcile(); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// reconcile makes log and snapshots consistent after a crash between writing the two.
func (s *store) reconcile() error {
	if err := s.snaps.checkCoverage(s.bounds()); err != nil {
		return err
	}
	return s.installed(s.snaps.newest())
}

func (s *store) Snapshots() raft.SnapshotStore { return s.snaps }

func (s *store) Close() error {
	s.writing <- struct{}{}
	defer func() { <-s.writing }()
	if s.broken == nil {
		s.broken = errStoreClosed
	}
	return s.journal.close()
}

var errStoreClosed = errors.New("the store is closed")

// write makes ops durable, then makes them visible to readers.
func (s *store) write(ops []byte) error {
	s.writing <- struct{}{}
	defer func() { <-s.writing }()
	if s.broken != nil {
		return s.broken
	}
	if err := s.journal.append(ops); err != nil {
		return s.markFailed(err)
	}
	if err := s.replay(ops); err != nil {
		return s.markFailed(err)
	}
	if s.garbage < rewriteAt {
		return nil
	}
	s.garbage = 0
	if err := s.journal.rewrite(s.encodeAll); err != nil {
		return s.markFailed(err)
	}
	return nil
}

// markFailed records and reports a disk failure. All later writes fail, because they could not be trusted.
func (s *store) markFailed(err error) error {
	s.broken = fmt.Errorf("the disk of this coordinator node failed: %w", err)
	s.failed(s.broken)
	return s.broken
}

// encodeAll yields the whole state as batches of operations. Each batch is valid only until the next one is yielded.
func (s *store) encodeAll(yield func(ops []byte) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var ops []byte
	for k, v := range s.stable {
		ops = appendSet(ops, k, v)
	}
	for i := range s.log {
		if len(ops) >= journalBatch {
			if !yield(ops) {
				return
			}
			ops = ops[:0]
		}
		ops = appendEntry(ops, &s.log[i])
	}
	if len(ops) > 0 {
		yield(ops)
	}
}

func (s *store) bounds() (first, last uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.log) == 0 {
		return 0, 0
	}
	return s.first, s.first + uint64(len(s.log)) - 1
}

// FirstIndex returns the index of the oldest entry, 0 if there is none.
func (s *store) FirstIndex() (uint64, error) { first, _ := s.bounds(); return first, nil }

// LastIndex returns the index of the newest entry, 0 if there is none.
func (s *store) LastIndex() (uint64, error) { _, last := s.bounds(); return last, nil }

// GetLog copies an entry to log.
func (s *store) GetLog(index uint64, log *raft.Log) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.log) == 0 || index < s.first || index >= s.first+uint64(len(s.log)) {
		return raft.ErrLogNotFound
	}
	*log = s.log[index-s.first]
	return nil
}

// StoreLog appends one entry.
func (s *store) StoreLog(log *raft.Log) error { return s.StoreLogs([]*raft.Log{log}) }

// StoreLogs appends entries. A gap before them means that a snapshot covers the older entries.
// These are dropped, because they may differ from what was committed. If the node crashes before
// StoreLogs returns, the first of many entries may be there without the others.
func (s *store) StoreLogs(logs []*raft.Log) error {
	if len(logs) == 0 {
		return nil
	}
	var ops []byte
	if _, last := s.bounds(); last != 0 && logs[0].Index != last+1 {
		if logs[0].Index <= last {
			return fmt.Errorf("entry %d already exists; the newest is %d", logs[0].Index, last)
		}
		ops = appendDropPrefix(ops, logs[0].Index)
	}
	for _, l := range logs {
		if len(ops) >= journalBatch {
			if err := s.write(ops); err != nil {
				return err
			}
			ops = ops[:0]
		}
		ops = appendEntry(ops, l)
	}
	return s.write(ops)
}

// DeleteRange deletes the entries from lo to hi, both included: a prefix that a
// snapshot covers, or a suffix that was never committed.
func (s *store) DeleteRange(lo, hi uint64) error {
	first, last := s.bounds()
	switch {
	case last == 0 || hi < first || lo > last:
		return nil
	case lo <= first:
		return s.write(appendDropPrefix(nil, hi+1))
	case hi >= last:
		return s.write(appendTruncateSuffix(nil, lo))
	}
	return fmt.Errorf("entries %d to %d lie in the middle of %d to %d", lo, hi, first, last)
}

// installed is called for a new snapshot. It drops a log that ends before the snapshot, because such a snapshot came
// from another node and the log may conflict with it.
func (s *store) installed(snapshot uint64) error {
	if _, last := s.bounds(); last == 0 || last >= snapshot {
		return nil
	}
	return s.write(appendDropPrefix(nil, snapshot+1))
}

// Set stores a value. If the disk fails, the calling goroutine ends.
func (s *store) Set(key, val []byte) error {
	if err := s.write(appendSet(nil, string(key), val)); err != nil {
		runtime.Goexit()
	}
	return nil
}

// Get returns a value, or nil if there is none.
func (s *store) Get(key []byte) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stable[string(key)], nil // the slice is never written to
}

// SetUint64 is like Set, for numbers.
func (s *store) SetUint64(key []byte, val uint64) error {
	if old, _ := s.GetUint64(key); old == val {
		return nil
	}
	return s.Set(key, binary.BigEndian.AppendUint64(nil, val))
}

// GetUint64 returns a number, 0 if there is none.
func (s *store) GetUint64(key []byte) (uint64, error) {
	v, _ := s.Get(key)
	if len(v) != 8 {
		return 0, nil
	}
	return binary.BigEndian.Uint64(v), nil
}

// replay applies the operations of one batch to the copy in memory.
func (s *store) replay(ops []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := opReader{b: ops}
	for len(r.b) > 0 && r.err == nil {
		before := len(r.b)
		switch op := r.byte(); op {
		case opEntry:
			r.entry(s)
		case opTruncateSuffix:
			if from := r.uvarint(); r.err == nil && from >= s.first {
				s.log = s.log[:min(from-s.first, uint64(len(s.log)))]
				s.garbage += 64
			}
		case opDropPrefix:
			if below := r.uvarint(); r.err == nil && below > s.first {
				s.dropLocked(below)
			}
		case opSet:
			k, v := r.bytes(), r.bytes()
			s.stable[string(k)] = slices.Clone(v)
			s.garbage += before - len(r.b)
		default:
			return fmt.Errorf("unknown operation %d", op)
		}
	}
	return r.err
}

func (s *store) dropLocked(below uint64) {
	n := int(min(below-s.first, uint64(len(s.log))))
	for i := range n {
		s.garbage += 32 + len(s.log[i].Data)
	}
	s.log = slices.Clone(s.log[n:]) // releases the memory of the dropped entries
	s.first += uint64(n)
}
