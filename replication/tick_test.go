package replication

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
)

// A replica requests ticks only while a Tick may have work to do.
func TestAReplicaAsksForTicks(t *testing.T) {
	r := standalone(t, vfs.NewMem(1), 0)
	asked := 0
	r.cfg.OnTickNeeded = func() { asked++ }
	tick := func() (again bool) {
		asked = 0
		r.Tick(time.Now())
		return asked > 0
	}
	r.Apply(led(4, 1, 2, 3), time.Now())
	r.BeginPendingRole()
	require.Equal(t, 1, asked, "a new role")
	require.True(t, tick(), "no follower has fetched yet")
	fetch := func(broker int32, offset int64, last int32) {
		require.NoError(t, r.Read(nil, followerRead(broker, offset, 4, last), time.Now()).Err)
	}
	fetch(1, 0, -1)
	fetch(3, 0, -1)
	require.False(t, tick(), "all have everything")

	asked = 0
	r.mustAppend(t, 1, "a")
	r.mustAppend(t, 1, "b")
	require.Equal(t, 1, asked, "once until the next tick")
	require.True(t, tick(), "two followers are behind")
	fetch(1, 2, 4)
	require.True(t, tick(), "and one still is")
	fetch(3, 2, 4)
	require.False(t, tick())

	asked = 0
	r.Apply(following(1, 5), time.Now())
	require.Positive(t, asked, "it has to follow")
	require.False(t, tick(), "followers have nothing to decide")
}

// A broker is unfenced, which ticks all replicas, just after its first fetch has read the broker registrations. An
// idle partition gets no further fetch or tick, so one of these two must add the broker to the ISR.
func TestFetch_RacesWithUnfencing(t *testing.T) {
	r := standalone(t, vfs.NewMem(1), 0)
	r.Apply(led(4, 2), time.Now())
	r.BeginPendingRole()
	var proposed []Proposal
	r.cfg.Propose = func(p Proposal) { proposed = append(proposed, p) }
	before := r.cfg.Image()
	after := before.Apply(10, []metadata.Delta{metadata.BrokerRegistered{Broker: metadata.Broker{ID: 1, Epoch: 10}}})
	tick := sync.OnceFunc(func() { r.Tick(time.Now()) })
	r.cfg.Image = func() *metadata.Image {
		r.cfg.Image = func() *metadata.Image { return after }
		if r.mu.TryLock() { // else the tick has to wait for the fetch
			r.mu.Unlock()
			tick()
		}
		return before
	}
	require.NoError(t, r.Read(nil, followerRead(1, 0, 4, -1), time.Now()).Err)
	tick()
	require.Len(t, proposed, 1)
	require.Equal(t, []ISRMember{{Broker: 1, Epoch: 10}, {Broker: 2, Epoch: 20}}, proposed[0].ISR)
}
