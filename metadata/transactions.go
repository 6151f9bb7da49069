package metadata

import "fmt"

// TransactionsTopic is the internal topic that holds the state of every transactional id. The leader of an id's
// partition of this topic is the id's transaction coordinator.
const TransactionsTopic = "__transaction_state"

// A Producer is one incarnation of an idempotent or transactional producer. One with a higher epoch
// fences those before it.
type Producer struct {
	ID    int64
	Epoch int16
}

// NoProducer is the value for a request or a batch without a producer id.
var NoProducer = Producer{ID: -1, Epoch: -1}

func (p Producer) String() string { return fmt.Sprintf("producer %d in epoch %d", p.ID, p.Epoch) }

// A TransactionVersion is a level of the feature transaction.version, and the protocol that clients
// choose by it (KIP-890).
type TransactionVersion int16

const (
	// TV0: the client adds each partition to its transaction, and keeps its epoch across transactions.
	TV0 TransactionVersion = iota
	// TV1 is the same protocol, with records in TransactionsTopic that can have tagged fields.
	TV1
	// TV2: a partition's leader adds the partition, and each transaction ends with a new epoch.
	TV2
)

// A Marker ends a producer's transaction in one partition.
type Marker struct {
	Producer
	Commit bool
	// CoordinatorEpoch is the leader epoch, in TransactionsTopic, of the broker that sends the marker.
	CoordinatorEpoch int32
	// Version is the protocol by which the transaction was ended. With TV2 the marker's epoch is above
	// that of the transaction's records. It is not kept in the log.
	Version TransactionVersion
}
