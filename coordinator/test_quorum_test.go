package coordinator

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/gate"
	"github.com/brokersim/brokersim/internal/observe/observer"
	"github.com/brokersim/brokersim/internal/sim/network"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
)

// A testQuorum is a quorum of coordinator nodes in a synctest bubble, on a simulated network and on disks that
// outlive the nodes, together with the test's fake brokers.
type testQuorum struct {
	t             *testing.T
	net           *network.Network
	events        *event.Log
	config        *metadata.BrokerConfig
	founding      *metadata.BrokerConfig // nil: config
	snapshotEvery uint64                 // SnapshotEvery
	size          int32
	disks         map[int32]*vfs.Mem
	faults        map[int32]*vfs.Faults
	gates         map[int32]*gate.Gate
	nodes         map[int32]*Node
	brokers       []*fakeBroker
	failed        chan error
}

func newTestQuorum(t *testing.T, nodes int32, kv ...string) *testQuorum {
	settings := map[string]string{}
	for i := 0; i < len(kv); i += 2 {
		settings[kv[i]] = kv[i+1]
	}
	config, err := metadata.NewBrokerConfig(settings)
	require.NoError(t, err)
	r := &testQuorum{
		t: t, net: network.New(1), events: event.NewLog(10_000), config: config, size: nodes,
		disks: map[int32]*vfs.Mem{}, faults: map[int32]*vfs.Faults{}, gates: map[int32]*gate.Gate{}, nodes: map[int32]*Node{},
		failed: make(chan error, nodes),
	}
	for id := int32(1); id <= nodes; id++ {
		r.disks[id] = vfs.NewMem(uint64(id))
	}
	return r
}

// close ends everything; the bubble then reports any goroutine that is still running.
func (q *testQuorum) close() {
	for _, b := range q.brokers {
		b.stop()
	}
	q.requireSameLogs()
	for id := range q.nodes {
		q.kill(id)
	}
	require.NoError(q.t, q.net.Close())
}

func (q *testQuorum) host(id int32) *network.Host { return q.net.Host(event.CoordinatorNode(id)) }

// start starts nodes. The last one campaigns, which must do no harm if another node already leads.
func (q *testQuorum) start(ids ...int32) {
	configs := make([]Config, len(ids))
	for i, id := range ids {
		configs[i] = q.nodeConfig(id)
	}
	for i, id := range ids {
		configs[i].Elect = i == len(ids)-1
		n, err := Start(configs[i])
		require.NoError(q.t, err)
		q.nodes[id] = n
	}
}

func (q *testQuorum) nodeConfig(id int32) Config {
	h := q.host(id)
	g := gate.New()
	h.Revive()
	h.Attach(g)
	raftListener, err := h.Listen(fmt.Sprintf("coordinator-%d:9091", id), false)
	require.NoError(q.t, err)
	rpcListener, err := h.Listen(fmt.Sprintf("coordinator-%d:9090", id), true)
	require.NoError(q.t, err)
	q.gates[id], q.faults[id] = g, &vfs.Faults{}
	return Config{
		ID: id, ClusterID: "cluster", Peers: q.peers(), Raft: raftListener, RPC: rpcListener, Dial: h.DialContext,
		FS:   vfs.Gated(vfs.WithFaults(q.disks[id], q.faults[id]), g),
		Gate: g, Observer: observer.Hooks{Events: q.events}, Broker: q.config, Founding: q.founding, SnapshotEvery: q.snapshotEvery, Seed: 1,
		Failed: func(err error) { q.failed <- err },
	}
}

func (q *testQuorum) peers() []Peer {
	var peers []Peer
	for id := int32(1); id <= q.size; id++ {
		peers = append(peers, Peer{id, fmt.Sprintf("coordinator-%d:9091", id), fmt.Sprintf("coordinator-%d:9090", id)})
	}
	return peers
}

// kill crashes the process of a node.
func (q *testQuorum) kill(id int32) {
	q.gates[id].Shut()
	q.host(id).Kill()
	q.nodes[id].Close()
	delete(q.nodes, id)
}

// powerOff stops a node without closing its connections, and discards everything that it had not synced.
func (q *testQuorum) powerOff(id int32) {
	q.gates[id].Shut()
	q.host(id).PowerOff()
	q.nodes[id].Close()
	delete(q.nodes, id)
	q.disks[id].PowerLoss()
}

func (q *testQuorum) active() *Node {
	q.t.Helper()
	for range 100_000 {
		for _, n := range q.nodes {
			if _, ok := n.Active(); ok && !n.cfg.Gate.Paused() {
				return n
			}
		}
		time.Sleep(time.Millisecond)
	}
	require.Fail(q.t, "no active coordinator")
	return nil
}

// activeOtherThan waits for an active coordinator other than the node id.
func (q *testQuorum) activeOtherThan(id int32) *Node {
	q.t.Helper()
	var found *Node
	q.eventually(func() bool {
		for _, n := range q.nodes {
			if _, ok := n.Active(); ok && n.cfg.ID != id {
				found = n
			}
		}
		return found != nil
	})
	return found
}

// eventually waits until cond is true, for up to a minute of the bubble's time.
func (q *testQuorum) eventually(cond func() bool) {
	q.t.Helper()
	for range 60_000 {
		synctest.Wait() // otherwise cond may see a partly applied change
		if cond() {
			return
		}
		time.Sleep(time.Millisecond)
	}
	require.Fail(q.t, "the condition was not met within a minute")
}

// eventsOfKind returns all events of a kind so far.
func (q *testQuorum) eventsOfKind(kind event.Kind) []event.Event {
	var found []event.Event
	last := q.events.Last()
	if last == 0 {
		return nil
	}
	for e := range q.events.Since(context.Background(), 0) {
		if e.Kind == kind {
			found = append(found, e)
		}
		if e.Seq >= last {
			break
		}
	}
	return found
}
