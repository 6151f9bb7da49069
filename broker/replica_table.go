package broker

import (
	"cmp"
	"iter"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/replication"
)

// A hostedReplica is a replica on this broker, with its log and its topic's config.
type hostedReplica struct {
	replica *replication.Replica
	log     *partition.Log
	dir     string
	config  atomic.Pointer[metadata.TopicConfig]

	// The leader and leader epoch that the replica fetches from. Only the replicaManager's goroutine uses these
	// fields.
	leader int32 // NoLeader if the replica is not fetching
	epoch  int32

	round   uint64      // the last round of the ticker that ticked this replica; only the ticker uses it
	dropped atomic.Bool // the replica was removed from the table
}

func (h *hostedReplica) name() metadata.TopicPartition {
	return metadata.TopicPartition{Topic: h.replica.Topic(), Partition: h.replica.ID().Partition}
}

// flushInterval returns flush.ms of the replica's topic; 0 means as soon as possible.
func (h *hostedReplica) flushInterval() time.Duration { return h.config.Load().FlushInterval }

// A replicaTable holds the replicas that this broker hosts. Only the replicaManager adds and removes replicas. Any
// goroutine may read the table.
type replicaTable struct {
	topics   sync.Map    // metadata.UUID -> *hostedTopic
	complete atomic.Bool // every replica that the metadata log assigns to this broker is there
}

// A hostedTopic holds a topic's replicas in a slice indexed by partition, so that a request for thousands of
// partitions reads adjacent memory.
type hostedTopic struct {
	replicas []atomic.Pointer[hostedReplica]
	hosted   int // number of non-nil replicas; only the replicaManager uses it
}

func (t *replicaTable) topic(id metadata.UUID) *hostedTopic {
	found, _ := t.topics.Load(id)
	topic, _ := found.(*hostedTopic)
	return topic
}

// get returns the hostedReplica for tp, or nil.
func (t *replicaTable) get(tp metadata.TopicIDPartition) *hostedReplica {
	if topic := t.topic(tp.Topic); topic != nil && tp.Partition >= 0 && int(tp.Partition) < len(topic.replicas) {
		return topic.replicas[tp.Partition].Load()
	}
	return nil
}

func (t *replicaTable) add(h *hostedReplica) {
	tp := h.replica.ID()
	topic := cmp.Or(t.topic(tp.Topic), new(hostedTopic))
	if int(tp.Partition) >= len(topic.replicas) {
		larger := &hostedTopic{make([]atomic.Pointer[hostedReplica], 2*tp.Partition+1), topic.hosted}
		for i := range topic.replicas {
			larger.replicas[i].Store(topic.replicas[i].Load())
		}
		topic = larger
		t.topics.Store(tp.Topic, topic)
	}
	topic.replicas[tp.Partition].Store(h)
	topic.hosted++
}

func (t *replicaTable) remove(h *hostedReplica) {
	tp := h.replica.ID()
	if topic := t.topic(tp.Topic); topic != nil && topic.replicas[tp.Partition].CompareAndSwap(h, nil) {
		if topic.hosted--; topic.hosted == 0 {
			t.topics.Delete(tp.Topic)
		}
	}
}

// replica returns the replica of tp, or nil.
func (t *replicaTable) replica(tp metadata.TopicIDPartition) *replication.Replica {
	if h := t.get(tp); h != nil {
		return h.replica
	}
	return nil
}

// each yields every replica, in no order.
func (t *replicaTable) each() iter.Seq[*hostedReplica] {
	return func(yield func(*hostedReplica) bool) {
		for _, topic := range t.topics.Range {
			replicas := topic.(*hostedTopic).replicas
			for i := range replicas {
				if h := replicas[i].Load(); h != nil && !yield(h) {
					return
				}
			}
		}
	}
}

// offsets returns a checkpoint that maps each replica to the result of calling of on it.
func (t *replicaTable) offsets(of func(*hostedReplica) int64) offsetCheckpoint {
	c := offsetCheckpoint{}
	for h := range t.each() {
		c[h.name()] = of(h)
	}
	return c
}

// status returns the status of every replica, sorted by topic and partition.
func (t *replicaTable) status() []replication.Status {
	var all []replication.Status
	for h := range t.each() {
		all = append(all, h.replica.Status())
	}
	slices.SortFunc(all, func(a, b replication.Status) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.ID.Partition, b.ID.Partition))
	})
	return all
}

// close closes every replica, which wakes all goroutines that wait on one.
func (t *replicaTable) close() {
	for h := range t.each() {
		h.replica.Close()
	}
}
