package brokersim

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/internal/base/wording"
	"github.com/brokersim/brokersim/metadata"
)

// A Cond reports whether a condition holds in a snapshot. If it does not, why
// says what is missing, in words that fit after "waiting for".
type Cond func(Snapshot) (ok bool, why string)

// FullISR holds when every broker is up and unfenced, every partition has a leader that serves clients, and every
// assigned replica is in sync.
func FullISR() Cond {
	return inSync(func(p PartitionState) bool { return len(p.ISR) == len(p.Assigned) })
}

// fullISRExceptMoves reports whether every replica is in sync, except those that a reassignment is adding or
// removing. New waits only for this, because a throttled reassignment from an earlier run of the cluster may take
// hours.
func fullISRExceptMoves(p PartitionState) bool {
	inSyncOrMoving := slices.Concat(p.ISR, p.Adding, p.Removing)
	return !slices.ContainsFunc(p.Assigned, func(id int32) bool { return !slices.Contains(inSyncOrMoving, id) })
}

// inSync holds when every broker is up and unfenced, and every partition has a leader and satisfies full.
func inSync(full func(PartitionState) bool) Cond {
	return func(s Snapshot) (bool, string) {
		for _, b := range s.Brokers {
			if ok, why := Registered(b.ID, Unfenced)(s); !ok {
				return false, why
			}
		}
		for _, p := range s.Partitions {
			if ok, why := hasLeader(p); !ok {
				return false, why
			}
			if !full(p) {
				return false, fmt.Sprintf("a full ISR of %s-%d: it is %v of %v", p.Topic, p.Partition, p.ISR, p.Assigned)
			}
		}
		return true, ""
	}
}

// ISR holds when exactly these brokers are in the partition's ISR, in any order.
func ISR(topic string, partition int32, brokers ...int32) Cond {
	want := slices.Sorted(slices.Values(brokers))
	return onPartition(topic, partition, func(p PartitionState) (bool, string) {
		return slices.Equal(slices.Sorted(slices.Values(p.ISR)), want),
			fmt.Sprintf("ISR %v of %s-%d: it is %v", want, topic, partition, p.ISR)
	}).withBrokerHint(brokers...)
}

// InISR holds when the broker is in the partition's ISR.
func InISR(topic string, partition int32, broker int32) Cond {
	return onPartition(topic, partition, func(p PartitionState) (bool, string) {
		return slices.Contains(p.ISR, broker),
			fmt.Sprintf("broker %d to join the ISR of %s-%d: it is %v", broker, topic, partition, p.ISR)
	}).withBrokerHint(broker)
}

// NotInISR holds when the broker is not in the partition's ISR.
func NotInISR(topic string, partition int32, broker int32) Cond {
	return onPartition(topic, partition, func(p PartitionState) (bool, string) {
		return !slices.Contains(p.ISR, broker),
			fmt.Sprintf("broker %d to leave the ISR of %s-%d: it is %v", broker, topic, partition, p.ISR)
	})
}

// NewLeader holds when the partition has a leader that serves clients and whose id differs from the argument not.
func NewLeader(topic string, partition int32, not int32) Cond {
	return onPartition(topic, partition, func(p PartitionState) (bool, string) {
		if p.Leader == not {
			return false, fmt.Sprintf("a leader of %s-%d other than broker %d", topic, partition, not)
		}
		return hasLeader(p)
	})
}

// LedBy holds when the broker leads the partition and serves clients as its leader.
func LedBy(topic string, partition int32, broker int32) Cond {
	return onPartition(topic, partition, func(p PartitionState) (bool, string) {
		if p.Leader != broker {
			return false, fmt.Sprintf("broker %d to lead %s-%d: broker %d does", broker, topic, partition, p.Leader)
		}
		return hasLeader(p)
	}).withBrokerHint(broker)
}

// HasLeader holds when some broker leads the partition and serves clients as its leader.
func HasLeader(topic string, partition int32) Cond {
	return onPartition(topic, partition, hasLeader)
}

// NoLeader holds when the partition has no leader.
func NoLeader(topic string, partition int32) Cond {
	return onPartition(topic, partition, func(p PartitionState) (bool, string) {
		return p.Leader < 0, fmt.Sprintf("%s-%d to lose its leader: broker %d leads", topic, partition, p.Leader)
	})
}

// Replicated holds when every assigned replica has the records below offset and the
// leader's high watermark has reached offset, so that those records are committed.
func Replicated(topic string, partition int32, offset int64) Cond {
	return onPartition(topic, partition, func(p PartitionState) (bool, string) {
		for _, id := range p.Assigned {
			r, ok := p.Replica(id)
			if !ok {
				return false, fmt.Sprintf("%s-%d up to offset %d on broker %d: no replica runs there", topic, partition, offset, id)
			}
			if r.LEO < offset {
				return false, fmt.Sprintf("%s-%d up to offset %d on broker %d: its log ends at %d", topic, partition, offset, id, r.LEO)
			}
		}
		return highWatermarkReached(p, offset)
	})
}

// Committed holds when the leader's high watermark has reached offset, so that
// all records below it are committed.
func Committed(topic string, partition int32, offset int64) Cond {
	return onPartition(topic, partition, func(p PartitionState) (bool, string) { return highWatermarkReached(p, offset) })
}

// Registered holds when the broker's registration at the coordinator is in the given state. A broker whose process
// is down never counts as unfenced, even if the coordinator has not fenced it yet. A restarted broker does not
// count as unfenced while the registration is still that of its previous process.
func Registered(broker int32, as Registration) Cond {
	return func(s Snapshot) (bool, string) {
		b, ok := s.Broker(broker)
		if !ok {
			return false, fmt.Sprintf("broker %d to be %s: %s", broker, as, s.noBrokerHint(broker))
		}
		if as == Unfenced && !b.Process.Up() {
			return false, strings.TrimSuffix(fmt.Sprintf("broker %d to be unfenced: its process is %s: %s", broker, b.Process, b.Failure), ": ")
		}
		if as == Unfenced && b.Registration == Unfenced && b.Offset < b.Epoch {
			return false, fmt.Sprintf("broker %d to be unfenced: its new process has not caught up with its own registration", broker)
		}
		return b.Registration == as, fmt.Sprintf("broker %d to be %s: it is %s", broker, as, b.Registration)
	}
}

// ActiveCoordinator holds when some coordinator node is active.
func ActiveCoordinator() Cond {
	return func(s Snapshot) (bool, string) { return s.Quorum.Active != "", "an active coordinator" }
}

// All holds when every one of the conditions holds.
func All(conds ...Cond) Cond {
	return func(s Snapshot) (bool, string) {
		for _, cond := range conds {
			if ok, why := cond(s); !ok {
				return false, why
			}
		}
		return true, ""
	}
}

// Any holds when at least one of the conditions holds.
func Any(conds ...Cond) Cond {
	return func(s Snapshot) (bool, string) {
		var whys []string
		for _, cond := range conds {
			ok, why := cond(s)
			if ok {
				return true, ""
			}
			whys = append(whys, why)
		}
		if len(conds) == 0 {
			whys = []string{"Any() without conditions, which never holds"}
		}
		return false, strings.Join(whys, ", or ")
	}
}

// Not holds when cond does not. The argument what describes the awaited state, for the error of [Cluster.Wait].
func Not(cond Cond, what string) Cond {
	return func(s Snapshot) (bool, string) {
		ok, _ := cond(s)
		return !ok, what
	}
}

func onPartition(topic string, partition int32, check func(PartitionState) (bool, string)) Cond {
	return func(s Snapshot) (bool, string) {
		p, ok := s.Partition(topic, partition)
		if !ok {
			return false, fmt.Sprintf("%s-%d to exist%s", topic, partition, s.partitionHint(topic))
		}
		return check(p)
	}
}

func hasLeader(p PartitionState) (bool, string) {
	if p.Leader < 0 {
		return false, fmt.Sprintf("a leader of %s-%d: it has none", p.Topic, p.Partition)
	}
	if r, ok := p.Replica(p.Leader); !ok || !r.Leads || r.LeaderEpoch != p.LeaderEpoch || p.Unannounced {
		return false, fmt.Sprintf("broker %d to start leading %s-%d in epoch %d", p.Leader, p.Topic, p.Partition, p.LeaderEpoch)
	}
	return true, ""
}

func highWatermarkReached(p PartitionState, offset int64) (bool, string) {
	return p.HighWatermark >= offset,
		fmt.Sprintf("the high watermark of %s-%d to reach %d: %s", p.Topic, p.Partition, offset, describeLeaderOffset(p, p.HighWatermark))
}

// describeLeaderOffset says what an offset of the partition's leader is, or why there is none.
func describeLeaderOffset(p PartitionState, offset int64) string {
	switch {
	case offset >= 0:
		return fmt.Sprintf("it is %d", offset)
	case p.Leader < 0:
		return "the partition has no leader"
	}
	return fmt.Sprintf("the partition has no running leader, although broker %d is elected", p.Leader)
}

// TransactionEnded holds when a producer has initialized the transactional id, and every transaction begun with it
// has its marker in all its partitions. A commit is acknowledged to the producer before that. For the cluster, a
// transaction begins with its first record or offset commit.
func TransactionEnded(id string) Cond {
	return func(s Snapshot) (bool, string) {
		t, ok := s.Transaction(id)
		if !ok {
			return false, fmt.Sprintf("a transaction coordinator that knows transactional id %q%s", id, s.transactionHint(id))
		}
		return !t.Open(), fmt.Sprintf("the transaction of %q to end: it is %s in %v", id, t.State, t.Partitions)
	}
}

// TransactionsServed holds when every partition of __transaction_state has been loaded by its transaction
// coordinator, so that no transactional id is missing from the snapshot.
func TransactionsServed() Cond {
	return func(s Snapshot) (bool, string) {
		i := slices.Index(s.transactionsServed, false)
		return i < 0, fmt.Sprintf("a transaction coordinator to load %s-%d", metadata.TransactionsTopic, i)
	}
}

// LastStable holds when the leader's last stable offset has reached offset, so that a read_committed
// consumer gets that far. The marker that ends a transaction takes an offset, too.
func LastStable(topic string, partition int32, offset int64) Cond {
	return func(s Snapshot) (bool, string) {
		return onPartition(topic, partition, func(p PartitionState) (bool, string) {
			why := fmt.Sprintf("the last stable offset of %s-%d to reach %d: %s", topic, partition, offset, describeLeaderOffset(p, p.LastStable))
			if leader, _ := p.Replica(p.Leader); len(leader.Open) > 0 {
				why += ", held by " + s.describeOpen(leader.Open[0])
			}
			return p.LastStable >= offset, why
		})(s)
	}
}

// describeOpen names an open transaction by its transactional id, or else by its producer id.
func (s Snapshot) describeOpen(open OpenTransaction) string {
	for _, t := range s.Transactions {
		if t.ProducerID == open.ProducerID {
			return fmt.Sprintf("the transaction of %q", t.ID)
		}
	}
	return fmt.Sprintf("a transaction of producer %d", open.ProducerID)
}

// ShareStartOffset holds when the start offset of a share group in a partition is at least atLeast, so that all
// records below it are final, and no broker crash can undo that. With atLeast 0 it holds once the group has begun to
// read the partition, after which share.auto.offset.reset=latest skips no further record.
func ShareStartOffset(group, topic string, partition int32, atLeast int64) Cond {
	return onSharePartition(group, topic, partition, func(p SharePartitionState) (bool, string) {
		return p.Start >= atLeast, fmt.Sprintf("share group %s to reach offset %d of %s-%d: its start offset is %d", group, atLeast, topic, partition, p.Start)
	})
}

// ShareDrained holds when every committed record of the topic is final for a share group, and no broker crash can
// undo that. A record is final if it was accepted, rejected, or delivered as often as allowed, and its dead letter, if
// any, is written.
func ShareDrained(group, topic string) Cond {
	return func(s Snapshot) (bool, string) {
		for n := int32(0); ; n++ {
			if _, ok := s.Partition(topic, n); !ok {
				return n > 0, fmt.Sprintf("topic %s to exist%s", topic, s.topicHint(topic))
			}
			ok, why := onSharePartition(group, topic, n, func(p SharePartitionState) (bool, string) {
				return p.Lag == 0, fmt.Sprintf("share group %s to finish %s-%d: its start offset is %d, and its lag %d", group, topic, n, p.Start, p.Lag)
			})(s)
			if !ok {
				return false, why
			}
		}
	}
}

func onSharePartition(group, topic string, partition int32, check func(SharePartitionState) (bool, string)) Cond {
	return func(s Snapshot) (bool, string) {
		p, ok := s.SharePartition(group, topic, partition)
		if !ok || p.Start < 0 {
			return false, fmt.Sprintf("share group %s to fetch from %s-%d, and a share coordinator to serve it%s", group, topic, partition, cmp.Or(s.topicHint(topic), s.groupHint(group)))
		}
		if ok, why := check(p); !ok {
			return false, why
		}
		return !p.Pending, fmt.Sprintf("the in-sync replicas of %s to replicate the newest change of share group %s", metadata.ShareStateTopic, group)
	}
}

// GroupStable holds when the group is Stable, has that many members, and the members own every partition of the
// topics that they subscribe to. Kafka's Stable state alone guarantees less: a group that rebalances cooperatively
// is briefly Stable before all partitions are assigned. With [Strict] it also waits until the group has matched its
// patterns; with [ACLs], until each has one of its topics.
func GroupStable(group string, members int) Cond {
	return onGroup(group, func(s Snapshot, g GroupState) (bool, string) {
		if g.State != "Stable" || len(g.Members) != members {
			return false, fmt.Sprintf("group %s to be Stable with %s: it is %s with %d", group, wording.Plural(members, "member"), g.State, len(g.Members))
		}
		if topic := s.unmatched[group]; topic != "" {
			return false, fmt.Sprintf("group %s to match a member's pattern with %s: Strict delays that, and ACLs may forbid it", group, topic)
		}
		for _, p := range s.Partitions {
			subscribes := func(m GroupMember) bool { return slices.Contains(m.Subscribed, p.Topic) }
			if _, owned := g.Owner(p.Topic, p.Partition); !owned && slices.ContainsFunc(g.Members, subscribes) {
				return false, fmt.Sprintf("a member of group %s to own %s-%d: it is unassigned in generation %d", group, p.Topic, p.Partition, g.Generation)
			}
		}
		return true, ""
	})
}

// GroupKind holds when the group exists and is of that kind: "classic", "consumer" or "share". A classic group becomes
// a consumer group when the first member with group.protocol=consumer joins, and changes back when the last one leaves.
func GroupKind(group, kind string) Cond {
	return onGroup(group, func(_ Snapshot, g GroupState) (bool, string) {
		return g.Kind == kind, fmt.Sprintf("group %s to be a %s group: it is a %s group", group, kind, g.Kind)
	})
}

// GroupEmpty holds when the group exists and has no members.
func GroupEmpty(group string) Cond {
	return onGroup(group, func(_ Snapshot, g GroupState) (bool, string) {
		return g.State == "Empty", fmt.Sprintf("group %s to be Empty: it is %s with %s", group, g.State, wording.Plural(len(g.Members), "member"))
	})
}

// GroupGone holds when the group does not exist and none of its committed offsets is left.
func GroupGone(group string) Cond {
	return func(s Snapshot) (bool, string) {
		if g, ok := s.Group(group); ok {
			return false, fmt.Sprintf("group %s to be gone: it is %s with %s", group, g.State, wording.Plural(len(g.Offsets), "offset"))
		}
		return s.groupIsLoaded(group), fmt.Sprintf("the group coordinator of %s to load its offsets", group)
	}
}

// GroupGeneration holds when the group is in generation atLeast or a later one, whatever its state.
func GroupGeneration(group string, atLeast int32) Cond {
	return onGroup(group, func(_ Snapshot, g GroupState) (bool, string) {
		return g.Generation >= atLeast, fmt.Sprintf("generation %d of group %s: it is in %d", atLeast, group, g.Generation)
	})
}

// GroupServed holds when the group coordinator has loaded the group's committed offsets and serves the group.
func GroupServed(group string) Cond {
	return onGroup(group, func(_ Snapshot, g GroupState) (bool, string) {
		return g.Offsets != nil, fmt.Sprintf("a group coordinator to serve group %s: FindCoordinator returns %d", group, g.Broker)
	})
}

// OwnedBy holds when the newest assignment of the group gives the partition to a
// member with that client id. It does not tell whether the client knows that already.
func OwnedBy(group, topic string, partition int32, clientID string) Cond {
	return onGroup(group, func(s Snapshot, g GroupState) (bool, string) {
		if slices.ContainsFunc(g.Members, func(m GroupMember) bool { return m.ClientID == clientID && slices.Contains(m.Owns[topic], partition) }) {
			return true, ""
		}
		m, ok := g.Owner(topic, partition)
		owner := fmt.Sprintf("%q does", m.ClientID)
		if !ok {
			owner = "it is unassigned" + s.topicHint(topic)
		}
		return false, fmt.Sprintf("%q to own %s-%d in group %s: %s", clientID, topic, partition, group, owner)
	})
}

// CommittedOffset holds when the group has committed an offset of at least atLeast for the partition, and the
// commit is replicated so that no broker crash can undo it.
func CommittedOffset(group, topic string, partition int32, atLeast int64) Cond {
	at := TopicPartition{topic, partition}
	return onGroup(group, func(s Snapshot, g GroupState) (bool, string) {
		offset, ok := g.Offsets[at]
		switch {
		case g.Offsets == nil:
			return false, fmt.Sprintf("a group coordinator to serve group %s: FindCoordinator returns %d", group, g.Broker)
		case !ok:
			return false, fmt.Sprintf("group %s to commit offset %d of %v: it has committed nothing there%s", group, atLeast, at, s.topicHint(topic))
		case offset >= atLeast && g.Pending:
			return false, fmt.Sprintf("the in-sync replicas of %s to replicate the newest commit of group %s", metadata.OffsetsTopic, group)
		}
		return offset >= atLeast, fmt.Sprintf("group %s to commit offset %d of %v: it is at %d", group, atLeast, at, offset)
	})
}

func onGroup(group string, check func(Snapshot, GroupState) (bool, string)) Cond {
	return func(s Snapshot) (bool, string) {
		g, ok := s.Group(group)
		if !ok {
			return false, fmt.Sprintf("group %s to exist%s", group, cmp.Or(s.groupHint(group), s.otherGroups()))
		}
		return check(s, g)
	}
}
