package network

import (
	"sync"
	"time"
)

// Virtual time stands still while any goroutine is busy. A client that answers each reset by trying again at once
// would stop it for good, and so never see the end of the fault. So once a link has dropped freeDrops messages
// in one instant, each further one takes dropTakes.
const (
	freeDrops = 100
	dropTakes = time.Millisecond
)

// drops are those of a link that have followed each other without a pause.
type drops struct {
	mu    sync.Mutex
	count int
	until time.Time // when the newest one ends
}

// next returns how long a drop takes that begins now.
func (d *drops) next(now time.Time) (takes time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if now.After(d.until) {
		d.count = 0
	}
	if d.count++; d.count > freeDrops {
		takes = dropTakes
	}
	d.until = now.Add(takes)
	return takes
}
