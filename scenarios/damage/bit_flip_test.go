package damage

import (
	"context"
	"encoding/binary"
	"hash/crc32"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/sim/machine"
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/wire"
)

// flipLogBit flips one bit in the middle of a broker's log of orders-0.
func flipLogBit(t *testing.T, b *brokersim.Broker) {
	time.Sleep(15 * time.Second) // until the middle of the log is not in memory any more
	files := machine.Of(b).Disk
	f, err := files.Open("orders-0/00000000000000000000.log")
	require.NoError(t, err)
	defer f.Close()
	size, err := f.Size()
	require.NoError(t, err)
	text := make([]byte, size)
	_, err = f.ReadAt(text, 0)
	require.NoError(t, err)
	at := int64(0)
	for batch := range record.Batches(text) {
		if at += batch.Size(); at > size/2 {
			break
		}
	}
	at-- // the last byte of a batch in the middle
	_, err = f.WriteAt([]byte{text[at] ^ 0x10}, at)
	require.NoError(t, err)
	require.NoError(t, f.Sync())
}

// A bit of a committed record flips on the disk of a broker that is down. The broker detects this at startup and is no
// longer trusted to have all records. It fetches everything after the damage from the leader, and no other replica
// truncates its log.
func TestBitFlip_OnStoppedBroker(t *testing.T) {
	for name, choose := range map[string]func(c *brokertest.C) *brokersim.Broker{
		"of a follower":   func(c *brokertest.C) *brokersim.Broker { return c.Followers("orders", 0)[0] },
		"of the leader":   func(c *brokertest.C) *brokersim.Broker { return c.Leader("orders", 0) },
		"of the last one": nil,
	} {
		t.Run(name, func(t *testing.T) {
			clustertest.OnDisks(t, func(t *testing.T, c *brokertest.C) {
				l := clustertest.StartLoad(t, c)
				time.Sleep(300 * time.Millisecond)
				if choose != nil {
					damaged := choose(c)
					require.NoError(t, damaged.Kill())
					c.Must(brokersim.NotInISR("orders", 0, damaged.ID()))
					flipLogBit(t, damaged)
					require.NoError(t, damaged.Start())
				} else {
					l.Stop()
					damaged, others := c.Leader("orders", 0), c.Followers("orders", 0)
					require.NoError(t, others[0].Kill())
					c.Must(brokersim.NotInISR("orders", 0, others[0].ID()))
					require.NoError(t, others[1].Kill())
					c.Must(brokersim.ISR("orders", 0, damaged.ID()))
					require.NoError(t, damaged.Kill())
					c.Must(brokersim.NoLeader("orders", 0))
					flipLogBit(t, damaged)
					require.NoError(t, damaged.Start())
					require.NoError(t, others[0].Start())
					c.Must(brokersim.Registered(damaged.ID(), brokersim.Unfenced))
					time.Sleep(3 * time.Second)
					require.Equal(t, int32(-1), c.Partition("orders", 0).Leader, "no leader is better than a damaged one")
					require.NoError(t, others[1].Start())
					c.Must(brokersim.LedBy("orders", 0, others[1].ID()))
				}
				c.Must(brokersim.FullISR())
				l.Stop()
				require.Empty(t, clustertest.UncleanElections(t, c))
				l.RequireAckedKept(t)
				c.Must(brokersim.Replicated("orders", 0, int64(len(l.Acked))))
			}, clustertest.Orders())
		})
	}
}

// A bit flips on the disk of a running leader, in a batch that it wrote itself. The first consumer to read there gets no
// corrupt data: the leader reports the position and stops, another broker leads, and the consumer continues without a
// gap. The broker then registers as uncleanly restarted, and fetches the damaged records again.
func TestBitFlip_OnRunningLeader(t *testing.T) {
	clustertest.OnDisks(t, func(t *testing.T, c *brokertest.C) {
		l := clustertest.StartLoad(t, c)
		time.Sleep(2 * time.Second)
		damaged := c.Leader("orders", 0)
		epoch := clustertest.BrokerState(t, c, damaged).Epoch
		flipLogBit(t, damaged)
		n := int(c.Partition("orders", 0).HighWatermark)
		read := clustertest.Consume(t, c, n)
		clustertest.RequireFailed(t, c, damaged, "orders-0/00000000000000000000.log is corrupt at byte ", "its checksum is wrong")
		require.NoError(t, damaged.Start())
		l.RequireReplicasEqual(t)
		require.Equal(t, l.Acked[:n], read[:n])
		require.Equal(t, false, clustertest.Registration(t, c, damaged, epoch).Data["clean"])
		require.Empty(t, clustertest.UncleanElections(t, c))
		require.Equal(t, 2, clustertest.Count(t, c, event.LogDamaged), "found by a read, and at the start")
	}, clustertest.Orders())
}

// The damaged leader is the only in-sync replica, so no other broker can replace it. It keeps running, returns
// CORRUPT_MESSAGE for the damaged record, and serves all other records.
func TestBitFlip_OnOnlyInSyncReplica(t *testing.T) {
	clustertest.OnDisks(t, func(t *testing.T, c *brokertest.C) {
		l := clustertest.StartLoad(t, c)
		time.Sleep(2 * time.Second)
		l.Stop()
		c.Must(brokersim.Replicated("orders", 0, int64(len(l.Acked))))
		for _, b := range c.Followers("orders", 0) {
			require.NoError(t, b.Kill())
			c.Must(brokersim.NotInISR("orders", 0, b.ID()))
		}
		damaged := c.Leader("orders", 0)
		c.Must(func(s brokersim.Snapshot) (bool, string) {
			p, _ := s.Partition("orders", 0)
			return len(p.MaximalISR) == 1, "the leader to know that it is alone"
		})
		flipLogBit(t, damaged)
		cl := wire.NewClient(wire.ClientConfig{Dial: func(ctx context.Context) (net.Conn, error) { return c.Dial(ctx, "tcp", damaged.Addr()) }})
		defer cl.Close()
		corrupt := 0
		for at := range l.Acked {
			resp, err := cl.Do(t.Context(), fetchOne(int64(at)))
			require.NoError(t, err)
			p := resp.(*kmsg.FetchResponse).Topics[0].Partitions[0]
			if p.ErrorCode == kerr.CorruptMessage.Code {
				require.Empty(t, p.RecordBatches)
				corrupt++
				continue
			}
			require.Zero(t, p.ErrorCode)
			batch := p.RecordBatches
			sum := crc32.Checksum(batch[21:], crc32.MakeTable(crc32.Castagnoli))
			require.Equal(t, binary.BigEndian.Uint32(batch[17:]), sum, "offset %d", at)
			require.Contains(t, string(batch), l.Acked[at])
		}
		require.Equal(t, 1, corrupt)
		require.True(t, damaged.Process().Up())
		require.Equal(t, 1, clustertest.Count(t, c, event.LogDamaged), "the damage is reported once")

		// The other replicas, which have every record, come back. Now the leader stops by itself.
		for _, b := range c.Brokers() {
			if b != damaged {
				require.NoError(t, b.Start())
			}
		}
		c.Must(brokersim.NewLeader("orders", 0, damaged.ID()))
		clustertest.RequireFailed(t, c, damaged, "its checksum is wrong")
		require.Equal(t, l.Acked, clustertest.Consume(t, c, len(l.Acked)))
		require.NoError(t, damaged.Start())
		l.RequireReplicasEqual(t)
		require.Empty(t, clustertest.UncleanElections(t, c))
	}, clustertest.Orders())
}

// fetchOne asks for the batch at an offset of orders-0.
func fetchOne(offset int64) *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.MaxBytes, req.SessionEpoch = 12, 1, -1
	p := kmsg.NewFetchRequestTopicPartition()
	p.FetchOffset, p.PartitionMaxBytes = offset, 1
	req.Topics = []kmsg.FetchRequestTopic{{Topic: "orders", Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	return req
}
