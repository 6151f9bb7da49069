package fetch

import (
	"time"

	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/wire"
)

// A standing fetch lets the leader skip the empty round trips of an idle follower. An empty response followed by the
// same request gives neither broker any information, because a follower's lag starts with an append, not with its
// last fetch. So the leader keeps the fetch waiting instead. It decides this each time the response is due, so a
// fault, an interceptor or a pause affects the next fetch at the same time as without this optimization.
// TestAnIdleHourIsCheap in bench measures the cost of an idle cluster.

// A standingFetch is a follower's permission for the leader to renew its fetch without responding. The zero value
// gives no permission.
type standingFetch struct {
	conn  *wire.Conn
	until time.Time
}

// renewStanding is called when the fetch's wait has expired. If the empty response can be skipped, ok is true, and
// wait is how long the follower's next fetch would have waited.
func (f *fetch) renewStanding(now time.Time) (wait time.Duration, ok bool) {
	if f.standing.conn == nil || len(f.visited) > 0 || f.session.queueLen() > 0 {
		return 0, false
	}
	wait = clock.UntilNextTick(f.server.cfg.Configs().ReplicaFetchWaitMax, now)
	follower, _ := f.server.cfg.Lookup.Image().Broker(f.session.follower)
	return wait, follower.Epoch == f.followerEpoch && wait <= f.standing.until.Sub(now) && f.standing.conn.Undisturbed()
}
