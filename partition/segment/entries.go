package segment

import (
	"errors"
	"hash/crc32"
	"io/fs"
	"slices"
	"sync/atomic"

	"github.com/brokersim/brokersim/internal/sim/vfs"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// entries is the in-memory content of an index. One writer appends, and any goroutine may look
// entries up. flush writes them to the file; recovery rebuilds those that were not written before
// a crash.
type entries[E any] struct {
	*format[E]
	location *location
	file     vfs.File // nil until it is needed

	// A reader loads list first and n second. A writer that grows or shortens the list orders its stores so that
	// a reader never combines the old list with an n that covers entries which the writer is changing. See keepFirst.
	list atomic.Pointer[[]E]
	n    atomic.Int64

	last    E     // copy of the newest entry, so that the writer need not read the list; for the writer only
	flushed int64 // number of entries in the file; for the writer only
	stale   bool  // the file has obsolete entries after the flushed ones, or is missing
}

func (x *entries[E]) load() []E {
	list := x.list.Load()
	n := x.n.Load()
	if list == nil {
		return nil
	}
	return (*list)[:min(n, int64(len(*list)))]
}

func (x *entries[E]) add(e E) {
	n := x.n.Load()
	list := x.list.Load()
	if list == nil || n == int64(len(*list)) {
		bigger := make([]E, max(16, 2*n))
		if list != nil {
			copy(bigger, *list)
		}
		list = &bigger
		x.list.Store(list)
	}
	(*list)[n], x.last = e, e
	x.n.Store(n + 1)
}

// keepFirst drops all but the first n entries. Readers that hold the old list may continue to use it,
// because it is never written again. A flush must follow, to remove the entries from the file too.
func (x *entries[E]) keepFirst(n int) {
	kept := slices.Clone(x.load()[:n])
	x.n.Store(int64(n))
	x.publish(kept)
	if x.flushed > int64(n) {
		x.flushed, x.stale = int64(n), true
	}
}

// publish replaces the list with one in which every element is in use.
func (x *entries[E]) publish(list []E) {
	x.list.Store(&list)
	if len(list) > 0 {
		x.last = list[len(list)-1]
	}
}

// flush brings the file up to date with the list.
func (x *entries[E]) flush() (err error) {
	list := x.load()
	if x.flushed == int64(len(list)) && !x.stale {
		return nil
	}
	if x.file == nil {
		if x.file, err = x.location.disk.Create(x.location.name(x.suffix)); err != nil {
			return err
		}
		x.flushed, x.stale = 0, false
	}
	if x.stale {
		if err := x.file.Truncate(x.flushed * x.size); err != nil {
			return err
		}
		x.stale = false
	}
	if _, err := x.file.WriteAt(x.encodeAll(list[x.flushed:]), x.flushed*x.size); err != nil {
		return err
	}
	x.flushed = int64(len(list))
	return nil
}

// sync brings the file up to date and makes it durable.
func (x *entries[E]) sync() error {
	x.stale = x.stale || x.file == nil
	if err := x.flush(); err != nil {
		return err
	}
	return x.file.Sync()
}

// open opens the file and returns its length in bytes: 0 if there is none.
func (x *entries[E]) open() (length int64, err error) {
	f, err := x.location.disk.Open(x.location.name(x.suffix))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	x.file = f
	return f.Size()
}

// read loads the first known.Entries entries of the file. ok is false if they are missing, do not match
// known.CRC, or are out of order.
func (x *entries[E]) read(known IndexChecksum) (ok bool, err error) {
	if known.Entries == 0 {
		return true, nil
	}
	size := int64(known.Entries) * x.size
	length, err := x.open()
	if err != nil || length < size {
		return false, err
	}
	b := make([]byte, size)
	if n, err := x.file.ReadAt(b, 0); n < len(b) {
		return false, err
	}
	if crc32.Checksum(b, castagnoli) != known.CRC {
		return false, nil
	}
	list, before := make([]E, 0, known.Entries), x.before
	for ; len(b) > 0; b = b[x.size:] {
		e := x.decode(b)
		if !x.canFollow(before, e) {
			return false, nil
		}
		list, before = append(list, e), e
	}
	x.loaded(list, length)
	return true, nil
}

// loaded sets the index to list, the entries at the beginning of a file of that length.
func (x *entries[E]) loaded(list []E, length int64) {
	x.publish(list)
	x.n.Store(int64(len(list)))
	x.flushed = int64(len(list))
	x.stale = length > x.flushed*x.size
}

// countUpTo counts the entries whose key is at most place.
func countUpTo[E any](list []E, place int64, compare func(E, int64) int) int {
	i, found := slices.BinarySearchFunc(list, place, compare)
	if found {
		i++
	}
	return i
}

// sum returns the number and the checksum of all entries.
func (x *entries[E]) sum() IndexChecksum {
	list := x.load()
	return IndexChecksum{int32(len(list)), crc32.Checksum(x.encodeAll(list), castagnoli)}
}

// A format says how entries are encoded in a file.
type format[E any] struct {
	suffix    string // suffix of the file name
	size      int64
	encode    func([]byte, E) []byte
	decode    func([]byte) E
	before    E                      // the value that the first entry is compared with
	canFollow func(before, e E) bool // whether e can be the next entry
}

func (f *format[E]) encodeAll(list []E) []byte {
	b := make([]byte, 0, int64(len(list))*f.size)
	for _, e := range list {
		b = f.encode(b, e)
	}
	return b
}
