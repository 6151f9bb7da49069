package consumption

import (
	"slices"
	"sync"
)

// A Binding connects the history of a group to a cluster. history.Group embeds one, which only this package can reach. The
// zero value has no cluster.
type Binding struct {
	mu        sync.Mutex
	view      func(topics []string, reported []Position) View
	reporters []Reporter
}

// A History is a *history.Group.
type History interface{ bound() *Binding }

func (b *Binding) bound() *Binding { return b }

// Bind sets the function that returns the cluster's view of the group. The view must include all partitions of the
// topics, and those of the positions.
func Bind(h History, view func(topics []string, reported []Position) View) {
	b := h.bound()
	b.mu.Lock()
	defer b.mu.Unlock()
	b.view = view
}

// ViewOf returns the cluster's view of the group. ok is false if the history has no cluster.
func ViewOf(h History, topics []string, reported []Position) (v View, ok bool) {
	b := h.bound()
	b.mu.Lock()
	view := b.view
	b.mu.Unlock()
	if view == nil {
		return View{}, false
	}
	return view(topics, reported), true
}

// A Reporter is a client that reports its deliveries itself, and whose assignments and commits the cluster reports.
type Reporter struct {
	Name     string
	Member   any           // its *history.Member
	MemberID func() string // returns its current member id, and does not block
}

// AddReporter adds a client to those for which the cluster reports.
func AddReporter(h History, r Reporter) {
	b := h.bound()
	b.mu.Lock()
	defer b.mu.Unlock()
	b.reporters = append(b.reporters, r)
}

// Reporters returns the clients that were added.
func Reporters(h History) []Reporter {
	b := h.bound()
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clip(b.reporters)
}
