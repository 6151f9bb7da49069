package consumergroup

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

var epoch = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// A harness is one group with its surroundings: a coordinator that can crash, a log that commits
// late, a group coordinator that replays late, and members. It checks the invariants after every step.
type harness struct {
	config Config
	now    time.Time
	last   Token

	// The coordinator. Its log outlives it.
	group     *Group // nil if it is down
	next      time.Time
	committed *Metadata  // committed
	offset    int64      // of the newest entry
	proposal  []Record   // the proposal under way
	slow      bool       // proposals wait until commit is called
	log       [][]Record // a deletion is an entry without records

	// The group coordinator.
	replayed     *Metadata
	replayedN    int
	lastIDMoment LogicalTime // of the newest member id
	replayPaused bool        // replays nothing
	answers      []Response  // to be passed on once the broker has replayed far enough

	clients        []*client
	calls          map[Token]*call
	newestReported int32 // the newest generation that some member was told about
	deleted        int64 // offset at which the group was last deleted, after which its generations start over

	faultInjected bool // a fault was injected, so requests may wait longer than maxWait

	shortIDs   []string // pairs of a member id and its short form in the output
	transcript []string
	violations []string
}

// A call is one request whose sender waits for the response.
type call struct {
	by      *client // nil for an administrator
	request Request
	since   time.Time
}

func newHarness(config Config) *harness {
	w := &harness{config: config, now: epoch, calls: map[Token]*call{}}
	w.start()
	return w
}

func defaultConfig() Config {
	return Config{MinSessionTimeout: time.Second, MaxSessionTimeout: 30 * time.Minute, MaxSize: math.MaxInt32}
}

func (w *harness) logf(format string, args ...any) {
	w.transcript = append(w.transcript, fmt.Sprintf(format, args...))
}

func (w *harness) violation(format string, args ...any) {
	w.violations = append(w.violations, fmt.Sprintf(format, args...))
}

// newMemberID generates the id for the next process of a client. The output shows it as name-number.
func (w *harness) newMemberID(client string, process int) string {
	w.lastIDMoment = w.lastIDMoment.Next(int64(w.replayedN))
	id := NewMemberID(client, metadata.UUID{byte(process)}, w.lastIDMoment)
	w.shortIDs = append(w.shortIDs, id, fmt.Sprintf("%s-%d", client, process))
	return id
}

// start makes a coordinator active. It knows only what is committed.
func (w *harness) start() {
	var d Decision
	w.group, d = Rebuild("orders", w.config, w.committed, w.offset, w.now)
	w.apply(d)
}

// crash ends the coordinator. Clients that waited for it ask again some time later. A proposal
// under way may still be committed.
func (w *harness) crash(committed bool) {
	proposal := w.proposal
	closed := w.group.Close(metadata.ErrNotCoordinator)
	w.group, w.proposal, w.next = nil, nil, time.Time{}
	if committed && proposal != nil {
		w.append(proposal)
	}
	for _, token := range w.waiting() {
		answers := func(a Response) bool { return a.To == token }
		if slices.ContainsFunc(w.answers, answers) {
			continue // Its response is already on its way.
		}
		if !slices.ContainsFunc(closed, answers) {
			w.violation("%s is forgotten", formatRequest(w.calls[token]))
		}
		c := w.calls[token]
		delete(w.calls, token)
		if c.by != nil {
			c.by.lost(c.request)
		}
	}
}

func (w *harness) waiting() (tokens []Token) {
	for token := range w.calls {
		tokens = append(tokens, token)
	}
	slices.Sort(tokens)
	return tokens
}

// send relays a request to the coordinator.
func (w *harness) send(by *client, make func(Token) Request) {
	w.last++
	r := make(w.last)
	w.calls[w.last] = &call{by, r, w.now}
	if w.group == nil {
		delete(w.calls, w.last)
		if by != nil {
			by.lost(r)
		}
		return
	}
	w.apply(w.group.Handle(r, w.now))
}

// apply carries out a decision.
func (w *harness) apply(d Decision) {
	w.next = d.Next
	w.answers = append(w.answers, d.Answers...)
	if d.Propose != nil {
		if w.proposal != nil {
			w.violation("two proposals under way")
		}
		w.proposal = d.Propose
	}
	if w.proposal != nil && !w.slow {
		w.commit()
	}
	if w.proposal == nil && w.committed == nil && d.Next.IsZero() {
		w.group, _ = Rebuild("orders", w.config, nil, w.offset, w.now) // The coordinator drops such a group, and rebuilds it on demand.
	}
	w.deliver()
}

// commit commits the proposal under way.
func (w *harness) commit() {
	proposal := w.proposal
	w.proposal = nil
	w.append(proposal)
	w.apply(w.group.Committed(w.offset, w.now))
}

func (w *harness) append(entry []Record) {
	encoded := AppendRecords(nil, entry)
	decoded, err := DecodeRecords(encoded)
	if err != nil || string(AppendRecords(nil, decoded)) != string(encoded) {
		w.violation("records do not survive their encoding: %v", err)
	}
	w.log = append(w.log, decoded)
	w.offset++
	for _, f := range decoded {
		before := w.committed
		w.committed = Replay(w.committed, f)
		w.logf("committed: %s", formatRecord(f))
		w.checkRecord(before, w.committed)
	}
	w.checkMetadata()
	w.deliver()
}

// delete deletes the group if its committed metadata allows that, bypassing the Group. The coordinator
// discards its uncommitted decisions and rebuilds the Group.
func (w *harness) delete() {
	if err := CheckDelete(w.committed); err != nil {
		w.logf("deletion: %s", code(err))
		return
	}
	w.committed, w.log = nil, append(w.log, nil)
	w.offset++
	w.newestReported, w.deleted = 0, w.offset // the group starts over
	w.logf("committed: deleted")
	if w.group != nil {
		w.crash(false)
		w.start()
	}
	w.deliver()
}

func (w *harness) fail(err error) {
	w.proposal = nil
	w.apply(w.group.Failed(err, w.now))
}

// deliver replays records on the group coordinator and delivers the responses that reflect nothing newer.
func (w *harness) deliver() {
	for !w.replayPaused && w.replayedN < len(w.log) {
		if w.replayed = Replay(w.replayed, w.log[w.replayedN]...); w.log[w.replayedN] == nil {
			w.replayed = nil
		}
		w.replayedN++
	}
	for {
		i := slices.IndexFunc(w.answers, func(a Response) bool { return a.Offset <= int64(w.replayedN) })
		if i < 0 {
			return
		}
		a := w.answers[i]
		w.answers = slices.Delete(w.answers, i, i+1)
		c := w.calls[a.To]
		if c == nil {
			w.violation("request %d is answered, and nobody waits for it", a.To)
			continue
		}
		delete(w.calls, a.To)
		w.logf("%s", formatResponse(c, a))
		if r, ok := a.Reply.(JoinReply); ok && a.Err == nil && a.Offset > w.deleted {
			w.newestReported = max(w.newestReported, r.Generation)
		}
		if c.by != nil {
			c.by.receive(c.request, a)
		}
	}
}

// sleep lets time pass, and calls Tick whenever the group wants it.
func (w *harness) sleep(d time.Duration) {
	end := w.now.Add(d)
	for !w.next.IsZero() && !w.next.After(end) {
		if w.next.Before(w.now) {
			w.violation("asks for a tick in the past")
		}
		w.now = w.next
		before := w.next
		n := len(w.transcript)
		w.apply(w.group.Tick(w.now))
		if w.next.Equal(before) && w.proposal == nil {
			w.violation("a tick leads nowhere")
			break
		}
		if len(w.transcript) > n {
			w.transcript[n] = fmt.Sprintf("after %v: %s", w.now.Sub(end.Add(-d)), w.transcript[n])
		}
	}
	w.now = end
}

// commitOffsets commits offsets at the group coordinator.
func (w *harness) commitOffsets(c Committer) error {
	err := CheckCommit(w.replayed, c)
	if err == nil && c.Generation >= 0 && c.Generation < w.newestReported {
		w.violation("a commit of generation %d is accepted, and generation %d is at work", c.Generation, w.newestReported)
	}
	return err
}

func partitions(assignment string) []string {
	return strings.FieldsFunc(assignment, func(r rune) bool { return r == ',' })
}

// code returns an error's name as Kafka spells it.
func code(err error) string {
	for e, name := range map[error]string{
		metadata.ErrCoordinatorNotAvailable: "COORDINATOR_NOT_AVAILABLE", metadata.ErrNotCoordinator: "NOT_COORDINATOR",
		metadata.ErrIllegalGeneration: "ILLEGAL_GENERATION", metadata.ErrInconsistentGroupProtocol: "INCONSISTENT_GROUP_PROTOCOL",
		metadata.ErrUnknownMemberID: "UNKNOWN_MEMBER_ID", metadata.ErrInvalidSessionTimeout: "INVALID_SESSION_TIMEOUT",
		metadata.ErrRebalanceInProgress: "REBALANCE_IN_PROGRESS", metadata.ErrNonEmptyGroup: "NON_EMPTY_GROUP",
		metadata.ErrGroupIDNotFound: "GROUP_ID_NOT_FOUND", metadata.ErrMemberIDRequired: "MEMBER_ID_REQUIRED",
		metadata.ErrGroupMaxSizeReached: "GROUP_MAX_SIZE_REACHED", metadata.ErrFencedInstanceID: "FENCED_INSTANCE_ID",
	} {
		if errors.Is(err, e) {
			return name
		}
	}
	return err.Error()
}
