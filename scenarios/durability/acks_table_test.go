package durability

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/sim/machine"
	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// A guarantee is a row of the table "What an ack survives" in docs/durability.md: a setting, and the crashes that
// acknowledged records survive with it.
type guarantee struct {
	name     string
	acks     kgo.Acks
	minISR   int
	configs  []string
	wait     time.Duration // between the acks and the crash
	survives string        // the crashes that it survives
}

var guarantees = []guarantee{
	{name: "acks=0", acks: kgo.NoAck(), minISR: 2},
	{name: "acks=1", acks: kgo.LeaderAck(), minISR: 2},
	{name: "all, min ISR 1", acks: kgo.AllISRAcks(), minISR: 1, survives: "killed stopped full"},
	{name: "all, min ISR 1, flush.messages=1", acks: kgo.AllISRAcks(), minISR: 1, configs: []string{"flush.messages=1"}, survives: "killed stopped full power-1 power"},
	{name: "all, min ISR 2", acks: kgo.AllISRAcks(), minISR: 2, survives: "killed stopped full power-1 disk-1"},
	{name: "all, min ISR 2, flush.ms", acks: kgo.AllISRAcks(), minISR: 2, configs: []string{"flush.ms=100"}, wait: 200 * time.Millisecond, survives: "killed stopped full power-1 disk-1 power"},
	{name: "all, min ISR 2, flush.messages=1", acks: kgo.AllISRAcks(), minISR: 2, configs: []string{"flush.messages=1"}, survives: "killed stopped full power-1 disk-1 power"},
}

// crashes are the columns of the table: the faults that hit the running brokers.
var crashes = map[string]func(t *testing.T, leader *brokersim.Broker, all []*brokersim.Broker){
	"killed": func(t *testing.T, _ *brokersim.Broker, all []*brokersim.Broker) {
		each(t, all, (*brokersim.Broker).Kill)
	},
	"stopped": func(_ *testing.T, _ *brokersim.Broker, all []*brokersim.Broker) {
		for _, b := range all {
			_ = b.Stop() // fails for the last broker, which has no successor
		}
	},
	"power": func(t *testing.T, _ *brokersim.Broker, all []*brokersim.Broker) {
		each(t, all, (*brokersim.Broker).PowerOff)
	},
	"power-1": func(t *testing.T, leader *brokersim.Broker, _ []*brokersim.Broker) {
		require.NoError(t, leader.PowerOff())
	},
	"disk-1": func(t *testing.T, leader *brokersim.Broker, _ []*brokersim.Broker) {
		require.NoError(t, leader.Kill())
		require.NoError(t, leader.Wipe())
	},
	"disk-1 rots": func(t *testing.T, leader *brokersim.Broker, _ []*brokersim.Broker) {
		require.NoError(t, leader.Kill())
		clustertest.FlipBit(t, machine.Of(leader).Disk, ordersLog, 0.5)
	},
	"full": func(t *testing.T, _ *brokersim.Broker, all []*brokersim.Broker) {
		for _, b := range all {
			machine.Of(b).Faults.Inject(vfs.Fault{Ops: vfs.OpsNeedingSpace, Err: errNoRoom, Keep: 9})
		}
	},
}

var errNoRoom = errors.New("no space left on device")

func each(t *testing.T, all []*brokersim.Broker, lose func(*brokersim.Broker) error) {
	for _, b := range all {
		require.NoError(t, lose(b))
	}
}

// The test checks every cell of the table in the worst case that the setting allows: only as many replicas are in sync
// as the ack needs. On real files, which lose all unsynced data, it also checks that a cell without a guarantee does
// lose records.
func TestWhatAnAckSurvives(t *testing.T) {
	for _, p := range guarantees {
		for crash, inject := range crashes {
			column, _, _ := strings.Cut(crash, " ")
			guaranteed := strings.Contains(" "+p.survives+" ", " "+column+" ")
			for _, kind := range clustertest.DiskKinds {
				if kind == "memory" && !guaranteed {
					continue // by luck it may keep everything
				}
				t.Run(fmt.Sprintf("%s/%s/%s", p.name, crash, kind), func(t *testing.T) {
					configs := append(p.configs, fmt.Sprint("min.insync.replicas=", p.minISR))
					clustertest.OnDisk(t, kind, func(t *testing.T, c *brokertest.C) {
						acked := p.write(t, c)
						time.Sleep(p.wait)
						inject(t, c.Leader("orders", 0), running(c))
						lost := lostAfter(t, c, acked)
						if guaranteed {
							require.Empty(t, lost, "of %d", len(acked))
						} else {
							require.NotEmpty(t, lost, "the table promises too little")
						}
					}, brokersim.Topic("orders", 1, 3, configs...))
				})
			}
		}
	}
}

func running(c *brokertest.C) (all []*brokersim.Broker) {
	for _, b := range c.Brokers() {
		if b.Process().Up() {
			all = append(all, b)
		}
	}
	return all
}

// write produces records that reach only as many replicas as the ack needs. With acks=0 or acks=1 it isolates the leader
// first, and afterwards waits for a new leader.
func (g guarantee) write(t *testing.T, c *brokertest.C) (acked []string) {
	t.Helper()
	leader, followers := c.Leader("orders", 0), c.Followers("orders", 0)
	cl := clustertest.Producer(t, c, kgo.RequiredAcks(g.acks), kgo.DisableIdempotentWrite())
	clustertest.Produce(t, cl, "all of them have this")
	c.Must(brokersim.Replicated("orders", 0, 1))
	if g.acks == kgo.AllISRAcks() {
		for _, b := range followers[g.minISR-1:] {
			require.NoError(t, b.Kill())
			c.Must(brokersim.NotInISR("orders", 0, b.ID()))
		}
	} else {
		leader.Isolate()
	}
	acked = clustertest.Values("acked", 20)
	for _, v := range acked {
		clustertest.Produce(t, cl, v)
	}
	if g.acks != kgo.AllISRAcks() {
		c.Must(brokersim.NewLeader("orders", 0, leader.ID()))
	}
	return acked
}

// lostAfter heals all faults, restarts the brokers, and returns the acknowledged records that are missing.
func lostAfter(t *testing.T, c *brokertest.C, acked []string) (lost []string) {
	t.Helper()
	time.Sleep(3 * time.Second) // until sessions time out and brokers notice full disks
	for _, b := range c.Brokers() {
		machine.Of(b).Faults.HealAll()
	}
	c.Heal()
	for _, b := range c.Brokers() {
		if !b.Process().Up() {
			require.NoError(t, b.Start())
		}
	}
	c.Must(brokersim.FullISR())
	clustertest.Produce(t, clustertest.Producer(t, c), "the end")
	there := map[string]bool{}
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	cl := clustertest.Client(t, c, kgo.ConsumeTopics("orders"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	for !there["the end"] {
		fetches := cl.PollFetches(ctx)
		require.NoError(t, fetches.Err0())
		fetches.EachRecord(func(r *kgo.Record) { there[string(r.Value)] = true })
	}
	for _, v := range acked {
		if !there[v] {
			lost = append(lost, v)
		}
	}
	return lost
}
