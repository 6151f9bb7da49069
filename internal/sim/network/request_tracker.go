package network

import (
	"slices"
	"sync"
	"sync/atomic"
)

// A requestTracker is shared by the two directions of a Kafka connection. It lists the requests
// that are waiting for a response, oldest first.
type requestTracker struct {
	reset  func()                   // resets the connection
	inject func([]injectedResponse) // sends an interceptor's responses to the client

	intercepted atomic.Int32 // how many of the requests have an onResponse action or an injected response

	mu        sync.Mutex
	pending   []pendingRequest
	overtaken []pendingRequest // requests with an onResponse action that a later request's response has overtaken
}

// A pendingRequest has no response yet. Clients get their responses in order, so a response usually means that
// older requests will get none. Nodes, however, respond to each other in any order.
type pendingRequest struct {
	id         int32
	onResponse Action
	injected   *injectedResponse // supplied by an interceptor; sent once no older request is pending
}

func (r pendingRequest) isIntercepted() bool { return r.onResponse != nil || r.injected != nil }

// maxPending limits the number of pending requests that are tracked, and separately that of overtaken ones.
const maxPending = 4096

// addRequest tracks a request and sends the injected responses that are due. The request's own injected response
// is due if no older request is pending.
func (t *requestTracker) addRequest(c pendingRequest) {
	t.mu.Lock()
	if len(t.pending) == maxPending {
		t.forgetLocked(1)
	}
	t.pending = append(t.pending, c)
	if c.isIntercepted() {
		t.intercepted.Add(1)
	}
	due := t.dueLocked()
	t.mu.Unlock()
	if len(due) > 0 {
		t.inject(due)
	}
}

// matchResponse removes the request that a response belongs to, and all older ones, from the pending list.
// It returns the Action for the response, and the injected responses to send before and after it.
func (t *requestTracker) matchResponse(id int32) (do Action, before, after []injectedResponse) {
	t.mu.Lock()
	defer t.mu.Unlock()
	at := slices.IndexFunc(t.pending, func(c pendingRequest) bool { return c.id == id && c.injected == nil })
	if at < 0 {
		return t.matchOvertakenLocked(id), nil, nil
	}
	do = t.pending[at].onResponse
	for _, c := range t.pending[:at] {
		if c.injected != nil {
			before = append(before, *c.injected)
		} else if c.onResponse != nil {
			t.overtakeLocked(c)
		}
	}
	t.forgetLocked(at + 1)
	return do, before, t.dueLocked()
}

func (t *requestTracker) overtakeLocked(c pendingRequest) {
	if len(t.overtaken) == maxPending {
		t.overtaken = slices.Delete(t.overtaken, 0, 1)
		t.intercepted.Add(-1)
	}
	t.overtaken = append(t.overtaken, c)
	t.intercepted.Add(1)
}

// matchOvertakenLocked removes an overtaken request and returns the Action for its response.
func (t *requestTracker) matchOvertakenLocked(id int32) Action {
	at := slices.IndexFunc(t.overtaken, func(c pendingRequest) bool { return c.id == id })
	if at < 0 {
		return nil
	}
	do := t.overtaken[at].onResponse
	t.overtaken = slices.Delete(t.overtaken, at, at+1)
	t.intercepted.Add(-1)
	return do
}

func (t *requestTracker) dueLocked() (due []injectedResponse) {
	for len(t.pending) > 0 && t.pending[0].injected != nil {
		due = append(due, *t.pending[0].injected)
		t.forgetLocked(1)
	}
	return due
}

func (t *requestTracker) forgetLocked(n int) {
	for i := range n {
		if t.pending[i].isIntercepted() {
			t.intercepted.Add(-1)
		}
	}
	t.pending = slices.Delete(t.pending, 0, n)
}

// hasIntercepted reports whether any tracked request has an onResponse action or an injected response.
func (t *requestTracker) hasIntercepted() bool { return t.intercepted.Load() > 0 }
