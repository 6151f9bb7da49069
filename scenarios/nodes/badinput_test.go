package nodes

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/wire"
)

// A cluster under load receives every kind of invalid input. Each request gets the expected error, and the cluster stays
// healthy: no acknowledged record is lost, no handler panics, no broker is fenced, and no goroutine leaks.
func TestBadInputLeavesClusterHealthy(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) { sendAllBadInput(t) })
}

func TestBadInputOverSockets(t *testing.T) { sendAllBadInput(t) }

func sendAllBadInput(t *testing.T, opts ...brokersim.Option) {
	warningLog := &warningLog{}
	c := brokertest.Start(t, append(opts, brokersim.Logger(slog.New(warningLog)),
		brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"), brokersim.Topic("bin", 1, 3, "max.message.bytes=2000"))...)
	before := c.Snapshot()
	l := clustertest.StartLoad(t, c)
	for _, b := range c.Brokers() {
		sendInvalidFrames(t, c, b.Addr())
		sendCorruptedRequests(t, c, b.Addr())
		sendWrongRequests(t, c, b.Addr())
	}
	l.Stop()
	require.Empty(t, l.Failed)
	l.RequireAckedKept(t)
	after := c.Snapshot()
	for i, b := range after.Brokers {
		require.Equal(t, before.Brokers[i].Epoch, b.Epoch, "broker %d was fenced", b.ID)
		require.Equal(t, brokersim.Running, b.Process)
	}
	require.Equal(t, before.Partitions[1].LeaderEpoch, after.Partitions[1].LeaderEpoch)
	require.Empty(t, warningLog.about("panicked"))
	require.Zero(t, c.Partition("bin", 0).HighWatermark, "nothing of it got into a log")
}

// sendInvalidFrames sends bytes that are not a valid request. The connection ends: the
// broker closes it, unless the client has hung up in the middle of a frame.
func sendInvalidFrames(t *testing.T, c *brokertest.C, addr string) {
	header := func(key, version int16, body ...byte) []byte {
		b := binary.BigEndian.AppendUint16(nil, uint16(key))
		b = binary.BigEndian.AppendUint16(b, uint16(version))
		return append(append(b, 0, 0, 0, 9, 0xff, 0xff), body...)
	}
	frame := func(b []byte) []byte { return append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...) }
	for name, bad := range map[string]struct {
		bytes []byte
		leave bool
	}{
		"unknown key":                      {bytes: frame(header(999, 0))},
		"API key of the internal listener": {bytes: frame(header(kmsg.AlterPartition.Int16(), 2))},
		"unknown version":                  {bytes: frame(header(kmsg.Metadata.Int16(), 99))},
		"version not accepted":             {bytes: frame(header(kmsg.Produce.Int16(), 2))},
		"oversized":                        {bytes: binary.BigEndian.AppendUint32(nil, 100<<20+1)},
		"negative length":                  {bytes: []byte{0xff, 0xff, 0xff, 0xff}},
		"empty":                            {bytes: frame(nil)},
		"no body":                          {bytes: frame(header(kmsg.Metadata.Int16(), 12))},
		"hostile count":                    {bytes: frame(header(kmsg.Metadata.Int16(), 1, 0x7f, 0xff, 0xff, 0xff))},
		"HTTP":                             {bytes: []byte("GET / HTTP/1.1\r\nHost: kafka\r\n\r\n")},
		"TLS":                              {bytes: []byte("\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03 and so on")},
		"cut off":                          {bytes: frame(header(kmsg.Metadata.Int16(), 1, 0, 0, 0, 0))[:9], leave: true},
		"length cut off":                   {bytes: []byte{0, 0}, leave: true},
		"nothing":                          {leave: true},
	} {
		conn, err := c.Dial(t.Context(), "tcp", addr)
		require.NoError(t, err)
		_, err = conn.Write(bad.bytes)
		require.NoError(t, err, name)
		if !bad.leave {
			require.NoError(t, conn.SetReadDeadline(time.Now().Add(10*time.Second)))
			n, err := io.Copy(io.Discard, conn)
			require.Zero(t, n, name)
			if err != nil { // a socket that is closed with unread data ends with a reset
				require.NotErrorIs(t, err, context.DeadlineExceeded, name)
				require.False(t, err.(net.Error).Timeout(), "%s: the connection stays open", name)
			}
		}
		require.NoError(t, conn.Close())
	}
	// Only ApiVersions is answered, in version 0, and the connection stays open.
	conn, err := c.Dial(t.Context(), "tcp", addr)
	require.NoError(t, err)
	defer conn.Close()
	for range 2 {
		_, err = conn.Write(frame(header(kmsg.ApiVersions.Int16(), 99)))
		require.NoError(t, err)
		answer := make([]byte, 10)
		_, err = io.ReadFull(conn, answer)
		require.NoError(t, err)
		require.Equal(t, kerr.UnsupportedVersion.Code, int16(binary.BigEndian.Uint16(answer[8:])))
		_, err = io.CopyN(io.Discard, conn, int64(binary.BigEndian.Uint32(answer))-6)
		require.NoError(t, err)
	}
}

// sendCorruptedRequests sends requests of every kind with some bytes changed or with their end missing. It ignores the
// responses.
func sendCorruptedRequests(t *testing.T, c *brokertest.C, addr string) {
	rng := rand.New(rand.NewPCG(7, 7))
	for _, req := range wrongRequests(c) {
		for range 3 {
			frame := wire.AppendRequest(nil, wire.Header{CorrelationID: 1}, req.req)
			for range 1 + rng.IntN(3) {
				frame[8+rng.IntN(len(frame)-8)] = byte(rng.Uint32())
			}
			if rng.IntN(3) == 0 {
				frame = frame[:8+rng.IntN(len(frame)-8)]
				binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
			}
			conn, err := c.Dial(t.Context(), "tcp", addr)
			require.NoError(t, err)
			_, err = conn.Write(frame)
			require.NoError(t, err)
			require.NoError(t, conn.SetReadDeadline(time.Now().Add(20*time.Millisecond)))
			conn.Read(make([]byte, 1))
			require.NoError(t, conn.Close())
		}
	}
}

// sendWrongRequests sends requests that are well formed but invalid, and checks the errors.
func sendWrongRequests(t *testing.T, c *brokertest.C, addr string) {
	cl := wire.NewClient(wire.ClientConfig{Dial: func(ctx context.Context) (net.Conn, error) { return c.Dial(ctx, "tcp", addr) }})
	defer cl.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	leads := c.Leader("bin", 0).Addr() == addr
	for _, bad := range wrongRequests(c) {
		resp, err := cl.Do(ctx, bad.req)
		require.NoError(t, err, bad.name)
		code := bad.code(resp)
		if bad.atLeader && !leads {
			require.Equal(t, kerr.NotLeaderForPartition, kerr.ErrorForCode(code), bad.name)
			continue
		}
		require.Equal(t, bad.want, kerr.ErrorForCode(code), bad.name)
	}
}

// Invalid requests to the internal listeners are rejected, for example the registration of a second process with a
// running broker's id.
func TestBadInputBetweenNodes(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		warningLog := &warningLog{}
		c := brokertest.Start(t, brokersim.Logger(slog.New(warningLog)), brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		before := c.Snapshot()
		l := clustertest.StartLoad(t, c)
		for _, port := range []int{9090, 9091} {
			for i := range 3 {
				sendGarbage(t, c, fmt.Sprintf("coordinator-%d:%d", i+1, port))
			}
		}
		sendGarbage(t, c, "broker-1:9090")
		active := c.Coordinator().Active().Name() + ":9090"
		cl := wire.NewClient(wire.ClientConfig{Dial: func(ctx context.Context) (net.Conn, error) { return c.Dial(ctx, "tcp", active) }})
		defer cl.Close()

		again := kmsg.NewPtrBrokerRegistrationRequest()
		again.BrokerID, again.IncarnationID, again.ClusterID = 1, [16]byte{9}, clusterID(t, c)
		again.Listeners = []kmsg.BrokerRegistrationRequestListener{{Name: "INTERNAL", Host: "evil", Port: 1}}
		resp, err := cl.Do(t.Context(), again)
		require.NoError(t, err)
		require.Equal(t, kerr.DuplicateBrokerRegistration, kerr.ErrorForCode(resp.(*kmsg.BrokerRegistrationResponse).ErrorCode))

		beat := kmsg.NewPtrBrokerHeartbeatRequest()
		beat.BrokerID, beat.BrokerEpoch, beat.WantFence = 1, 1<<40, true
		resp, err = cl.Do(t.Context(), beat)
		require.NoError(t, err)
		require.Equal(t, kerr.StaleBrokerEpoch, kerr.ErrorForCode(resp.(*kmsg.BrokerHeartbeatResponse).ErrorCode))

		time.Sleep(5 * time.Second)
		l.Stop()
		require.Empty(t, l.Failed)
		l.RequireAckedKept(t)
		after := c.Snapshot()
		require.Equal(t, before.Quorum.Epoch, after.Quorum.Epoch, "no election was caused")
		for i, b := range after.Brokers {
			require.Equal(t, before.Brokers[i], brokersim.BrokerState{ID: b.ID, Rack: b.Rack, Process: b.Process,
				Registration: b.Registration, Epoch: b.Epoch, Offset: before.Brokers[i].Offset})
		}
		require.Empty(t, warningLog.about("panicked"))
	})
}

// sendGarbage sends random bytes, with and without a frame's length prefix.
func sendGarbage(t *testing.T, c *brokertest.C, addr string) {
	rng := rand.New(rand.NewPCG(uint64(len(addr)), 3))
	for i := range 60 {
		garbage := make([]byte, 1+rng.IntN(200))
		for i := range garbage {
			garbage[i] = byte(rng.Uint32())
		}
		switch i % 3 {
		case 0: // the byte that Raft's transport reads as the kind of a message
			garbage[0] = byte(i / 3 % 6)
		case 1:
			garbage = append(binary.BigEndian.AppendUint32(nil, uint32(len(garbage))), garbage...)
		}
		conn, err := c.Dial(t.Context(), "tcp", addr)
		require.NoError(t, err)
		_, err = conn.Write(garbage)
		require.NoError(t, err)
		require.NoError(t, conn.SetReadDeadline(time.Now().Add(time.Millisecond)))
		conn.Read(make([]byte, 1))
		require.NoError(t, conn.Close())
	}
}

func clusterID(t *testing.T, c *brokertest.C) string {
	resp, err := kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), clustertest.Client(t, c))
	require.NoError(t, err)
	return *resp.ClusterID
}

// warningLog is a log handler that collects the nodes' warnings.
type warningLog struct {
	mu   sync.Mutex
	said []string
}

func (l *warningLog) Enabled(_ context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn
}
func (l *warningLog) WithAttrs([]slog.Attr) slog.Handler { return l }
func (l *warningLog) WithGroup(string) slog.Handler      { return l }
func (l *warningLog) Handle(_ context.Context, r slog.Record) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	var b strings.Builder
	b.WriteString(r.Message)
	r.Attrs(func(a slog.Attr) bool { fmt.Fprintf(&b, " %v", a); return true })
	l.said = append(l.said, b.String())
	return nil
}

func (l *warningLog) about(word string) (some []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, s := range l.said {
		if strings.Contains(s, word) {
			some = append(some, s)
		}
	}
	return some
}
