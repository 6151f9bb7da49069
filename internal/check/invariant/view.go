package invariant

import "github.com/brokersim/brokersim/metadata"

// PartitionState is what the coordinator has decided about a partition.
type PartitionState = metadata.Partition

// A View is what was seen of one partition.
type View struct {
	Topic     string
	Partition int32

	State    PartitionState
	MinISR   int            // the effective min ISR
	Unfenced map[int32]bool // brokers that are registered and not fenced; nil if not known
	// Unclean is true after an unclean election, whose leader may have lacked committed records. Replicas outside
	// the ISR may still hold those records.
	Unclean bool
	// Compacted is true if each replica removes records independently, so that consistent logs may differ.
	Compacted bool

	Replicas []Replica // of running brokers
}

// A Replica is what was seen of one replica.
type Replica struct {
	Broker      int32
	Leads       bool
	LeaderEpoch int32
	LogStart    int64
	LSO         int64
	HW          int64
	LEO         int64
	MaximalISR  []int32 // only for a leader: the replicas that must hold what it considers committed
	// FollowerEnds are the log end offsets of a leader's maximal ISR, including the leader, as the leader knew them
	// when HW was read.
	FollowerEnds map[int32]int64
	Batches      []Batch // the batches below HW, or the newest of them
}

// A Batch is one stored batch. Batches with equal bytes have equal Sums.
type Batch struct {
	Base, Last int64
	Epoch      int32
	Bytes      int
	Sum        uint32

	Producer      metadata.Producer
	Transactional bool
	Marker        bool // it ends the producer's transaction
	Commit        bool // for a marker: true for a commit, false for an abort
}
