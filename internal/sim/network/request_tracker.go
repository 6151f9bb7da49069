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

func (c pendingRequest) isIntercepted() bool { return c.onResponse != nil || c.injected != nil }

// maxPending limits the number of pending requests that are tracked, and separately that of overtaken ones.
const maxPending = 4096

// addRequest tracks a request and sends the injected responses that are due. The request's own injected response
// is due if no older request is pending.
func (x *requestTracker) addRequest(c pendingRequest) {
	x.mu.Lock()
	if len(x.pending) == maxPending {
		x.forgetLocked(1)
	}
	x.pending = append(x.pending, c)
	if c.isIntercepted() {
		x.intercepted.Add(1)
	}
	due := x.dueLocked()
	x.mu.Unlock()
	if len(due) > 0 {
		x.inject(due)
	}
}

// matchResponse removes the request that a response belongs to, and all older ones, from the pending list.
// It returns the Action for the response, and the injected responses to send before and after it.
func (x *requestTracker) matchResponse(id int32) (do Action, before, after []injectedResponse) {
	x.mu.Lock()
	defer x.mu.Unlock()
	at := slices.IndexFunc(x.pending, func(c pendingRequest) bool { return c.id == id && c.injected == nil })
	if at < 0 {
		return x.matchOvertakenLocked(id), nil, nil
	}
	do = x.pending[at].onResponse
	for _, c := range x.pending[:at] {
		if c.injected != nil {
			before = append(before, *c.injected)
		} else if c.onResponse != nil {
			x.overtakeLocked(c)
		}
	}
	x.forgetLocked(at + 1)
	return do, before, x.dueLocked()
}

func (x *requestTracker) overtakeLocked(c pendingRequest) {
	if len(x.overtaken) == maxPending {
		x.overtaken = slices.Delete(x.overtaken, 0, 1)
		x.intercepted.Add(-1)
	}
	x.overtaken = append(x.overtaken, c)
	x.intercepted.Add(1)
}

// matchOvertakenLocked removes an overtaken request and returns the Action for its response.
func (x *requestTracker) matchOvertakenLocked(id int32) Action {
	at := slices.IndexFunc(x.overtaken, func(c pendingRequest) bool { return c.id == id })
	if at < 0 {
		return nil
	}
	do := x.overtaken[at].onResponse
	x.overtaken = slices.Delete(x.overtaken, at, at+1)
	x.intercepted.Add(-1)
	return do
}

func (x *requestTracker) dueLocked() (due []injectedResponse) {
	for len(x.pending) > 0 && x.pending[0].injected != nil {
		due = append(due, *x.pending[0].injected)
		x.forgetLocked(1)
	}
	return due
}

func (x *requestTracker) forgetLocked(n int) {
	for i := range n {
		if x.pending[i].isIntercepted() {
			x.intercepted.Add(-1)
		}
	}
	x.pending = slices.Delete(x.pending, 0, n)
}

// hasIntercepted reports whether any tracked request has an onResponse action or an injected response.
func (x *requestTracker) hasIntercepted() bool { return x.intercepted.Load() > 0 }
