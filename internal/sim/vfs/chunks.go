package vfs

import (
	"bytes"
	"sync"

	"github.com/brokersim/brokersim/internal/base/slab"
)

// chunkSize is the unit in which a memory file allocates its own (unshared) memory. Small files use smallSizes.
const chunkSize = 64 << 10

// smallSizes are the buffer capacities for a small file. Its buffer grows through these sizes before it becomes a whole
// chunk, so that a checkpoint of a few bytes does not cost 64 KiB. An extent that follows an owned extent starts as a
// chunk.
var smallSizes = [...]int{64, 256, 4 << 10, 16 << 10}

// A chunkPool keeps the chunks of removed files for the next ones, because
// touching memory for the first time costs several times as much as writing to it.
type chunkPool struct {
	mu   sync.Mutex
	free [][]byte
}

// get returns a chunk whose content is undefined.
func (p *chunkPool) get() []byte {
	if c := p.take(); c != nil {
		return c
	}
	return slab.Uncleared(chunkSize)
}

// chunkWithPrefix returns a chunk that begins with b; the rest is undefined.
func (p *chunkPool) chunkWithPrefix(b []byte) []byte {
	c := p.get()
	copy(c, b)
	return c
}

// zeros is what gaps in files are filled with.
var zeros [chunkSize]byte

// copyWithCapacity returns a copy of b, which is no longer than a chunk. Its capacity is
// the smallest of smallSizes that has room for that many bytes, or else a chunk's.
func (p *chunkPool) copyWithCapacity(b []byte, room int) []byte {
	for _, s := range smallSizes {
		if room <= s {
			c := make([]byte, len(b), s)
			copy(c, b)
			return c
		}
	}
	return p.chunkWithPrefix(b)[:len(b)]
}

// tightCopy returns a copy of b, which is no longer than a chunk, with hardly any spare capacity.
func (p *chunkPool) tightCopy(b []byte) []byte {
	if len(b) == chunkSize {
		return p.chunkWithPrefix(b)
	}
	return bytes.Clone(b)
}

// take returns a chunk of a removed file, or nil if there is none.
func (p *chunkPool) take() []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := len(p.free)
	if n == 0 {
		return nil
	}
	c := p.free[n-1]
	p.free[n-1] = nil
	p.free = p.free[:n-1]
	return c
}

// put returns unused memory to the pool. Anything but a whole chunk is
// left to the garbage collector.
func (p *chunkPool) put(c []byte) {
	if cap(c) != chunkSize {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.free = append(p.free, c[:chunkSize])
}
