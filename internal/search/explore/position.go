package explore

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/brokersim/brokersim/internal/search/traffic"
)

// This file finds the line of the user's code at which a process is. A client usually sends a request in a goroutine of its own,
// so the goroutine that waits for it is recognized by the names of the functions that it has called.

// maxCommitStacks is for how many commits a run notes the stack. Each takes a profile of all goroutines.
const maxCommitStacks = 300

var (
	committing = regexp.MustCompile(`Commit|Ack|\.End|ReadMessage`)
	fetching   = regexp.MustCompile(`Poll|Fetch|ReadMessage|Consume`)

	// waitsIn matches the functions of libraries that wait for a point, by the point's object or verb.
	waitsIn = map[string]*regexp.Regexp{
		"OffsetCommit": committing, "TxnOffsetCommit": committing, "EndTxn": committing, "ShareAcknowledge": committing,
		"Fetch": fetching, "ShareFetch": fetching,
		"Produce": regexp.MustCompile(`Produce|Write|Send|Flush|Publish`),
		calls:     regexp.MustCompile(`http\.\(\*Client\)|grpc|database/sql|net/rpc`),
	}
)

// busyStacks returns the stacks of the process that have code of the user, the likeliest for a point first.
func (p *Process) busyStacks(at Point) []stack {
	if p.Traffic == nil || !p.program.run.explainsStory() {
		return nil
	}
	stacks := slices.DeleteFunc(stacksIn(goroutineProfile())[p.number], func(s stack) bool { return s.userCalls() == 0 })
	slices.SortFunc(stacks, func(a, b stack) int {
		return cmp.Or(b.fit(at)-a.fit(at), b.userCalls()-a.userCalls(), cmp.Compare(fmt.Sprint(a.calls), fmt.Sprint(b.calls)))
	})
	return stacks
}

// stackAt returns where the process is at a fault, or nil.
func (p *Process) stackAt(at Point) []traffic.Frame {
	if stacks := p.busyStacks(at); len(stacks) > 0 {
		return stacks[0].frames()
	}
	return nil
}

// noteCommitStack notes which line waits for a commit. None does if the client commits by itself.
func (p *Process) noteCommitStack(m traffic.Message) {
	r, at := p.program.run, Sends(p.program.name, "OffsetCommit")
	if r.commitStacks.Add(1) > maxCommitStacks {
		return
	}
	var frames []traffic.Frame
	if stacks := p.busyStacks(at); len(stacks) > 0 && stacks[0].fit(at) == waitsForPoint {
		frames = stacks[0].frames()
	}
	r.config.History.SetStack(m, frames)
}

// How well a stack fits a point.
const (
	idle = iota
	working
	waitsForPoint
	atPoint
)

func (s stack) fit(at Point) int {
	pattern := cmp.Or(waitsIn[at.Verb], waitsIn[at.Object])
	library := s.calls[:slices.IndexFunc(s.calls, call.isUsers)]
	switch {
	case s.triggers:
		return atPoint
	case pattern != nil && slices.ContainsFunc(library, func(c call) bool { return pattern.MatchString(c.function) }):
		return waitsForPoint
	case s.state == accepting, len(library) == 0 && s.state != sleeping:
		return idle
	}
	return working
}

func (s stack) userCalls() (n int) {
	for _, c := range s.calls {
		if c.isUsers() {
			n++
		}
	}
	return n
}

func (s stack) frames() (frames []traffic.Frame) {
	for _, c := range s.calls {
		colon := strings.LastIndex(c.place, ":")
		line, _ := strconv.Atoi(c.place[colon+1:])
		frames = append(frames, traffic.Frame{Function: c.function, File: c.place[:colon], Line: line, Users: c.isUsers()})
	}
	return frames
}

// logWait logs the likeliest place at which the process is stuck in the user's code.
func (p *Process) logWait(stacks []stack) {
	stacks = slices.DeleteFunc(slices.Clone(stacks), func(s stack) bool { return s.userCalls() == 0 || s.state == accepting })
	if len(stacks) == 0 {
		return
	}
	s := slices.MaxFunc(stacks, func(a, b stack) int {
		return cmp.Or(a.describe().Rank-b.describe().Rank, a.userCalls()-b.userCalls(), cmp.Compare(a.describe().Text, b.describe().Text))
	})
	p.log(traffic.Waiting, s.state, traffic.Event{Stack: s.frames()})
}
