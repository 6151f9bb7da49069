package hosted

import (
	"cmp"
	"iter"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/replication"
)

// A Replica is a replica on this broker, with its log and its topic's config.
type Replica struct {
	Replica *replication.Replica
	Log     *partition.Log
	Dir     string
	Config  atomic.Pointer[metadata.TopicConfig]

	// The leader and leader epoch that the replica fetches from. Only the goroutine that changes the table uses these
	// fields.
	Leader int32 // NoLeader if the replica is not fetching
	Epoch  int32

	Round   uint64 // the last round of the ticker that ticked this replica; only the ticker uses it
	dropped atomic.Bool
	slot    int // the index in Table.ordered; only Add and Remove use it
}

// Dropped reports whether the replica was removed from the table.
func (r *Replica) Dropped() bool { return r.dropped.Load() }

// Name returns the topic name and the partition number.
func (r *Replica) Name() metadata.TopicPartition {
	return metadata.TopicPartition{Topic: r.Replica.Topic(), Partition: r.Replica.ID().Partition}
}

// A Table holds the replicas that this broker hosts. Only one goroutine adds and removes replicas. Any
// goroutine may read the table.
type Table struct {
	topics   sync.Map // metadata.UUID -> *topicReplicas
	complete atomic.Bool

	// ordered lists the replicas in the order in which they were added, because a sync.Map's order differs from run to
	// run. A removed replica leaves a nil slot until the next call of compact.
	ordered atomic.Pointer[[]atomic.Pointer[Replica]]
	count   int // number of replicas; only Add and Remove use it
}

// A topicReplicas holds a topic's replicas in a slice indexed by partition, so that a request for thousands of
// partitions reads adjacent memory.
type topicReplicas struct {
	replicas []atomic.Pointer[Replica]
	count    int // number of non-nil replicas; only Add and Remove use it
}

func (t *Table) topic(id metadata.UUID) *topicReplicas {
	found, _ := t.topics.Load(id)
	topic, _ := found.(*topicReplicas)
	return topic
}

// Get returns the Replica for tp, or nil.
func (t *Table) Get(tp metadata.TopicIDPartition) *Replica {
	if topic := t.topic(tp.Topic); topic != nil && tp.Partition >= 0 && int(tp.Partition) < len(topic.replicas) {
		return topic.replicas[tp.Partition].Load()
	}
	return nil
}

// Add adds a replica whose partition is not in the table.
func (t *Table) Add(h *Replica) {
	tp := h.Replica.ID()
	topic := cmp.Or(t.topic(tp.Topic), new(topicReplicas))
	if int(tp.Partition) >= len(topic.replicas) {
		larger := &topicReplicas{make([]atomic.Pointer[Replica], 2*tp.Partition+1), topic.count}
		for i := range topic.replicas {
			larger.replicas[i].Store(topic.replicas[i].Load())
		}
		topic = larger
		t.topics.Store(tp.Topic, topic)
	}
	topic.replicas[tp.Partition].Store(h)
	topic.count++

	slots := t.slots()
	if len(slots) == cap(slots) {
		slots = t.compact()
	}
	h.slot, slots = len(slots), slots[:len(slots)+1]
	slots[h.slot].Store(h)
	t.ordered.Store(&slots)
	t.count++
}

// Remove removes a replica and marks it as dropped.
func (t *Table) Remove(h *Replica) {
	defer h.dropped.Store(true)
	tp := h.Replica.ID()
	if topic := t.topic(tp.Topic); topic != nil && topic.replicas[tp.Partition].CompareAndSwap(h, nil) {
		if topic.count--; topic.count == 0 {
			t.topics.Delete(tp.Topic)
		}
		slots := t.slots()
		slots[h.slot].Store(nil)
		if t.count--; t.count < len(slots)/2 {
			t.compact()
		}
	}
}

func (t *Table) slots() []atomic.Pointer[Replica] {
	if slots := t.ordered.Load(); slots != nil {
		return *slots
	}
	return nil
}

// compact replaces t.ordered with a copy that has no nil slots and has room to grow, and returns the copy. It runs
// rarely enough that Add and Remove take constant time on average.
func (t *Table) compact() []atomic.Pointer[Replica] {
	slots := make([]atomic.Pointer[Replica], 0, 2*t.count+1)
	for h := range t.All() {
		h.slot, slots = len(slots), slots[:len(slots)+1]
		slots[h.slot].Store(h)
	}
	t.ordered.Store(&slots)
	return slots
}

// All yields every replica, in the order in which they were added. It may omit those that are added meanwhile.
func (t *Table) All() iter.Seq[*Replica] {
	return func(yield func(*Replica) bool) {
		slots := t.slots()
		for i := range slots {
			if h := slots[i].Load(); h != nil && !h.Dropped() && !yield(h) {
				return
			}
		}
	}
}

// MarkComplete records that the table has every replica that the metadata log assigns to this broker.
func (t *Table) MarkComplete() { t.complete.Store(true) }

// Complete reports whether MarkComplete was called.
func (t *Table) Complete() bool { return t.complete.Load() }

// Replica returns the replica of tp, or nil.
func (t *Table) Replica(tp metadata.TopicIDPartition) *replication.Replica {
	if h := t.Get(tp); h != nil {
		return h.Replica
	}
	return nil
}

// Status returns the status of every replica, sorted by topic and partition.
func (t *Table) Status() []replication.Status {
	all := make([]replication.Status, 0, len(t.slots()))
	for h := range t.All() {
		all = append(all, h.Replica.Status())
	}
	slices.SortFunc(all, func(a, b replication.Status) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.ID.Partition, b.ID.Partition))
	})
	return all
}

// Close closes every replica, which wakes all goroutines that wait on one.
func (t *Table) Close() {
	for h := range t.All() {
		h.Replica.Close()
	}
}
