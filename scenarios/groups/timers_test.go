package groups

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
)

// Each timer of a group fires on time, wherever its deadline falls between two heartbeats of the broker.
func TestGroupTimers_FireOnTime(t *testing.T) {
	const session, rebalance, delay = 6 * time.Second, 4 * time.Second, 3 * time.Second
	untilEmpty := func(s *groupScenario) time.Duration {
		began := time.Now()
		s.c.Must(brokersim.GroupEmpty("billing"))
		return time.Since(began)
	}
	joinTakes := func(s *groupScenario, h *rawClient) time.Duration {
		began := time.Now()
		require.NoError(s.t, h.join(s.home))
		return time.Since(began)
	}
	commits := func(pauses ...time.Duration) func(*groupScenario, *rawClient, *rawClient) time.Duration {
		return func(s *groupScenario, a, _ *rawClient) time.Duration {
			a.joinAndCommit(s.home, 1)
			for _, pause := range pauses {
				time.Sleep(pause)
				require.NoError(s.t, a.commit(s.home, a.generation, 2))
			}
			return untilEmpty(s)
		}
	}
	for name, c := range map[string]struct {
		want    time.Duration
		measure func(s *groupScenario, a, b *rawClient) time.Duration
	}{
		"session after a commit":        {session, commits()},
		"session after two commits":     {session, commits(900 * time.Millisecond)},
		"session after several commits": {session, commits(700*time.Millisecond, 700*time.Millisecond, 10*time.Millisecond)},
		"session after commits and a heartbeat": {session, func(s *groupScenario, a, _ *rawClient) time.Duration {
			a.joinAndCommit(s.home, 1)
			time.Sleep(100 * time.Millisecond)
			require.NoError(s.t, a.commit(s.home, a.generation, 2))
			time.Sleep(500 * time.Millisecond)
			require.NoError(s.t, a.heartbeat(s.home))
			return untilEmpty(s)
		}},
		"session after another coordinator node became active": {session, func(s *groupScenario, a, _ *rawClient) time.Duration {
			a.joinAndCommit(s.home, 1)
			old := s.c.Coordinator().Active()
			require.NoError(s.t, old.Kill())
			time.Sleep(3 * time.Second)
			require.NoError(s.t, old.Start())
			require.NoError(s.t, a.heartbeat(s.home))
			return untilEmpty(s)
		}},
		"session after the broker restarted": {session, func(s *groupScenario, a, _ *rawClient) time.Duration {
			a.joinAndCommit(s.home, 1)
			s.restart()
			require.NoError(s.t, retry(func() error { return a.heartbeat(s.home) }))
			return untilEmpty(s)
		}},
		"initial delay": {delay, func(s *groupScenario, a, _ *rawClient) time.Duration { return joinTakes(s, a) }},
		"initial delay extended up to the rebalance timeout": {rebalance, func(s *groupScenario, a, b *rawClient) time.Duration {
			joined := make(chan error, 1)
			time.AfterFunc(time.Second, func() { joined <- b.join(s.home) })
			took := joinTakes(s, a)
			require.NoError(s.t, <-joined)
			return took
		}},
		"rebalance timeout for JoinGroup": {rebalance, func(s *groupScenario, a, b *rawClient) time.Duration {
			a.joinAndCommit(s.home, 1)
			return joinTakes(s, b)
		}},
		"rebalance timeout for SyncGroup": {rebalance, func(s *groupScenario, a, _ *rawClient) time.Duration {
			joinTakes(s, a)
			return untilEmpty(s)
		}},
	} {
		for _, interval := range []int{200, 2000} {
			t.Run(fmt.Sprintf("%s/heartbeat=%dms", name, interval), func(t *testing.T) {
				withOneBroker(t, func(s *groupScenario, _ *kadm.Client) {
					for _, phase := range []time.Duration{30 * time.Millisecond, 1270 * time.Millisecond} {
						time.Sleep(phase)
						a, b := s.rawClient(), s.rawClient()
						a.session, a.rebalance, b.session, b.rebalance = session, rebalance, session, rebalance
						require.InDelta(s.t, c.want.Seconds(), c.measure(s, a, b).Seconds(), 0.05)
						untilEmpty(s)
					}
				}, brokersim.BrokerConfig("group.initial.rebalance.delay.ms=3000", "broker.session.timeout.ms=9000",
					fmt.Sprint("broker.heartbeat.interval.ms=", interval)))
			})
		}
	}
}

// If the active coordinator cannot reach the broker through the metadata fetch, the broker's next heartbeat
// ends the session.
func TestSession_EndsWhileMetadataFetchesAreHeld(t *testing.T) {
	withOneBroker(t, func(s *groupScenario, _ *kadm.Client) {
		a := s.rawClient()
		a.session = 6 * time.Second
		a.joinAndCommit(s.home, 1)
		began := time.Now()
		defer s.intercept(s.home, kmsg.Fetch, brokersim.HoldRequest).Heal()
		s.c.Must(brokersim.GroupEmpty("billing"))
		require.InDelta(s.t, 6.1, time.Since(began).Seconds(), 0.15)
	})
}

// A commit counts as a heartbeat even if its report fails at first.
func TestSession_CountsFromACommitWhoseFirstReportIsLost(t *testing.T) {
	withOneBroker(t, func(s *groupScenario, _ *kadm.Client) {
		a := s.rawClient()
		a.session = 6 * time.Second
		a.joinAndCommit(s.home, 1)
		time.Sleep(3 * time.Second)
		reports := s.intercept(s.home, kmsg.Envelope, brokersim.DropRequest)
		require.NoError(s.t, a.commit(s.home, a.generation, 2))
		began := time.Now()
		time.Sleep(500 * time.Millisecond)
		reports.Heal()
		s.c.Must(brokersim.GroupEmpty("billing"))
		require.InDelta(s.t, 6.6, time.Since(began).Seconds(), 0.6)
	})
}
