package control

import (
	"cmp"
	"maps"
	"slices"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
)

// State is a brokersim.Snapshot for other languages. It is a separate type so that a change to the Go API cannot
// change the JSON keys.
type State struct {
	Seq          uint64        `json:"seq"`
	Coordinator  Coordinator   `json:"coordinator"`
	Brokers      []Broker      `json:"brokers"`
	Partitions   []Partition   `json:"partitions"`
	Groups       []Group       `json:"groups"`
	Transactions []Transaction `json:"transactions"`
	Faults       []Fault       `json:"faults"`
	RocketMQ     string        `json:"rocketmq,omitempty"`
}

// Coordinator is the state of the quorum.
type Coordinator struct {
	Active string `json:"active"`
	Term   uint64 `json:"term"`
	Nodes  []Node `json:"nodes"`
}

// A Node is a coordinator node.
type Node struct {
	Name    string `json:"name"`
	Process string `json:"process"`
	Failure string `json:"failure,omitempty"`
}

// A Broker is a broker's process and registration.
type Broker struct {
	ID           int32  `json:"id"`
	Name         string `json:"name"`
	Rack         string `json:"rack,omitempty"`
	Process      string `json:"process"`
	Failure      string `json:"failure,omitempty"`
	Registration string `json:"registration"`
}

// A Partition is a partition's metadata and its running replicas.
type Partition struct {
	Topic         string    `json:"topic"`
	Partition     int32     `json:"partition"`
	Leader        int32     `json:"leader"`
	LeaderEpoch   int32     `json:"leader_epoch"`
	Assigned      []int32   `json:"assigned"`
	ISR           []int32   `json:"isr"`
	ELR           []int32   `json:"elr"`
	MinISR        int       `json:"min_isr"`
	HighWatermark int64     `json:"high_watermark"`
	LastStable    int64     `json:"last_stable_offset"`
	Replicas      []Replica `json:"replicas"`
}

// A Replica is what a running replica knows about itself.
type Replica struct {
	Broker        int32 `json:"broker"`
	Leads         bool  `json:"leads"`
	LeaderEpoch   int32 `json:"leader_epoch"`
	LogStart      int64 `json:"log_start_offset"`
	LogEnd        int64 `json:"log_end_offset"`
	HighWatermark int64 `json:"high_watermark"`
}

// A Group is a consumer group.
type Group struct {
	ID          string   `json:"id"`
	Type        string   `json:"type"`
	State       string   `json:"state"`
	Generation  int32    `json:"generation"`
	Coordinator int32    `json:"coordinator"`
	Members     []Member `json:"members"`
	Offsets     []Offset `json:"offsets"`
}

// A Member is a member of a group.
type Member struct {
	ID       string   `json:"id"`
	ClientID string   `json:"client_id"`
	Owns     []string `json:"owns"`
}

// An Offset is a group's committed offset in a partition.
type Offset struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
	Lag       int64  `json:"lag"`
}

// A Transaction is the state of a transactional id.
type Transaction struct {
	ID          string   `json:"id"`
	State       string   `json:"state"`
	Coordinator int32    `json:"coordinator"`
	Partitions  []string `json:"partitions"`
}

// A Fault is a disk or network fault that is in force.
type Fault struct {
	ID   int    `json:"id"`
	What string `json:"what"`
}

func stateOf(s brokersim.Snapshot) State {
	return State{
		Seq: s.Seq,
		Coordinator: Coordinator{s.Quorum.Active, s.Quorum.Epoch, convert(s.Quorum.Nodes, func(n brokersim.NodeState) Node {
			return Node{n.Name, string(n.Process), n.Failure}
		})},
		Brokers: convert(s.Brokers, func(b brokersim.BrokerState) Broker {
			return Broker{b.ID, event.BrokerNode(b.ID), b.Rack, string(b.Process), b.Failure, string(b.Registration)}
		}),
		Partitions: convert(s.Partitions, partitionOf),
		Groups:     convert(s.Groups, func(g brokersim.GroupState) Group { return groupOf(s, g) }),
		Transactions: convert(s.Transactions, func(t brokersim.TransactionState) Transaction {
			return Transaction{t.ID, t.State, t.Broker, convert(t.Partitions, brokersim.TopicPartition.String)}
		}),
		Faults:   convert(s.Faults, func(f brokersim.FaultState) Fault { return Fault{f.ID, f.What} }),
		RocketMQ: string(s.RocketMQ),
	}
}

func partitionOf(p brokersim.PartitionState) Partition {
	return Partition{
		Topic: p.Topic, Partition: p.Partition, Leader: p.Leader, LeaderEpoch: p.LeaderEpoch,
		Assigned: list(p.Assigned), ISR: list(p.ISR), ELR: list(p.ELR), MinISR: p.MinISR,
		HighWatermark: p.HighWatermark, LastStable: p.LastStable,
		Replicas: convert(p.Replicas, func(r brokersim.ReplicaState) Replica {
			return Replica{r.Broker, r.Leads, r.LeaderEpoch, r.LogStart, r.LEO, r.HW}
		}),
	}
}

func groupOf(s brokersim.Snapshot, g brokersim.GroupState) Group {
	return Group{
		ID: g.ID, Type: g.Kind, State: g.State, Generation: g.Generation, Coordinator: g.Broker,
		Members: convert(g.Members, memberOf), Offsets: offsetsOf(s, g),
	}
}

// offsetsOf returns a group's committed offsets, or a share group's start offsets.
func offsetsOf(s brokersim.Snapshot, g brokersim.GroupState) []Offset {
	committed := slices.SortedFunc(maps.Keys(g.Offsets), func(a, b brokersim.TopicPartition) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	offsets := convert(committed, func(tp brokersim.TopicPartition) Offset {
		o := Offset{tp.Topic, tp.Partition, g.Offsets[tp], -1}
		if p, ok := s.Partition(tp.Topic, tp.Partition); ok && p.HighWatermark >= 0 {
			o.Lag = max(0, p.HighWatermark-o.Offset)
		}
		return o
	})
	for _, p := range s.Shares {
		if p.Group == g.ID && p.Start >= 0 {
			offsets = append(offsets, Offset{p.Topic, p.Partition, p.Start, p.Lag})
		}
	}
	return offsets
}

func memberOf(m brokersim.GroupMember) Member {
	owns := []string{}
	for _, topic := range slices.Sorted(maps.Keys(m.Owns)) {
		for _, partition := range m.Owns[topic] {
			owns = append(owns, brokersim.TopicPartition{Topic: topic, Partition: partition}.String())
		}
	}
	return Member{m.ID, m.ClientID, owns}
}

// Replicas returns a snapshot that has only the brokers' processes and the partitions' replicas.
func (s State) Replicas() brokersim.Snapshot {
	return brokersim.Snapshot{
		Brokers: convert(s.Brokers, func(b Broker) brokersim.BrokerState {
			return brokersim.BrokerState{ID: b.ID, Process: brokersim.Process(b.Process)}
		}),
		Partitions: convert(s.Partitions, func(p Partition) brokersim.PartitionState {
			return brokersim.PartitionState{
				Topic: p.Topic, Partition: p.Partition, Leader: p.Leader, Assigned: p.Assigned, ISR: p.ISR,
				Replicas: convert(p.Replicas, func(r Replica) brokersim.ReplicaState {
					return brokersim.ReplicaState{Broker: r.Broker, Leads: r.Leads, LeaderEpoch: r.LeaderEpoch, LogStart: r.LogStart, LEO: r.LogEnd, HW: r.HighWatermark}
				}),
			}
		}),
	}
}
