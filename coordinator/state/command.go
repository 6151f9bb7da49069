package state

import "github.com/brokersim/brokersim/metadata"

// A Command is one entry of the Raft log: a request to change the cluster's state. It carries
// everything that its effect depends on besides the state itself, including the random seed, and
// names the epochs that it presumes.
type Command interface {
	apply(*work)
	encode(*metadata.Encoder)
}

// RegisterBroker announces a broker's process. The metadata offset of the command becomes its
// broker epoch. Of Broker only ID, Incarnation, Rack and Endpoints are read. PreviousEpoch is -1
// unless the process can prove that its disk holds everything that the broker has reported to
// anyone since that epoch (KIP-966).
type RegisterBroker struct {
	Broker        metadata.Broker
	PreviousEpoch int64
}

// FenceBroker ends a broker's session. It changes nothing if Epoch is not the broker's current one.
type FenceBroker struct {
	ID     int32
	Epoch  int64
	Reason string // for people, such as "its process is gone"
}

// UnfenceBroker reports that a broker has caught up with the metadata log.
type UnfenceBroker struct {
	ID    int32
	Epoch int64
}

// BeginShutdown puts a broker into controlled shutdown (KIP-841).
type BeginShutdown struct {
	ID    int32
	Epoch int64
}

// CreateTopics creates topics, each independently: one may fail while others succeed.
type CreateTopics struct {
	Topics       []NewTopic
	Seed         uint64 // for the placement
	ValidateOnly bool   // answer as usual, but change nothing
	// Limit is how many partitions the cluster may have with them, or 0 for any number, as in the
	// entries of versions that knew no limit.
	Limit   int32
	Edition metadata.ConfigEdition
}

// A NewTopic is one topic to create. With an Assignment, Partitions and ReplicationFactor are -1;
// without one, -1 stands for the cluster's default.
type NewTopic struct {
	Name              string
	ID                metadata.UUID // drawn by the proposer of the command
	Partitions        int32
	ReplicationFactor int16
	Assignment        [][]int32 // replicas by partition; if nil, they are placed using the seed
	Configs           map[string]string
}

// DeleteTopics deletes topics by id or, where the id is zero, by name.
type DeleteTopics struct{ Topics []TopicRef }

// A TopicRef names a topic by ID if that is set, otherwise by Name.
type TopicRef struct {
	ID   metadata.UUID
	Name string
}

// AlterPartitions holds the ISR changes that a leader asks for (KIP-497).
type AlterPartitions struct {
	Broker      int32
	BrokerEpoch int64
	Changes     []PartitionChange
}

// A PartitionChange proposes a new ISR, based on one partition epoch.
type PartitionChange struct {
	metadata.TopicIDPartition
	LeaderEpoch    int32
	PartitionEpoch int32
	ISR            []ISRMember
	// Recovered is false only while the leader has not yet recovered from an unclean election;
	// until then it must be alone in the ISR.
	Recovered bool
}

// An ISRMember is a broker with the epoch by which the leader knows it, or -1 if the leader does
// not know its epoch (KIP-903).
type ISRMember struct {
	Broker int32
	Epoch  int64
}

// ElectLeaders asks for elections: preferred ones or, with Unclean, elections of any live replica
// where no eligible one is left. Nil Partitions means all partitions.
type ElectLeaders struct {
	Unclean    bool
	Partitions []metadata.TopicIDPartition
}

// AllocateProducerIDs takes a block of Count producer ids for a broker. If no id has been given out
// yet, the block begins at From.
type AllocateProducerIDs struct {
	Broker      int32
	BrokerEpoch int64
	Count       int32
	From        int64 // drawn by the proposer of the command
}

// ProducerIDBlock is how many producer ids a broker takes at a time (KIP-730).
const ProducerIDBlock = 1000
