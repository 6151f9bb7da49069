package vfs

import (
	"maps"
	"math/rand/v2"
	"slices"
)

// PowerLoss discards unsynced data, except for a random part that the seed determines.
// Every open file is unusable afterwards.
func (m *Mem) PowerLoss() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.generation.Add(1) // from here on, no open file changes anything
	old := m.root
	a := powerLossRebuilder{m, map[*inode]*inode{}}
	m.root = a.dir(old)
	a.discard(old)
}

// Wipe discards everything, like a new disk.
func (m *Mem) Wipe() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.generation.Add(1)
	powerLossRebuilder{mem: m}.discard(m.root)
	m.root = newDir()
}

// A powerLossRebuilder builds the directory tree that remains after a power loss. It gives each surviving file
// a new inode, so that files that were open before cannot reach it.
type powerLossRebuilder struct {
	mem   *Mem
	files map[*inode]*inode
}

func (r powerLossRebuilder) dir(old *dir) *dir {
	survive := 0
	if r.mem.rng != nil {
		survive = r.mem.rng.IntN(len(old.pending) + 1)
	}
	for _, c := range old.pending[:survive] {
		r.mem.apply(old.synced, c)
	}
	d := newDir()
	for _, name := range slices.Sorted(maps.Keys(old.synced)) { // in a fixed order, so that the seed decides the outcome
		var e entry
		switch was := old.synced[name].(type) {
		case *dir:
			e = r.dir(was)
		case *inode:
			e = r.file(was)
		}
		r.mem.apply(d.now, change{name: name, entry: e})
		r.mem.apply(d.synced, change{name: name, entry: e})
	}
	return d
}

func (r powerLossRebuilder) file(old *inode) *inode {
	if n, ok := r.files[old]; ok {
		return n // the file had two names
	}
	old.mu.Lock()
	defer old.mu.Unlock()
	n := &inode{content: old.content, synced: old.synced, syncedChunks: old.syncedChunks}
	old.content, old.synced, old.syncedChunks = content{}, 0, nil
	n.losePower(&r.mem.chunks, r.mem.rng)
	r.files[old] = n
	return n
}

// discard gives back the memory of whatever did not survive.
func (r powerLossRebuilder) discard(d *dir) {
	drop := func(e entry) {
		switch e := e.(type) {
		case *dir:
			r.discard(e)
		case *inode:
			e.mu.Lock()
			defer e.mu.Unlock()
			e.free(&r.mem.chunks)
		}
	}
	for _, e := range d.now {
		drop(e)
	}
	for _, e := range d.synced {
		drop(e)
	}
	for _, c := range d.pending {
		drop(c.entry)
	}
}

// losePower reduces the file's content to what a power loss leaves of it. With rng,
// some of what was not synced may have reached the disk; without it, none has.
func (n *inode) losePower(pool *chunkPool, rng *rand.Rand) {
	changed := n.content.size // nothing beyond it was written since the last sync
	if n.content.size < n.synced {
		if rng != nil && rng.IntN(2) == 0 {
			n.synced = n.content.size // the shortening had reached the disk
		}
		n.content.grow(pool, n.synced)
	}
	for i := range (n.synced + chunkSize - 1) / chunkSize {
		if c, ok := n.syncedChunks[i]; ok {
			n.restore(pool, c, i, changed, rng)
		}
	}
	if n.content.size > n.synced {
		n.tearUnsyncedTail(pool, rng)
	}
	n.sync(pool)
}

// sector is how many bytes a disk writes as a whole or not at all.
const sector = 512

// restore puts the synced bytes of a chunk back, except for the sectors whose
// new content had reached the disk.
func (n *inode) restore(pool *chunkPool, c []byte, i, changed int64, rng *rand.Rand) {
	start := i * chunkSize
	c = c[:min(chunkSize, n.synced-start)]
	for at := 0; at < len(c); at += sector {
		if rng == nil || start+int64(at) >= changed || rng.IntN(2) == 0 {
			n.content.overwrite(pool, c[at:min(at+sector, len(c))], start+int64(at))
		}
	}
}

// tearUnsyncedTail randomly discards, truncates or partly zeroes the bytes beyond the synced length.
func (n *inode) tearUnsyncedTail(pool *chunkPool, rng *rand.Rand) {
	tail := n.content.size - n.synced
	outcome := 0
	if rng != nil {
		outcome = rng.IntN(4)
	}
	switch outcome {
	case 0, 1: // gone
		n.content.truncate(pool, n.synced)
	case 2: // cut anywhere; half of the time the length had reached the disk without the rest
		cut := n.synced + rng.Int64N(tail+1)
		n.content.zero(pool, cut, n.content.size)
		if rng.IntN(2) == 0 {
			n.content.truncate(pool, cut)
		}
	case 3: // the new length survives, but only some of the sectors do
		n.content.makeOwned(pool, n.synced, n.content.size) // all at once, because some of each extent is zeroed
		for at := n.synced; at < n.content.size; at = (at/sector + 1) * sector {
			if rng.IntN(2) == 0 {
				n.content.zero(pool, at, min((at/sector+1)*sector, n.content.size))
			}
		}
	}
}
