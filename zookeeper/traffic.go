package zookeeper

import (
	"sync"
	"time"
)

// traffic counts a server's requests and their latency, for the four-letter commands.
type traffic struct {
	mu sync.Mutex // no other lock is taken while it is held
	counts
}

type counts struct {
	received, done, outstanding int64
	shortest, longest, total    time.Duration
}

// begin counts requests whose processing starts.
func (t *traffic) begin(requests int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.received += int64(requests)
	t.outstanding += int64(requests)
}

// end counts a response, and the time since its request arrived.
func (t *traffic) end(took time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.done++; t.done == 1 || took < t.shortest {
		t.shortest = took
	}
	t.longest, t.total = max(t.longest, took), t.total+took
	t.outstanding--
}

// dropUnanswered removes the requests that will never get a response from the outstanding count.
func (t *traffic) dropUnanswered(requests []*request) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, q := range requests {
		if !q.responded {
			t.outstanding--
		}
	}
}

func (t *traffic) read() counts {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.counts
}

// mean returns the mean latency in ms.
func (c counts) mean() float64 { return 1000 * c.total.Seconds() / float64(max(c.done, 1)) }
