package brokersim

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/metadata"
)

// DumpBrief is like [Cluster.Dump], but lists only the unhealthy parts of the cluster. One line counts the healthy
// ones: nodes that are running and unfenced, partitions whose replicas are all in sync and equally long, stable
// groups without lag, and transactions that have ended.
func (c *Cluster) DumpBrief(w io.Writer) {
	s := c.Snapshot()
	unhealthy := s
	var healthy summary
	unhealthy.Quorum.Nodes = filterUnhealthy(&healthy, "coordinator node", s.Quorum.Nodes, func(n NodeState) bool {
		return n.Process == Running && s.Quorum.Active != ""
	})
	unhealthy.Brokers = filterUnhealthy(&healthy, "broker", s.Brokers, func(b BrokerState) bool { return b.Process == Running && b.Registration == Unfenced })
	partitions := filterUnhealthy(&healthy, "partition", s.Partitions, PartitionState.healthy)
	unhealthy.Groups = filterUnhealthy(&healthy, "group", s.Groups, s.caughtUp)
	unhealthy.Transactions = filterUnhealthy(&healthy, "transactional id", s.Transactions, func(x TransactionState) bool { return !x.Open() })

	var b bytes.Buffer
	fmt.Fprintf(&b, "healthy: %s\n", strings.Join(healthy, ", "))
	dumpHighWatermarks(&b, s.Partitions)
	dumpNodes(&b, unhealthy)
	dumpSomePartitions(&b, partitions)
	dumpGroups(&b, unhealthy)
	dumpTransactions(&b, unhealthy)
	c.dumpFaults(&b, s)
	_, _ = w.Write(b.Bytes()) // as in Dump
}

// A summary has one entry for each kind of object that says how many are healthy, as in "2 of 3 brokers".
type summary []string

// filterUnhealthy returns the unhealthy elements of all, and adds the count of the healthy ones to the summary.
func filterUnhealthy[T any](to *summary, kind string, all []T, healthy func(T) bool) []T {
	unhealthy := slices.DeleteFunc(slices.Clone(all), healthy)
	if len(all) > 0 {
		*to = append(*to, fmt.Sprintf("%d of %s", len(all)-len(unhealthy), plural(len(all), kind)))
	}
	return unhealthy
}

func (p PartitionState) healthy() bool {
	led, _ := hasLeader(p)
	return led && !p.reassigning() && len(p.ISR) == len(p.Assigned) &&
		!slices.ContainsFunc(p.Replicas, func(r ReplicaState) bool { return r.LEO != p.HighWatermark })
}

// caughtUp reports whether a group is stable and has no lag in the partitions that its members own.
func (s Snapshot) caughtUp(g GroupState) bool {
	for _, m := range g.Members {
		for topic, numbers := range m.Owns {
			for _, n := range numbers {
				if p, _ := s.Partition(topic, n); g.Offsets[TopicPartition{Topic: topic, Partition: n}] != p.HighWatermark {
					return false
				}
			}
		}
	}
	return g.State == "Stable" && g.Offsets != nil
}

// dumpHighWatermarks writes the high watermarks of non-internal partitions on one line, which shows whether any
// records arrived.
func dumpHighWatermarks(w io.Writer, all []PartitionState) {
	const most = 12
	var ends []string
	for _, p := range all {
		if !metadata.InternalTopic(p.Topic) && p.HighWatermark >= 0 {
			ends = append(ends, fmt.Sprintf("%s-%d %d", p.Topic, p.Partition, p.HighWatermark))
		}
	}
	if len(ends) > most {
		ends = append(ends[:most], fmt.Sprintf("and %d more", len(ends)-most))
	}
	if len(ends) > 0 {
		fmt.Fprintf(w, "high watermarks: %s\n", strings.Join(ends, ", "))
	}
}

// dumpSomePartitions writes a few unhealthy partitions of each topic and counts the rest, because one dead broker
// affects many partitions in the same way. Leaderless partitions come first. For an internal topic, only those are
// listed.
func dumpSomePartitions(w io.Writer, unhealthy []PartitionState) {
	const most = 3
	var some []PartitionState
	shown, left := map[string]int{}, map[string]int{}
	for _, withLeader := range []bool{false, true} {
		for _, p := range unhealthy {
			switch led, _ := hasLeader(p); {
			case led != withLeader:
			case shown[p.Topic] == most || led && metadata.InternalTopic(p.Topic):
				left[p.Topic]++
			default:
				shown[p.Topic]++
				some = append(some, p)
			}
		}
	}
	dumpPartitions(w, some)
	for _, topic := range slices.Sorted(maps.Keys(left)) {
		fmt.Fprintf(w, "%s: %s not shown\n", topic, plural(left[topic], "unhealthy partition"))
	}
}
