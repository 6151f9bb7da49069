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

func (es *entries[E]) load() []E {
	list := es.list.Load()
	n := es.n.Load()
	if list == nil {
		return nil
	}
	return (*list)[:min(n, int64(len(*list)))]
}

func (es *entries[E]) add(e E) {
	n := es.n.Load()
	list := es.list.Load()
	if list == nil || n == int64(len(*list)) {
		bigger := make([]E, max(16, 2*n))
		if list != nil {
			copy(bigger, *list)
		}
		list = &bigger
		es.list.Store(list)
	}
	(*list)[n], es.last = e, e
	es.n.Store(n + 1)
}

// keepFirst drops all but the first n entries. Readers that hold the old list may continue to use it,
// because it is never written again. A flush must follow, to remove the entries from the file too.
func (es *entries[E]) keepFirst(n int) {
	kept := slices.Clone(es.load()[:n])
	es.n.Store(int64(n))
	es.publish(kept)
	if es.flushed > int64(n) {
		es.flushed, es.stale = int64(n), true
	}
}

// publish replaces the list with one in which every element is in use.
func (es *entries[E]) publish(list []E) {
	es.list.Store(&list)
	if len(list) > 0 {
		es.last = list[len(list)-1]
	}
}

// flush brings the file up to date with the list.
func (es *entries[E]) flush() (err error) {
	list := es.load()
	if es.flushed == int64(len(list)) && !es.stale {
		return nil
	}
	if es.file == nil {
		if es.file, err = es.location.disk.Create(es.location.name(es.suffix)); err != nil {
			return err
		}
		es.flushed, es.stale = 0, false
	}
	if es.stale {
		if err := es.file.Truncate(es.flushed * es.size); err != nil {
			return err
		}
		es.stale = false
	}
	if _, err := es.file.WriteAt(es.encodeAll(list[es.flushed:]), es.flushed*es.size); err != nil {
		return err
	}
	es.flushed = int64(len(list))
	return nil
}

// sync brings the file up to date and makes it durable.
func (es *entries[E]) sync() error {
	es.stale = es.stale || es.file == nil
	if err := es.flush(); err != nil {
		return err
	}
	return es.file.Sync()
}

// open opens the file and returns its length in bytes: 0 if there is none.
func (es *entries[E]) open() (length int64, err error) {
	f, err := es.location.disk.Open(es.location.name(es.suffix))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	es.file = f
	return f.Size()
}

// read loads the first known.Entries entries of the file. ok is false if they are missing, do not match
// known.CRC, or are out of order.
func (es *entries[E]) read(known IndexChecksum) (ok bool, err error) {
	if known.Entries == 0 {
		return true, nil
	}
	size := int64(known.Entries) * es.size
	length, err := es.open()
	if err != nil || length < size {
		return false, err
	}
	b := make([]byte, size)
	if n, err := es.file.ReadAt(b, 0); n < len(b) {
		return false, err
	}
	if crc32.Checksum(b, castagnoli) != known.CRC {
		return false, nil
	}
	list, before := make([]E, 0, known.Entries), es.before
	for ; len(b) > 0; b = b[es.size:] {
		e := es.decode(b)
		if !es.canFollow(before, e) {
			return false, nil
		}
		list, before = append(list, e), e
	}
	es.loaded(list, length)
	return true, nil
}

// loaded sets the index to list, the entries at the beginning of a file of that length.
func (es *entries[E]) loaded(list []E, length int64) {
	es.publish(list)
	es.n.Store(int64(len(list)))
	es.flushed = int64(len(list))
	es.stale = length > es.flushed*es.size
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
func (es *entries[E]) sum() IndexChecksum {
	list := es.load()
	return IndexChecksum{int32(len(list)), crc32.Checksum(es.encodeAll(list), castagnoli)}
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
