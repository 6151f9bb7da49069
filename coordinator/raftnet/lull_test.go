package raftnet

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/network"
)

const timeout = time.Second

// A pair is a leader's transport, and a follower that accepts everything unless it refuses.
type pair struct {
	*Transport
	net              *network.Network
	deposed, refuses atomic.Bool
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

// beforeALull runs a test with a follower that knows well that entry 7 is the last, and committed.
func beforeALull(t *testing.T, test func(*testing.T, *pair)) {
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
					rpc.Respond(&raft.AppendEntriesResponse{Success: !p.refuses.Load()}, nil)
				case <-t.Context().Done():
					return
				}
			}
		}()
		p.Transport = start("leader")
		p.sendAtOnce(t, lullAfter, 7, 7)
		test(t, p)
	})
}

func TestWhatEndsALull(t *testing.T) {
	leader, follower := []string{"leader"}, []string{"follower"}
	for name, c := range map[string]struct {
		happen func(*pair) // after a timeout
		took   time.Duration
		err    error
	}{
		"no heartbeat that goes well": {(*pair).heartbeat, lullLasts * timeout, nil},
		"an entry":                    {func(p *pair) { p.Expect() }, timeout, nil},
		"a refusal":                   {func(p *pair) { p.refuses.Store(true); p.heartbeat() }, timeout, nil},
		"a slow link":                 {func(p *pair) { p.net.Latency(leader, follower, timeout/4, 0); p.heartbeat() }, 2 * timeout, nil},
		"a death":                     {func(p *pair) { p.deposed.Store(true); p.net.Host("follower").Kill(); p.heartbeat() }, timeout, errDeposed},
		"the end":                     {func(p *pair) { p.deposed.Store(true); p.Close() }, timeout, errDeposed},
	} {
		beforeALull(t, func(t *testing.T, p *pair) {
			time.AfterFunc(timeout, func() { c.happen(p) })
			took, err := p.send(7, 7)
			require.ErrorIs(t, err, c.err, name)
			require.Equal(t, c.took, took, name)
		})
	}
}

func TestThereIsNoLullWhileAnythingIsUnderWay(t *testing.T) {
	beforeALull(t, func(t *testing.T, p *pair) {
		done := p.Expect()
		p.sendAtOnce(t, 3*lullAfter, 7, 7)
		done()
		p.sendAtOnce(t, 3*lullAfter, 8, 7)
		p.sendAtOnce(t, lullAfter, 8, 8)
	})
}

func TestAFollowerIsHeardInALull(t *testing.T) {
	beforeALull(t, func(t *testing.T, p *pair) {
		go func() { _, _ = p.send(7, 7) }()
		time.Sleep(10 * timeout)
		p.heartbeat()
		require.Equal(t, Progress{7, time.Now()}, p.Progress("follower:1"))
	})
}
