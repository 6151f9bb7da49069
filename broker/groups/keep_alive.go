package groups

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/clock"
	"github.com/brokersim/brokersim/wire"
)

// A keepAlive tells the active coordinator that members are alive if they commit offsets but
// perhaps send no heartbeats: a commit counts as a heartbeat. A member that commits often is
// reported once per interval. Each report has the age of the member's newest commit, so the session
// ends one session timeout after that commit. A keepAlive has no goroutine but the one that calls run.
type keepAlive struct {
	send func(ctx context.Context, s sign, age time.Duration) error
	wake chan struct{} // one slot

	mu       sync.Mutex           // a leaf
	reported map[member]time.Time // when the member's newest report was due, or will be
	sweepAt  int                  // size of reported above which old entries are looked for
	waiting  map[member]report    // signs that the coordinator does not know yet
}

// A report is a sign that was given at one time and is sent at another.
type report struct {
	sign
	given, due time.Time
}

type member struct{ group, id string }

// A sign is a sign of life of a member.
type sign struct {
	member
	shard      *shard
	instance   *string
	generation int32
}

// reportInterval is the shortest time between two reports of a member's commits, unless a quarter of
// its session is shorter. Two reports in the shortest session that Kafka allows by default would be
// enough.
const reportInterval = time.Second

// fewReported is how many members are remembered even if they were not heard of lately.
const fewReported = 1000

func newKeepAlive(send func(context.Context, sign, time.Duration) error) *keepAlive {
	return &keepAlive{send: send, wake: make(chan struct{}, 1), reported: map[member]time.Time{}, sweepAt: fewReported, waiting: map[member]report{}}
}

// queue takes a sign of life of a member with the given session timeout. If session is 0, the sign is
// reported at once. queue never waits.
func (k *keepAlive) queue(s sign, session time.Duration, now time.Time) {
	every := min(reportInterval, session/4)
	k.mu.Lock()
	defer k.mu.Unlock()
	due := k.reported[s.member]
	if every > 0 && due.After(now) { // The sign replaces that of a report which run already waits for.
		k.waiting[s.member] = report{s, now, due}
		return
	}
	_, overdue := k.waiting[s.member]
	if due = due.Add(every); every == 0 || overdue || due.Before(now) {
		due = now
	}
	if len(k.reported) > k.sweepAt {
		maps.DeleteFunc(k.reported, func(_ member, at time.Time) bool { return now.Sub(at) >= reportInterval })
		k.sweepAt = max(fewReported, 2*len(k.reported))
	}
	k.reported[s.member], k.waiting[s.member] = due, report{s, now, due}
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

// reportRetry is the pause before a sign is sent again that the coordinator did not take.
const reportRetry = 50 * time.Millisecond

// run reports signs of life until ctx ends. If the active coordinator does not take one, because
// there is none or it cannot be reached, run sends it again as long as this broker is the group's.
// The next active coordinator gives every member a full session, but the same one may just have
// been out of reach.
func (k *keepAlive) run(ctx context.Context) error {
	var due <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-k.wake:
		case <-due:
		}
		next, err := k.report(ctx)
		for ; err != nil; next, err = k.report(ctx) {
			if err := clock.Sleep(ctx, reportRetry); err != nil {
				return err
			}
		}
		if due = nil; !next.IsZero() {
			due = time.After(time.Until(next))
		}
	}
}

// report sends the reports that are due, and returns when the next one is, or zero. It stops at the first one
// that nobody takes, because the others would not be heard either. The age of a sign does not include the time
// for which its report is overdue: the group's clock may have stood still meanwhile.
func (k *keepAlive) report(ctx context.Context) (time.Time, error) {
	due, next := k.takeDue(time.Now())
	for i, r := range due {
		if err := k.send(ctx, r.sign, r.due.Sub(r.given)); err != nil && r.shard.Err() == nil {
			k.putBack(due[i:], time.Now())
			return next, err
		}
	}
	return next, nil
}

// takeDue removes and returns the reports that are due, and says when the first of the others is.
func (k *keepAlive) takeDue(now time.Time) (due []report, next time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for m, r := range k.waiting {
		if !r.due.After(now) {
			due = append(due, r)
			delete(k.waiting, m)
		} else if next.IsZero() || r.due.Before(next) {
			next = r.due
		}
	}
	return due, next
}

// putBack queues reports again that could not be sent. If a member has given a newer sign meanwhile, that one
// is due instead.
func (k *keepAlive) putBack(unsent []report, now time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, r := range unsent {
		if newer, ok := k.waiting[r.member]; ok {
			if r = newer; r.due.After(now) {
				r.due, k.reported[r.member] = now, now
			}
		}
		k.waiting[r.member] = r
	}
}

// beat sends a heartbeat on behalf of a member. Nobody needs the content of the answer.
func (g *Groups) beat(ctx context.Context, s sign, age time.Duration) error {
	if err := g.cfg.Gate.Pass(); err != nil {
		return err
	}
	req := kmsg.NewPtrHeartbeatRequest()
	req.Version = 4
	req.Group, req.MemberID, req.InstanceID, req.Generation = s.group, s.id, s.instance, s.generation
	ctx, cancel := context.WithTimeout(ctx, reportInterval)
	defer cancel()
	r := relay{groups: g, shard: s.shard, channel: g.cfg.Beats, Relay: wire.Relay{Broker: g.cfg.ID, LeaderEpoch: s.shard.Epoch, Age: age}}
	_, err := r.do(ctx, req)
	return err
}
