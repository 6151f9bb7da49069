package openfiles

import (
	"container/list"
	"sync"
	"time"
)

// A Cache limits the number of open files. When there are too many, it closes one that has not been used recently,
// preferring one without unsynced writes. The limit is exceeded only by files that are in use.
type Cache struct {
	limit int // of the process

	mu    sync.Mutex // is never held while blocking
	clean list.List  // open files in approximate LRU order, least recently used first
	dirty list.List  // likewise, the files that were found to have unsynced writes
}

// NewCache returns the cache of a process that may open limit files. It keeps up to half of them open. The
// others are for connections.
func NewCache(limit int) *Cache { return &Cache{limit: limit} }

// ProcessCache returns the process-wide cache. All clusters share it, because they share the limit of open files.
var ProcessCache = sync.OnceValue(func() *Cache { return NewCache(Limit()) })

// Limit returns how many files the process may open.
func (c *Cache) Limit() int { return c.limit }

// maxWaitMillis is the total time in milliseconds that Try waits for a free file descriptor.
const maxWaitMillis = 1000

// Try calls open, which opens a file. While that fails for lack of file descriptors, Try closes a cached file and calls
// open again. If all cached files are in use, it waits for up to maxWaitMillis.
func (c *Cache) Try(open func() error) error {
	err := open()
	for waited := 0; isTooManyOpenFiles(err) && waited < maxWaitMillis; {
		if !c.closeOne(0) {
			time.Sleep(time.Millisecond)
			waited++
		}
		err = open()
	}
	return err
}

// shrink closes files until at most half of the process's limit are open, or all remaining ones are in use.
func (c *Cache) shrink() {
	for c.closeOne(c.limit / 2) {
	}
}

// closeOne closes a file that is not in use if more than keep are open, and reports whether it did.
func (c *Cache) closeOne(keep int) bool {
	f := c.pickVictim(keep)
	if f != nil {
		f.evict()
	}
	return f != nil
}

// pickVictim removes the next file to be closed from the lists, and returns it locked.
func (c *Cache) pickVictim(keep int) *File {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.clean.Len()+c.dirty.Len() <= keep {
		return nil
	}
	for range 2 { // a file that was used since the last scan gets a second chance
		for _, files := range []*list.List{&c.clean, &c.dirty} {
			for range files.Len() {
				f := files.Front().Value.(*File)
				switch {
				case files == &c.clean && f.unsynced.Load():
					c.removeLocked(f)
					c.addLocked(f)
				case f.recent.Swap(false) || !f.tryLockForEviction():
					files.MoveToBack(f.element)
				default:
					c.removeLocked(f)
					return f
				}
			}
		}
	}
	return nil
}

// add adds a file that was opened.
func (c *Cache) add(f *File) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.addLocked(f)
}

func (c *Cache) addLocked(f *File) {
	f.lru = &c.clean
	if f.unsynced.Load() {
		f.lru = &c.dirty
	}
	f.element = f.lru.PushBack(f)
}

// remove removes a file that is about to be closed.
func (c *Cache) remove(f *File) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.removeLocked(f)
}

func (c *Cache) removeLocked(f *File) { f.lru.Remove(f.element) }

// synced notes that an open file was synced.
func (c *Cache) synced(f *File) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if f.lru == &c.dirty {
		c.removeLocked(f)
		c.addLocked(f)
	}
}
