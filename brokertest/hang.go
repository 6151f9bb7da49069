package brokertest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/event"
)

// A hang is what is known of a test that does not end.
type hang struct {
	test     int    // its goroutine
	looks    []look // at least one
	journals []*journal
}

const (
	franzGo   = "github.com/twmb/franz-go/"
	franzPoll = franzGo + "pkg/kgo.(*Client).Poll"

	nobodyDialled = "no client has dialled through Cluster.Dial. In virtual time there is no other way to the cluster: " +
		"give each client that function, as in kgo.Dialer(c.Dial)"
)

// causes returns the likely causes with their remedies, the likeliest first.
func (h hang) causes() (causes []string) {
	test := h.looks[0][h.test]
	bubble := h.bubbleOf(test)
	causes = append(h.blockers(bubble), h.spinners(bubble)...)
	causes = causes[:min(len(causes), 3)]
	if bubble != 0 && slices.ContainsFunc(h.journals, (*journal).undialled) {
		causes = append(causes, nobodyDialled)
	}
	for _, j := range h.journals {
		if e, ok := j.underMinISR(); ok {
			causes = append(causes, event.Narrate(e)+". Producers retry until a replica is back in sync: "+
				"start or heal its broker, lower min.insync.replicas, or give the producer a delivery timeout")
		}
	}
	switch {
	case len(causes) > 0:
		return causes
	case test.calls(franzPoll):
		return []string{"the test polls for records that do not come. franz.Read gives up, and says how far it came"}
	case test.calls(franzGo + "pkg/kgo.(*Client).LeaveGroup"):
		return []string{"a client cannot leave its group. If it is killed or cut off, cancel its kgo.WithContext before Close; " +
			"if it blocks rebalances, use CloseAllowingRebalance"}
	case slices.ContainsFunc(h.journals, func(j *journal) bool { return j.state() != allWell }):
		return []string{"the test waits for something that the cluster cannot do in the state below"}
	}
	return []string{"none in the cluster. The test waits for something of its own, or needs a longer -timeout"}
}

// bubbleOf returns the bubble of g, or 0. While a goroutine works for the collector Go shows it without one, and
// a look's own buffer may set the collector off: so any look may tell, or the goroutine that began it.
func (h hang) bubbleOf(g goroutine) int {
	for _, l := range h.looks {
		if bubble := l[g.id].bubble; bubble != 0 {
			return bubble
		}
	}
	if parent := h.looks[0][g.parent]; !parent.drivesClock() {
		return parent.bubble
	}
	return 0
}

// in returns the goroutines of a bubble as the first look has them, by id, without the one that drives its clock.
func (h hang) in(bubble int) (some []goroutine) {
	for _, g := range h.looks[0] {
		if h.bubbleOf(g) == bubble && !g.drivesClock() {
			some = append(some, g)
		}
	}
	slices.SortFunc(some, func(a, b goroutine) int { return a.id - b.id })
	return some
}

// blockers names the goroutines that stop a bubble's time by a wait that something outside might end.
func (h hang) blockers(bubble int) (causes []string) {
	for _, g := range h.in(bubble) {
		moved := func(l look) bool { return l[g.id].state != g.state || !slices.Equal(l[g.id].frames, g.frames) }
		if bubble == 0 || g.durable || g.busy() || g.servesPoll() || slices.ContainsFunc(h.looks, moved) {
			continue
		}
		what := "something from outside the bubble. Make channels, timers, contexts and WaitGroups inside Virtual"
		switch mutex := strings.Contains(g.state, "Mutex"); {
		case mutex && g.calls(franzGo):
			what = "a mutex in franz-go. Run go test with -tags synctests"
		case g.calls("github.com/IBM/sarama.") || g.calls("github.com/rcrowley/go-metrics."):
			what = "a mutex of sarama or the ticker of its metrics. sarama cannot live in virtual time: test it without Virtual"
		case mutex:
			what = "a mutex, and whoever holds it waits, too. Hold no mutex across a wait, or test in real time"
		case g.state == "IO wait" || g.state == "syscall":
			what = "a real socket or file. Clients must dial through Cluster.Dial, and other servers be in memory"
		}
		causes = append(causes, fmt.Sprintf("virtual time stands still: goroutine %d waits for %s%s", g.id, what, g.where()))
	}
	return causes
}

// spinners names the goroutines that were at work in every look. Outside of a bubble those of other tests
// cannot be told from this one's, so there it names only the test itself and those that poll.
func (h hang) spinners(bubble int) (causes []string) {
	working := h.working()
	for _, g := range h.in(bubble) {
		if working[g.id] < len(h.looks) || g.servesPoll() {
			continue
		}
		cause := fmt.Sprintf("goroutine %d never waits", g.id)
		if bubble != 0 {
			cause = "virtual time stands still: " + cause
		}
		if i := slices.IndexFunc(h.looks, func(l look) bool { return l[g.id].calls(franzPoll) }); i >= 0 {
			causes = append(causes, cause+". Its polls return at once, as they do when the client is closed or the context has ended: "+
				"leave the loop on fetches.IsClientClosed() and on ctx.Err()"+h.looks[i][g.id].where())
		} else if bubble != 0 || g.id == h.test {
			causes = append(causes, cause+g.where())
		}
	}
	return causes
}

// working counts for each goroutine the looks in which it was busy, itself or through the helper of a poll.
func (h hang) working() map[int]int {
	count := map[int]int{}
	for _, l := range h.looks {
		now := map[int]bool{}
		for _, g := range l {
			if g.busy() && g.servesPoll() {
				now[g.parent] = true
			} else if g.busy() {
				now[g.id] = true
			}
		}
		for id := range now {
			count[id]++
		}
	}
	return count
}

// servesPoll reports whether a poll of franz-go has started the goroutine. A closed client that is polled
// again and again starts them faster than they end.
func (g goroutine) servesPoll() bool {
	return len(g.frames) > 0 && strings.HasPrefix(g.frames[len(g.frames)-1].function, franzPoll+"Records.func")
}
