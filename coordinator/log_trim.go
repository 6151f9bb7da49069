package coordinator

// Raft takes snapshots and trims its log by the number of entries. This file adds limits in bytes.
//
// Raft must retain minTrailing entries before the end of a snapshot, however large they are. So after large entries,
// the active node commits empty ones until the total size of the newest minTrailing entries is small enough. Each
// node then takes a snapshot independently, once that frees enough bytes.

import (
	"context"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

const (
	// defaultSnapshotEvery is the default of Config.SnapshotEvery.
	defaultSnapshotEvery = 8192
	// snapshotBytes is how many bytes of entries a snapshot must free to be taken early. If the last snapshot was
	// larger, its size counts instead, so that a large state is not written again and again.
	snapshotBytes = 4 << 20
	// trailingBytes is how many bytes of entries the log retains after a snapshot is taken, for followers that lag.
	trailingBytes = 4 << 20
	// minTrailing is the minimum number of entries that the log retains after a snapshot is taken. With fewer, a
	// snapshot could end among the entries that a former leader could not commit, and Raft would send the snapshot to
	// that node forever.
	minTrailing = 2 * maxCommands
	// graceSnapshots is the number of further snapshots during which a leader retains entries that a connected
	// follower lacks.
	graceSnapshots = 4
)

// A logWindow tracks the sizes of the newest Raft entries, which the log should retain when a snapshot is taken.
type logWindow struct {
	maxEntries int
	sizes      []int // of the entries in the window, oldest first
	bytes      int   // their sum, at most trailingBytes
	pinned     []int // sizes of the entries before the window that are still among the newest minTrailing
	freeable   int   // bytes of older entries, since the last snapshot
}

// add records the next entry.
func (w *logWindow) add(size int) {
	w.sizes, w.bytes = append(w.sizes, size), w.bytes+size
	for len(w.sizes) > w.maxEntries || w.bytes > trailingBytes {
		w.pinned, w.bytes, w.sizes = append(w.pinned, w.sizes[0]), w.bytes-w.sizes[0], w.sizes[1:]
	}
	for len(w.pinned) > 0 && len(w.pinned)+len(w.sizes) > minTrailing {
		w.freeable, w.pinned = w.freeable+w.pinned[0], w.pinned[1:]
	}
}

// paddingEntries returns how many empty entries must follow before a snapshot can free everything before the window.
func (w *logWindow) paddingEntries() int {
	if len(w.pinned) == 0 {
		return 0
	}
	return minTrailing - len(w.sizes)
}

// trailingEntries returns how many entries a snapshot leaves in the log.
func (w *logWindow) trailingEntries() int { return max(len(w.sizes), minTrailing) }

// A logTrimmer requests snapshots and padding entries based on a node's logWindow. The fsm's goroutine owns the
// window.
type logTrimmer struct {
	n            *Node
	window       logWindow
	snapshotSize atomic.Int64 // of the newest snapshot
	padding      atomic.Int64 // window.padding() as of the newest entry, for other goroutines
	snapshotDue  chan struct{}
	paddingDue   chan struct{}
}

func newLogTrimmer(n *Node) *logTrimmer {
	return &logTrimmer{
		n: n, window: logWindow{maxEntries: int(n.maxTrailing())},
		snapshotDue: make(chan struct{}, 1), paddingDue: make(chan struct{}, 1),
	}
}

// maxTrailing returns how many entries the log retains after a snapshot if the entries are small.
func (n *Node) maxTrailing() uint64 { return max(n.cfg.SnapshotEvery, minTrailing) }

// recordApplied records an entry that the fsm has applied.
func (t *logTrimmer) recordApplied(size int) {
	t.window.add(size)
	padding := t.window.paddingEntries()
	t.padding.Store(int64(padding))
	if padding > 0 {
		notify(t.paddingDue)
	}
	if int64(t.window.freeable) >= max(snapshotBytes, t.snapshotSize.Load()) {
		t.window.freeable = 0
		notify(t.snapshotDue)
	}
}

// snapshotBegins tells Raft how many entries to retain although the snapshot that the fsm is taking covers them.
func (t *logTrimmer) snapshotBegins() {
	t.window.freeable = 0
	t.n.reconfigure(func(c *raft.ReloadableConfig) { c.TrailingLogs = uint64(t.window.trailingEntries()) })
}

// recordRestore records that a snapshot has replaced the fsm's state, and with it all entries so far.
func (t *logTrimmer) recordRestore(size int) {
	t.window = logWindow{maxEntries: t.window.maxEntries}
	t.padding.Store(0)
	t.snapshotSize.Store(int64(size))
}

// takeSnapshots asks Raft for each snapshot that is due, until the node ends.
func (t *logTrimmer) takeSnapshots() {
	for {
		select {
		case <-t.snapshotDue:
			t.n.raft.Load().Snapshot() // Raft logs a failure, and a disk that fails ends the node.
		case <-t.n.ctx.Done():
			return
		}
	}
}

// pad commits the empty entries that are due, until the active node's term ends.
func (t *logTrimmer) pad(term context.Context) {
	for {
		select {
		case <-t.paddingDue:
			_ = t.n.proposeAll(term, make([][]byte, t.padding.Load())) // If it fails, the next active node continues.
		case <-term.Done():
			return
		}
	}
}

// A retainingLog wraps the log store that Raft uses. When Raft trims a leader's log, it retains the entries that a
// connected follower still lacks. Otherwise a burst of large entries would force a healthy follower to load a
// snapshot, which closes the connections of its ZooKeeper clients.
type retainingLog struct {
	raft.LogStore
	n            *Node
	trimRequests []uint64 // end indexes of Raft's recent trim requests, oldest first; used only by Raft's snapshot goroutine
}

// DeleteRange implements [raft.LogStore]. A leader only ever deletes the start of its log.
func (l *retainingLog) DeleteRange(lo, hi uint64) error {
	if r := l.n.raft.Load(); r == nil || r.State() != raft.Leader {
		return l.LogStore.DeleteRange(lo, hi)
	}
	l.trimRequests = append(l.trimRequests, hi)
	for _, has := range l.n.followers() {
		hi = min(hi, max(has, 1)-1) // Raft reads the follower's last entry for its term.
	}
	if len(l.trimRequests) > graceSnapshots {
		hi, l.trimRequests = max(hi, l.trimRequests[0]), l.trimRequests[1:]
	}
	if hi < lo {
		return nil
	}
	return l.LogStore.DeleteRange(lo, hi)
}

// notify signals a channel with a buffer of one, without blocking.
func notify(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
