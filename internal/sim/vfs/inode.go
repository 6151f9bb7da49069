package vfs

import (
	"sync"

	"github.com/brokersim/brokersim/internal/base/slab"
)

// An inode is one file of a Mem, independent of its names. It records which of the file's bytes were synced. It also
// keeps the synced bytes that were later overwritten or truncated, so that a power loss can restore them.
type inode struct {
	mu           sync.RWMutex
	content      content
	synced       int64            // the file's length when it was last synced
	syncedChunks map[int64][]byte // by chunk index, the synced content of chunks that have changed since; allocated lazily

	refs    int // number of names, now and synced, and of open files; guarded by the Mem
	handles int // number of open files; guarded by the Mem
}

// write writes s at off, and may share it.
func (n *inode) write(pool *chunkPool, s slab.Span, off int64) {
	n.saveSyncedChunks(pool, off, off+int64(s.Len()))
	n.content.shareAt(pool, s, off)
}

func (n *inode) truncate(pool *chunkPool, size int64) {
	n.saveSyncedChunks(pool, size, n.content.size)
	n.content.truncate(pool, size)
}

func (n *inode) sync(pool *chunkPool) {
	for _, c := range n.syncedChunks {
		pool.put(c)
	}
	clear(n.syncedChunks)
	n.synced = n.content.size
}

// saveSyncedChunks copies the synced bytes of the chunks that [from, to) touches,
// before they are changed for the first time.
func (n *inode) saveSyncedChunks(pool *chunkPool, from, to int64) {
	to = min(to, n.synced, n.content.size)
	for i := from / chunkSize; i*chunkSize < to && from < to; i++ {
		if _, ok := n.syncedChunks[i]; ok {
			continue
		}
		if n.syncedChunks == nil {
			n.syncedChunks = map[int64][]byte{}
		}
		c := pool.get()
		n.content.readAt(c, i*chunkSize)
		n.syncedChunks[i] = c
	}
}

// free gives the file's memory back.
func (n *inode) free(pool *chunkPool) {
	n.sync(pool)
	n.synced = 0
	n.content.truncate(pool, 0)
}
