package raftnet

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/network"
)

const timeout = time.Second

// A pair is a leader's transport and a follower that accepts every request unless rejects is set.
type pair struct {
	*Transport
	net              *network.Network
	deposed, rejects atomic.Bool
}

// send returns how long a request without entries took. Zeros make a heartbeat.
func (p *pair) send(last, committed uint64) (time.Duration, error) {
	began := time.Now()
	req := &raft.AppendEntriesRequest{Term: 1, PrevLogEntry: last, LeaderCommitIndex: committed}
	err := p.AppendEntries("", "follower:1", req, new(raft.AppendEntriesResponse))
	return time.Since(began), err
}

func (p *pair) heartbeat() { _, _ = p.send(0, 0) }

func (p *pair) sendAtOnce(t *testing.T, times int, last, committed uint64) {
	for range times {
		took, err := p.send(last, committed)
		require.NoError(t, err)
		require.Zero(t, took)
	}
}

// withSyncedFollower runs a test in which the follower is about to become quiescent: it has accepted several times
// that entry 7 is the last one and is committed.
func withSyncedFollower(t *testing.T, test func(*testing.T, *pair)) {
	synctest.Test(t, func(t *testing.T) {
		p := &pair{net: network.New(1)}
		defer p.net.Close()
		start := func(host string) *Transport {
			l, err := p.net.Host(host).Listen(host+":1", false)
			require.NoError(t, err)
			tr := New(Config{l, host + ":1", p.net.Host(host).DialContext, timeout, func(uint64) bool { return !p.deposed.Load() }})
			t.Cleanup(func() { tr.Close() })
			return tr
		}
		follower := start("follower")
		go func() {
			for {
				select {
				case rpc := <-follower.Consumer():
					rpc.Respond(&raft.AppendEntriesResponse{Success: !p.rejects.Load()}, nil)
				case <-t.Context().Done():
					return
				}
			}
		}()
		p.Transport = start("leader")
		p.sendAtOnce(t, quiesceAfter, 7, 7)
		test(t, p)
	})
}

func TestQuiescence_EndConditions(t *testing.T) {
	leader, follower := []string{"leader"}, []string{"follower"}
	for name, c := range map[string]struct {
		happen func(*pair) // called one timeout after the request is sent
		took   time.Duration
		err    error
	}{
		"not a successful heartbeat": {(*pair).heartbeat, maxQuiescence * timeout, nil},
		"an entry":                   {func(p *pair) { p.Expect() }, timeout, nil},
		"a rejection":                {func(p *pair) { p.rejects.Store(true); p.heartbeat() }, timeout, nil},
		"a slow link":                {func(p *pair) { p.net.Latency(leader, follower, timeout/4, 0); p.heartbeat() }, 2 * timeout, nil},
		"a killed follower":          {func(p *pair) { p.deposed.Store(true); p.net.Host("follower").Kill(); p.heartbeat() }, timeout, errDeposed},
		"a closed transport":         {func(p *pair) { p.deposed.Store(true); p.Close() }, timeout, errDeposed},
	} {
		withSyncedFollower(t, func(t *testing.T, p *pair) {
			time.AfterFunc(timeout, func() { c.happen(p) })
			took, err := p.send(7, 7)
			require.ErrorIs(t, err, c.err, name)
			require.Equal(t, c.took, took, name)
		})
	}
}

func TestQuiescence_NotWhileEntriesAreInFlight(t *testing.T) {
	withSyncedFollower(t, func(t *testing.T, p *pair) {
		done := p.Expect()
		p.sendAtOnce(t, 3*quiesceAfter, 7, 7)
		done()
		p.sendAtOnce(t, 3*quiesceAfter, 8, 7)
		p.sendAtOnce(t, quiesceAfter, 8, 8)
	})
}

func TestQuiescence_HeartbeatsUpdateProgress(t *testing.T) {
	withSyncedFollower(t, func(t *testing.T, p *pair) {
		go func() { _, _ = p.send(7, 7) }()
		time.Sleep(10 * timeout)
		p.heartbeat()
		require.Equal(t, Progress{7, time.Now()}, p.Progress("follower:1"))
	})
}
