package vfs

import (
	"io"
	"path"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/brokersim/brokersim/internal/base/gate"
)

// Op is a set of operations on a disk.
type Op uint16

// The operations. OpSync syncs a file, and OpSyncDir a directory's names.
const (
	OpOpen Op = 1 << iota
	OpCreate
	OpRead
	OpWrite
	OpSync
	OpTruncate
	OpRemove
	OpRename
	OpMkdir
	OpList
	OpSyncDir

	AnyOp Op = 1<<iota - 1
)

// OpsNeedingSpace are the operations that fail on a full disk.
const OpsNeedingSpace = OpCreate | OpWrite | OpMkdir

// Faults is the set of faults that are currently injected into a disk. The zero value is a healthy
// disk. Each fault lasts until its heal function is called, and several faults
// add up. Faults is safe for concurrent use and must not be copied.
type Faults struct {
	mu   sync.Mutex
	list atomic.Pointer[[]*fault] // replaced as a whole; nil while the disk is healthy
}

// A Fault says what goes wrong with some operations.
type Fault struct {
	Ops   Op
	Name  string // pattern of the file's name, as for Fail
	Err   error
	Keep  int // how many bytes of a failing write are still written
	After int // how many matching operations succeed before the fault triggers
	Times int // how often the fault triggers at most; 0: until it is healed
}

// A fault is a Fault in force.
type fault struct {
	Fault
	delay    time.Duration // before the operation has its effect
	held     chan struct{} // closed when an operation is held; nil: the fault holds none
	once     sync.Once     // to close held
	matched  atomic.Int64  // operations that matched so far
	healed   chan struct{} // closed when the fault is healed
	healOnce sync.Once     // to close healed
}

// SlowBy makes every write take longer by write, and every sync by sync. An
// operation that is under way when the fault is healed continues at once. One
// that is under way when the incarnation ends is aborted.
func (f *Faults) SlowBy(write, sync time.Duration) (heal func()) {
	return f.add(&fault{Fault: Fault{Ops: OpWrite}, delay: write}, &fault{Fault: Fault{Ops: OpSync | OpSyncDir}, delay: sync})
}

// Inject activates a fault until it is healed, or has triggered Fault.Times times.
func (f *Faults) Inject(what Fault) (heal func()) { return f.add(&fault{Fault: what}) }

// Hold makes operations wait, before they have any effect, until release is called or
// their incarnation ends. held is closed when the first of them waits.
func (f *Faults) Hold(ops Op, name string) (held <-chan struct{}, release func()) {
	x := &fault{Fault: Fault{Ops: ops, Name: name}, held: make(chan struct{})}
	return x.held, f.add(x)
}

// Fail makes operations fail with err. name is a pattern of path.Match for the last element of the
// file's name or for the whole name; "" matches every file. A rename is matched by the old name.
func (f *Faults) Fail(ops Op, name string, err error) (heal func()) {
	return f.Inject(Fault{Ops: ops, Name: name, Err: err})
}

// Full makes everything that needs room fail, like a full disk.
func (f *Faults) Full() (heal func()) {
	return f.Inject(Fault{Ops: OpsNeedingSpace, Err: syscall.ENOSPC})
}

// ShortWrite makes writes fail after at most keep bytes have arrived.
func (f *Faults) ShortWrite(name string, keep int) (heal func()) {
	return f.Inject(Fault{Ops: OpWrite, Name: name, Keep: keep, Err: io.ErrShortWrite})
}

// HealAll heals every fault.
func (f *Faults) HealAll() {
	var all []*fault
	f.change(func(list []*fault) []*fault { all = list; return nil })
	for _, x := range all {
		x.heal()
	}
}

func (f *Faults) add(more ...*fault) (heal func()) {
	for _, x := range more {
		x.healed = make(chan struct{})
	}
	f.change(func(list []*fault) []*fault { return append(list, more...) })
	return sync.OnceFunc(func() {
		f.change(func(list []*fault) []*fault {
			return slices.DeleteFunc(list, func(x *fault) bool { return slices.Contains(more, x) })
		})
		for _, x := range more {
			x.heal()
		}
	})
}

func (f *fault) heal() { f.healOnce.Do(func() { close(f.healed) }) }

func (f *Faults) change(edit func([]*fault) []*fault) {
	f.mu.Lock()
	defer f.mu.Unlock()
	var list []*fault
	if now := f.list.Load(); now != nil {
		list = slices.Clone(*now)
	}
	if list = edit(list); len(list) == 0 {
		f.list.Store(nil)
		return
	}
	f.list.Store(&list)
}

// applyFaults waits out the delays that apply to op on name, and passes g again if it had to wait. It
// returns the error that op has to fail with, and how many bytes of a failing write are still written.
func (f *Faults) applyFaults(g *gate.Gate, op Op, name string) (keep int, err error) {
	list := f.list.Load()
	if list == nil {
		return 0, nil
	}
	slow := false
	for _, x := range *list {
		if x.Ops&op == 0 || !x.matches(name) || !x.shouldTrigger() {
			continue
		}
		if x.delay > 0 || x.held != nil {
			slow = true
			x.wait(g)
		}
		if err == nil && x.Err != nil {
			keep, err = x.Keep, x.Err
		}
	}
	if slow {
		if shut := g.Pass(); shut != nil {
			return 0, shut
		}
	}
	return keep, err
}

// shouldTrigger counts a matching operation and reports whether the fault applies to it.
func (f *fault) shouldTrigger() bool {
	n := int(f.matched.Add(1)) - f.After
	return n > 0 && (f.Times == 0 || n <= f.Times)
}

// wait waits for the delay, or until a held operation is released, but no
// longer than the fault and the incarnation last. The caller holds no lock.
func (f *fault) wait(g *gate.Gate) {
	var timeout <-chan time.Time
	if f.held != nil {
		f.once.Do(func() { close(f.held) })
	} else {
		timer := time.NewTimer(f.delay)
		defer timer.Stop()
		timeout = timer.C
	}
	select {
	case <-timeout:
	case <-f.healed:
	case <-g.Done():
	}
}

func (f *fault) matches(name string) bool {
	if f.Name == "" {
		return true
	}
	if ok, _ := path.Match(f.Name, path.Base(name)); ok {
		return true
	}
	ok, _ := path.Match(f.Name, name)
	return ok
}
