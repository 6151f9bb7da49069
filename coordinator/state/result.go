package state

import (
	"github.com/brokersim/brokersim/internal/security/acl"
	"github.com/brokersim/brokersim/metadata"
)

// A Result is the effect of a command: the deltas for the brokers, and everything that the coordinator needs for its
// response and its events.
type Result struct {
	Err    error            // why the whole command was rejected; all other fields are then empty
	Deltas []metadata.Delta // in order; empty if nothing changed

	Brokers   []BrokerChange // registered, fenced, unfenced, shutting down, unregistered
	Elections []Election     // sorted by topic name and partition
	ISRs      []ISRChange    // sorted by topic name and partition
	Moves     []Move         // the steps of reassignments

	Created    []CreatedTopic    // CreateTopics: one for each requested topic
	Deleted    []DeletedTopic    // DeleteTopics: one for each
	Partitions []PartitionResult // AlterPartitions, ElectLeaders and Reassign: one for each
	Altered    []AlteredConfigs  // AlterConfigs: one for each resource

	DeletedACLs   [][]acl.ACL // DeleteACLs: the matches of each filter
	HadCredential []bool      // AlterCredentials: for each change, whether the credential existed before

	BrokerEpoch     int64 // RegisterBroker: the broker's epoch
	Clean           bool  // RegisterBroker: the restart lost nothing
	FirstProducerID int64 // AllocateProducerIDs
	GroupOffset     int64 // ChangeGroup: the metadata offset of the group's newest metadata record
}

// A BrokerChange is one change of a broker's registration state.
type BrokerChange struct {
	Broker metadata.Broker // its state after the change
	What   BrokerStep
	Reason string // why the broker was fenced, if it was
}

// A BrokerStep names what happened to a broker.
type BrokerStep int8

// The changes of a broker's registration state.
const (
	Registered BrokerStep = iota
	Unfenced
	Fenced
	ShuttingDown
	Unregistered
)

// A Move is one step of a partition's reassignment.
type Move struct {
	metadata.TopicPartition
	What   MoveStep
	During metadata.Partition // with the From, To and Replicas of the reassignment
}

// A MoveStep names what happened to a reassignment.
type MoveStep int8

// The steps of a reassignment. One that is overridden begins again.
const (
	MoveBegun MoveStep = iota
	MoveCompleted
	MoveCancelled
)

// An Election is the beginning of a leader epoch. The leader may be the same if a replica was removed.
type Election struct {
	ID       metadata.TopicIDPartition
	Topic    string
	From, To int32 // From is NoLeader if the partition had no leader, and To if it lost its leader
	Epoch    int32 // the leader epoch that begins with it
	Why      string
	Unclean  bool // acknowledged records may be lost
}

// An ISRChange is one change of the replicas that are in sync or eligible.
type ISRChange struct {
	ID          metadata.TopicIDPartition
	Topic       string
	LeaderEpoch int32   // after the change
	ISR         []int32 // after the change
	Left        []int32
	Joined      []int32
	ELR         []int32 // after the change
	ELRChanged  bool
}

// A CreatedTopic is the result for one topic of CreateTopics.
type CreatedTopic struct {
	Name string
	Err  error
	// These are set if Err is nil, also for ValidateOnly.
	ID                metadata.UUID
	Partitions        int32
	ReplicationFactor int16
	Configs           map[string]string // what was set on the topic itself
}

// A DeletedTopic is the result for one topic of DeleteTopics.
type DeletedTopic struct {
	TopicRef
	Err error
}

// An AlteredConfigs is the result for one resource of AlterConfigs.
type AlteredConfigs struct {
	metadata.ConfigResource
	Err error
}

// A PartitionResult is the result for one partition.
type PartitionResult struct {
	ID    metadata.TopicIDPartition
	Topic string // "" if unknown
	Err   error
	State metadata.Partition // the state after the command; zero if unknown
}
