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

// DumpBrief is [Cluster.Dump] for what is amiss. One line sums up what is well: nodes that run and are
// unfenced, partitions whose replicas are all in sync and equally long, stable groups that have committed
// everything, transactions that have ended.
func (c *Cluster) DumpBrief(w io.Writer) {
	s := c.Snapshot()
	amiss := s
	var well summary
	amiss.Quorum.Nodes = sift(&well, "coordinator nodes", s.Quorum.Nodes, func(n NodeState) bool {
		return n.Process == Running && s.Quorum.Active != ""
	})
	amiss.Brokers = sift(&well, "brokers", s.Brokers, func(b BrokerState) bool { return b.Process == Running && b.Registration == Unfenced })
	partitions := sift(&well, "partitions", s.Partitions, PartitionState.well)
	amiss.Groups = sift(&well, "groups", s.Groups, s.caughtUp)
	amiss.Transactions = sift(&well, "transactional ids", s.Transactions, func(x TransactionState) bool { return !x.Open() })

	var b bytes.Buffer
	fmt.Fprintf(&b, "well: %s\n", strings.Join(well, ", "))
	dumpEnds(&b, s.Partitions)
	dumpNodes(&b, amiss)
	dumpSomePartitions(&b, partitions)
	dumpGroups(&b, amiss)
	dumpTransactions(&b, amiss)
	c.dumpFaults(&b, s)
	_, _ = w.Write(b.Bytes()) // as in Dump
}

// A summary counts what is well, kind by kind.
type summary []string

// sift adds to the summary how many of all are well, and returns the others.
func sift[T any](to *summary, kind string, all []T, well func(T) bool) []T {
	amiss := slices.DeleteFunc(slices.Clone(all), well)
	if len(all) > 0 {
		*to = append(*to, fmt.Sprintf("%d of %d %s", len(all)-len(amiss), len(all), kind))
	}
	return amiss
}

func (p PartitionState) well() bool {
	led, _ := hasLeader(p)
	return led && !p.moves() && len(p.ISR) == len(p.Assigned) &&
		!slices.ContainsFunc(p.Replicas, func(r ReplicaState) bool { return r.LEO != p.HighWatermark })
}

// caughtUp reports whether a group is stable and has committed all that its members own.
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

// dumpEnds writes in one line how far the users' partitions have come: did anything arrive at all?
func dumpEnds(w io.Writer, all []PartitionState) {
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

// dumpSomePartitions writes a few partitions of each topic and counts the rest, because one dead broker
// ails them all alike. Those without a leader come first, and of an internal topic no others.
func dumpSomePartitions(w io.Writer, amiss []PartitionState) {
	const most = 3
	var some []PartitionState
	shown, left := map[string]int{}, map[string]int{}
	for _, turn := range []bool{false, true} {
		for _, p := range amiss {
			switch led, _ := hasLeader(p); {
			case led != turn:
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
		fmt.Fprintf(w, "%s: amiss and not shown: %d of its partitions\n", topic, left[topic])
	}
}
