package broker

import (
	"time"

	"github.com/brokersim/brokersim/internal/clock"
	"github.com/brokersim/brokersim/wire"
)

// An empty answer, and the same fetch once more, tell neither broker anything: a follower's lag begins with an
// append, not with its silence. So the leader leaves this round trip out where nothing could come of it. It
// decides that each time the answer is due, and so a fault, an interceptor or a pause meets the next fetch when
// it would have anyway. That takes a fifth off an idle hour (TestAnIdleHourIsCheap in bench).

// standsFor is how long one fetch may stand for several. It counts towards the follower's patience.
const standsFor = fetchPatience / 3

// A standing is a follower's leave to repeat its fetch for it. The zero value gives none.
type standing struct {
	conn  *wire.Conn
	until time.Time
}

// repeats is called when the fetch has waited its time. If it need not be answered, repeats returns how long
// the follower's next one would wait.
func (f *fetch) repeats(now time.Time) (wait time.Duration, ok bool) {
	if f.standing.conn == nil || len(f.looked) > 0 || f.session.waiting() > 0 {
		return 0, false
	}
	wait = clock.InStep(f.server.cfg.config().ReplicaFetchWaitMax, now)
	follower, _ := f.server.lookup.image().Broker(f.session.follower)
	return wait, follower.Epoch == f.followerEpoch && wait <= f.standing.until.Sub(now) && f.standing.conn.Undisturbed()
}
