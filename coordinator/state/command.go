package state

import "github.com/brokersim/brokersim/metadata"

// A Command is one entry of the Raft log: a request to change the cluster's state. It carries everything that its
// effect depends on besides the state itself, including the random seed, and names the epochs that it expects.
type Command interface {
	apply(*execution)
	encode(*metadata.Encoder)
}

// RegisterBroker registers a broker's process. The metadata offset of the command becomes its broker epoch. Only ID,
// Incarnation, Rack and Endpoints of Broker are used. PreviousEpoch is the epoch from the broker's last clean
// shutdown, or -1 if the process cannot prove that its disk holds everything that the broker has acknowledged
// (KIP-966).
type RegisterBroker struct {
	Broker        metadata.Broker
	PreviousEpoch int64
}

// FenceBroker ends a broker's session. It changes nothing if Epoch is not the broker's current one.
type FenceBroker struct {
	ID     int32
	Epoch  int64
	Reason string // a human-readable reason, such as "its process is gone"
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
	ValidateOnly bool   // return the usual result, but change nothing
	// Limit is the maximum number of partitions in the cluster, including the new ones. 0 means no limit, as in
	// entries that older versions wrote.
	Limit   int32
	Edition metadata.ConfigEdition
}

// A NewTopic is one topic to create. With an Assignment, Partitions and ReplicationFactor are -1;
// without one, -1 selects the cluster's default.
type NewTopic struct {
	Name              string
	ID                metadata.UUID // chosen at random by the node that proposes the command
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

// An ISRMember is a broker id with the broker epoch that the leader knows for it (KIP-903). If the leader does not
// know the epoch, it is -1.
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

// AllocateProducerIDs allocates a block of Count producer ids to a broker. If no id has been allocated yet, the block
// begins at From.
type AllocateProducerIDs struct {
	Broker      int32
	BrokerEpoch int64
	Count       int32
	From        int64 // chosen by the node that proposes the command
}

// ProducerIDBlock is how many producer ids a broker takes at a time (KIP-730).
const ProducerIDBlock = 1000
