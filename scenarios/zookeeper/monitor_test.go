package zookeeper

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brokersim/brokersim/coordinator/znode"
)

// monitor returns a node's response to mntr, by key without "zk_".
func (s *scenario) monitor(node int32) map[string]string {
	h := s.dial(node)
	fmt.Fprintln(h, "mntr")
	text, err := io.ReadAll(h)
	s.NoError(err)
	values := map[string]string{}
	for line := range strings.Lines(string(text)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "\t")
		values[strings.TrimPrefix(key, "zk_")] = value
	}
	return values
}

func TestMonitor_CountsFollowers(t *testing.T) {
	runScenario(t, func(s *scenario) {
		expect := func(n string) {
			for range 3 { // Raft sends less often once the cluster has been idle for a while.
				time.Sleep(3 * time.Second)
				s.Subset(s.monitor(1), map[string]string{"followers": n, "learners": n, "synced_followers": n, "quorum_size": "3"})
			}
		}
		expect("2")
		s.NotContains(s.monitor(2), "synced_followers")
		s.NoError(s.node(3).Kill())
		expect("1")
		s.NoError(s.node(3).Start())
		expect("2")
		s.node(2).Isolate()
		expect("1")
	})
}

func TestMonitor_ReportsLatencies(t *testing.T) {
	runScenario(t, func(s *scenario) {
		h := s.rawClient(1, znode.Session{})
		s.NoError(h.try(getData("/", false)))
		before := s.monitor(1)["approximate_data_size"]
		synctest.Wait() // An entry from the start of the cluster must not be synced before the create.
		defer s.node(1).Disk().Slow(0, 30*time.Millisecond).Heal()
		s.NoError(h.try(creation("/a", znode.Persistent)))
		values := s.monitor(1)
		s.Subset(values, map[string]string{
			"min_latency": "0", "avg_latency": "15.0000", "max_latency": "30", "packets_received": "2", "packets_sent": "2", "outstanding_requests": "0",
		})
		s.Equal([]string{"1", "3"}, []string{before, values["approximate_data_size"]})
	})
}
