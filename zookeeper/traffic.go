package zookeeper

import (
	"sync"
	"time"
)

// traffic counts a door's requests, for the four-letter words.
type traffic struct {
	mu sync.Mutex // a leaf
	counts
}

type counts struct {
	received, done           int64
	shortest, longest, total time.Duration
}

// begin notes a request. The function that it returns notes its end.
func (t *traffic) begin() (end func()) {
	began := time.Now()
	t.mu.Lock()
	defer t.mu.Unlock()
	t.received++
	return func() {
		took := time.Since(began)
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.done++; t.done == 1 || took < t.shortest {
			t.shortest = took
		}
		t.longest, t.total = max(t.longest, took), t.total+took
	}
}

func (t *traffic) read() counts {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.counts
}

// mean returns the mean latency in ms.
func (c counts) mean() float64 { return 1000 * c.total.Seconds() / float64(max(c.done, 1)) }
