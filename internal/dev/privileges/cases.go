package privileges

import (
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/partition/batchtest"
)

// A testCase is a request and the rights that it needs.
type testCase struct {
	rights  string // separated by semicolons
	note    string
	lists   bool // the response shows what the user may see, even if nothing is denied
	request kmsg.Request
}

// both returns an item for each of the topics a and b.
func both[T any](item func(name string) T) []T { return []T{item("a"), item("b")} }

func produce(version int16, ids map[string][16]byte, transactionalID *string) kmsg.Request {
	batch := batchtest.Spec{Records: batchtest.Values("v")}
	if transactionalID != nil {
		batch.Transactional, batch.Producer = true, &batchtest.Producer{}
	}
	return &kmsg.ProduceRequest{Version: version, TransactionID: transactionalID, Acks: -1, TimeoutMillis: 30_000, Topics: both(func(name string) kmsg.ProduceRequestTopic {
		return kmsg.ProduceRequestTopic{Topic: name, TopicID: ids[name], Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch.Bytes()}}}
	})}
}

func commit(version int16, ids map[string][16]byte) kmsg.Request {
	return &kmsg.OffsetCommitRequest{Version: version, Group: "g", Generation: -1, Topics: both(func(name string) kmsg.OffsetCommitRequestTopic {
		return kmsg.OffsetCommitRequestTopic{Topic: name, TopicID: ids[name], Partitions: []kmsg.OffsetCommitRequestTopicPartition{{}}}
	})}
}

// cases returns the cases in the order of their API keys. ids has the ids of the topics.
func cases(ids map[string][16]byte) []testCase {
	return []testCase{
		{rights: "write topic:a; write topic:b", request: produce(9, ids, nil)},
		{rights: "write topic:a; write topic:b", request: produce(13, ids, nil)},
		{rights: "write transactional-id:x; write topic:*", note: " in a transaction", request: produce(9, ids, new("x"))},
		{rights: "read topic:a; read topic:b", request: &kmsg.FetchRequest{Version: 12, ReplicaID: -1, ReplicaState: kmsg.FetchRequestReplicaState{ID: -1, Epoch: -1}, SessionEpoch: -1, Topics: both(func(name string) kmsg.FetchRequestTopic {
			return kmsg.FetchRequestTopic{Topic: name, TopicID: ids[name], Partitions: []kmsg.FetchRequestTopicPartition{{CurrentLeaderEpoch: -1, LastFetchedEpoch: -1, HighWatermark: math.MaxInt64}}}
		})}},
		{rights: "read topic:a; read topic:b", request: &kmsg.FetchRequest{Version: 16, ReplicaID: -1, ReplicaState: kmsg.FetchRequestReplicaState{ID: -1, Epoch: -1}, SessionEpoch: -1, Topics: both(func(name string) kmsg.FetchRequestTopic {
			return kmsg.FetchRequestTopic{Topic: name, TopicID: ids[name], Partitions: []kmsg.FetchRequestTopicPartition{{CurrentLeaderEpoch: -1, LastFetchedEpoch: -1, HighWatermark: math.MaxInt64}}}
		})}},
		{rights: "describe topic:a; describe topic:b", request: &kmsg.ListOffsetsRequest{Version: 7, ReplicaID: -1, Topics: both(func(name string) kmsg.ListOffsetsRequestTopic {
			return kmsg.ListOffsetsRequestTopic{Topic: name, Partitions: []kmsg.ListOffsetsRequestTopicPartition{{CurrentLeaderEpoch: -1, Timestamp: -1}}}
		})}},
		{rights: "read topic:a; alter topic:b", note: " of all topics", lists: true, request: &kmsg.MetadataRequest{Version: 12, IncludeTopicAuthorizedOperations: true}},
		{rights: "describe topic:a; describe topic:b", lists: true, request: &kmsg.MetadataRequest{Version: 0, Topics: both(func(name string) kmsg.MetadataRequestTopic {
			return kmsg.MetadataRequestTopic{Topic: &name}
		})}},
		{rights: "describe topic:a; describe topic:b", note: " by id", lists: true, request: &kmsg.MetadataRequest{Version: 12, Topics: both(func(name string) kmsg.MetadataRequestTopic {
			return kmsg.MetadataRequestTopic{TopicID: ids[name]}
		})}},
		{rights: "describe cluster; alter-configs cluster", lists: true, request: &kmsg.MetadataRequest{Version: 10, Topics: []kmsg.MetadataRequestTopic{}, IncludeClusterAuthorizedOperations: true}},
		{rights: "describe topic:auto; create topic:auto", note: " that creates", request: &kmsg.MetadataRequest{Version: 12, AllowAutoTopicCreation: true, Topics: []kmsg.MetadataRequestTopic{{Topic: new("auto")}}}},
		{rights: "describe topic:absent", note: " of an absent topic", lists: true, request: &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{{Topic: new("absent")}}}},
		{rights: "read group:g; read topic:a; read topic:b", request: commit(8, ids)},
		{rights: "read group:g; read topic:a; read topic:b", request: commit(10, ids)},
		{rights: "describe group:g; describe topic:a; describe topic:b", request: &kmsg.OffsetFetchRequest{Version: 7, Group: "g", Topics: both(func(name string) kmsg.OffsetFetchRequestTopic {
			return kmsg.OffsetFetchRequestTopic{Topic: name, Partitions: []int32{0}}
		})}},
		{rights: "describe group:g; describe topic:a; describe topic:b", request: &kmsg.OffsetFetchRequest{Version: 10, Groups: []kmsg.OffsetFetchRequestGroup{{Group: "g", MemberEpoch: -1, Topics: both(func(name string) kmsg.OffsetFetchRequestGroupTopic {
			return kmsg.OffsetFetchRequestGroupTopic{TopicID: ids[name], Partitions: []int32{0}}
		})}}}},
		{rights: "describe group:g; describe topic:a", note: " of all topics", lists: true, request: &kmsg.OffsetFetchRequest{Version: 8, Groups: []kmsg.OffsetFetchRequestGroup{{Group: "g"}}}},
		{rights: "describe group:g", request: &kmsg.FindCoordinatorRequest{Version: 3, CoordinatorKey: "g"}},
		{rights: "describe transactional-id:a; describe transactional-id:b", request: &kmsg.FindCoordinatorRequest{Version: 4, CoordinatorType: 1, CoordinatorKeys: []string{"a", "b"}}},
		{rights: "read group:j", request: &kmsg.JoinGroupRequest{Version: 9, Group: "j", MemberID: "m", SessionTimeoutMillis: 10_000, ProtocolType: "p", Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "p"}}}},
		{rights: "read group:j", request: &kmsg.HeartbeatRequest{Version: 4, Group: "j", MemberID: "m"}},
		{rights: "read group:j", request: &kmsg.LeaveGroupRequest{Version: 5, Group: "j", Members: []kmsg.LeaveGroupRequestMember{{MemberID: "m"}}}},
		{rights: "read group:j", request: &kmsg.SyncGroupRequest{Version: 4, Group: "j", MemberID: "m"}},
		{rights: "read group:g; describe group:j", lists: true, request: &kmsg.DescribeGroupsRequest{Version: 5, Groups: []string{"g", "j"}, IncludeAuthorizedOperations: true}},
		{rights: "describe group:g", lists: true, request: &kmsg.ListGroupsRequest{Version: 5}},
		{rights: "describe cluster", lists: true, request: &kmsg.ListGroupsRequest{Version: 5}},
		{rights: "create topic:new; describe-configs topic:new", request: &kmsg.CreateTopicsRequest{Version: 7, Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "new", NumPartitions: 1, ReplicationFactor: 1}}, ValidateOnly: true, TimeoutMillis: 30_000}},
		{rights: "create cluster", request: &kmsg.CreateTopicsRequest{Version: 4, Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "new", NumPartitions: 1, ReplicationFactor: 1}}, ValidateOnly: true, TimeoutMillis: 30_000}},
		{rights: "delete topic:old1", request: &kmsg.DeleteTopicsRequest{Version: 5, TopicNames: []string{"old1"}, TimeoutMillis: 30_000}},
		{rights: "delete topic:old2", note: " by id", request: &kmsg.DeleteTopicsRequest{Version: 6, Topics: []kmsg.DeleteTopicsRequestTopic{{TopicID: ids["old2"]}}, TimeoutMillis: 30_000}},
		{rights: "delete cluster", request: &kmsg.DeleteTopicsRequest{Version: 6, Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: new("old3")}}, TimeoutMillis: 30_000}},
		{rights: "describe topic:absent", note: " of an absent topic", lists: true, request: &kmsg.DeleteTopicsRequest{Version: 5, TopicNames: []string{"absent"}, TimeoutMillis: 30_000}},
		{rights: "delete topic:a; delete topic:b", request: &kmsg.DeleteRecordsRequest{Version: 2, TimeoutMillis: 1000, Topics: both(func(name string) kmsg.DeleteRecordsRequestTopic {
			return kmsg.DeleteRecordsRequestTopic{Topic: name, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{}}}
		})}},
		{rights: "write transactional-id:x", request: &kmsg.InitProducerIDRequest{Version: 4, TransactionalID: new("x"), ProducerID: -1, ProducerEpoch: -1, TransactionTimeoutMillis: 60_000}},
		{rights: "write topic:any*", request: &kmsg.InitProducerIDRequest{Version: 4, ProducerID: -1, ProducerEpoch: -1, TransactionTimeoutMillis: 60_000}},
		{rights: "idempotent-write cluster", request: &kmsg.InitProducerIDRequest{Version: 4, ProducerID: -1, ProducerEpoch: -1, TransactionTimeoutMillis: 60_000}},
		{rights: "describe topic:a; describe topic:b", request: &kmsg.OffsetForLeaderEpochRequest{Version: 4, ReplicaID: -1, Topics: both(func(name string) kmsg.OffsetForLeaderEpochRequestTopic {
			return kmsg.OffsetForLeaderEpochRequestTopic{Topic: name, Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{{}}}
		})}},
		{rights: "cluster-action cluster", request: &kmsg.OffsetForLeaderEpochRequest{Version: 4, ReplicaID: -1, Topics: both(func(name string) kmsg.OffsetForLeaderEpochRequestTopic {
			return kmsg.OffsetForLeaderEpochRequestTopic{Topic: name, Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{{}}}
		})}},
		{rights: "write transactional-id:y; write topic:a; write topic:b", request: &kmsg.AddPartitionsToTxnRequest{Version: 3, TransactionalID: "y", Topics: both(func(name string) kmsg.AddPartitionsToTxnRequestTopic {
			return kmsg.AddPartitionsToTxnRequestTopic{Topic: name, Partitions: []int32{0}}
		})}},
		{rights: "cluster-action cluster", request: &kmsg.AddPartitionsToTxnRequest{Version: 4, Transactions: []kmsg.AddPartitionsToTxnRequestTransaction{{TransactionalID: "y"}}}},
		{rights: "write transactional-id:y; read group:g", request: &kmsg.AddOffsetsToTxnRequest{Version: 3, TransactionalID: "y", Group: "g"}},
		{rights: "write transactional-id:y", request: &kmsg.EndTxnRequest{Version: 3, TransactionalID: "y"}},
		{rights: "alter cluster", request: &kmsg.WriteTxnMarkersRequest{Version: 1, Markers: []kmsg.WriteTxnMarkersRequestMarker{{Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: "absent", Partitions: []int32{0}}}}}}},
		{rights: "cluster-action cluster", request: &kmsg.WriteTxnMarkersRequest{Version: 1, Markers: []kmsg.WriteTxnMarkersRequestMarker{{Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: "absent", Partitions: []int32{0}}}}}}},
		{rights: "write transactional-id:y; read group:g; read topic:a; read topic:b", request: &kmsg.TxnOffsetCommitRequest{Version: 3, TransactionalID: "y", Group: "g", Generation: -1, Topics: both(func(name string) kmsg.TxnOffsetCommitRequestTopic {
			return kmsg.TxnOffsetCommitRequestTopic{Topic: name, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{}}}
		})}},
		{rights: "describe cluster", request: &kmsg.DescribeACLsRequest{Version: 3, ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: new("none"), ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
			Operation: kmsg.ACLOperationRead, PermissionType: kmsg.ACLPermissionTypeAllow}},
		{rights: "alter cluster", request: &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{{
			ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: "none", ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
			Operation: kmsg.ACLOperationRead, PermissionType: kmsg.ACLPermissionTypeAllow, Principal: "User:x", Host: "*",
		}}}},
		{rights: "alter cluster", request: &kmsg.DeleteACLsRequest{Version: 3, Filters: []kmsg.DeleteACLsRequestFilter{{
			ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: new("none"), ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
			Operation: kmsg.ACLOperationRead, PermissionType: kmsg.ACLPermissionTypeAllow,
		}}}},
		{rights: "describe-configs topic:a; describe-configs cluster; describe-configs group:g", request: &kmsg.DescribeConfigsRequest{Version: 4, Resources: []kmsg.DescribeConfigsRequestResource{
			{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "a"}, {ResourceType: kmsg.ConfigResourceTypeBroker},
			{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "g"},
		}}},
		{rights: "alter-configs topic:a; alter-configs cluster; alter-configs group:g", request: &kmsg.AlterConfigsRequest{Version: 2, ValidateOnly: true, Resources: []kmsg.AlterConfigsRequestResource{
			{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "a"}, {ResourceType: kmsg.ConfigResourceTypeBroker},
			{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "g"},
		}}},
		{rights: "alter-configs topic:a; alter-configs cluster; alter-configs group:g", request: &kmsg.IncrementalAlterConfigsRequest{Version: 1, ValidateOnly: true, Resources: []kmsg.IncrementalAlterConfigsRequestResource{
			{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "a"}, {ResourceType: kmsg.ConfigResourceTypeBroker},
			{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "g"},
		}}},
		{rights: "alter cluster", request: &kmsg.AlterReplicaLogDirsRequest{Version: 2, Dirs: []kmsg.AlterReplicaLogDirsRequestDir{{Dir: "/absent", Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: "a", Partitions: []int32{0}}}}}}},
		{rights: "describe cluster", request: &kmsg.DescribeLogDirsRequest{Version: 4}},
		{rights: "alter topic:a; alter topic:b", request: &kmsg.CreatePartitionsRequest{Version: 3, ValidateOnly: true, TimeoutMillis: 30_000, Topics: both(func(name string) kmsg.CreatePartitionsRequestTopic {
			return kmsg.CreatePartitionsRequestTopic{Topic: name, Count: 2}
		})}},
		{rights: "delete group:a; delete group:b", request: &kmsg.DeleteGroupsRequest{Version: 2, Groups: []string{"a", "b"}}},
		{rights: "alter cluster", request: &kmsg.ElectLeadersRequest{Version: 2, TimeoutMillis: 30_000, Topics: []kmsg.ElectLeadersRequestTopic{{Topic: "a", Partitions: []int32{0}}}}},
		{rights: "alter cluster", request: &kmsg.AlterPartitionAssignmentsRequest{Version: 0, TimeoutMillis: 30_000, Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: "a", Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{}}}}}},
		{rights: "describe cluster", request: &kmsg.ListPartitionReassignmentsRequest{Version: 0, TimeoutMillis: 30_000}},
		{rights: "delete group:g; read topic:a; read topic:b", request: &kmsg.OffsetDeleteRequest{Version: 0, Group: "g", Topics: both(func(name string) kmsg.OffsetDeleteRequestTopic {
			return kmsg.OffsetDeleteRequestTopic{Topic: name, Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{}}}
		})}},
		{rights: "describe-configs cluster", request: &kmsg.DescribeClientQuotasRequest{Version: 1}},
		{rights: "alter-configs cluster", request: &kmsg.AlterClientQuotasRequest{Version: 1, ValidateOnly: true, Entries: []kmsg.AlterClientQuotasRequestEntry{{Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user"}}}}}},
		{rights: "describe cluster", request: &kmsg.DescribeUserSCRAMCredentialsRequest{Version: 0, Users: []kmsg.DescribeUserSCRAMCredentialsRequestUser{{Name: "ann"}}}},
		{rights: "alter cluster", request: &kmsg.AlterUserSCRAMCredentialsRequest{Version: 0, Deletions: []kmsg.AlterUserSCRAMCredentialsRequestDeletion{{Name: "ann", Mechanism: 1}}}},
		{rights: "describe cluster", request: &kmsg.DescribeQuorumRequest{Version: 1, Topics: []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}}},
		{rights: "alter cluster", request: &kmsg.UpdateFeaturesRequest{Version: 2, ValidateOnly: true, TimeoutMillis: 30_000}},
		{rights: "describe cluster; create cluster", lists: true, request: &kmsg.DescribeClusterRequest{Version: 0, IncludeClusterAuthorizedOperations: true}},
		{rights: "read topic:a; read topic:b", request: &kmsg.DescribeProducersRequest{Version: 0, Topics: both(func(name string) kmsg.DescribeProducersRequestTopic {
			return kmsg.DescribeProducersRequestTopic{Topic: name, Partitions: []int32{0}}
		})}},
		{rights: "alter cluster", request: &kmsg.UnregisterBrokerRequest{Version: 0, BrokerID: 99}},
		{rights: "describe transactional-id:x; describe transactional-id:y", request: &kmsg.DescribeTransactionsRequest{Version: 0, TransactionalIDs: []string{"x", "y"}}},
		{rights: "describe transactional-id:x", lists: true, request: &kmsg.ListTransactionsRequest{Version: 0}},
		{rights: "read group:j; describe topic:a", request: &kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: "j", MemberID: "m", MemberEpoch: 5, RebalanceTimeoutMillis: -1, SubscribedTopicNames: []string{"a"}}},
		{rights: "describe group:a; describe group:b", request: &kmsg.ConsumerGroupDescribeRequest{Version: 0, Groups: []string{"a", "b"}}},
		{rights: "describe-configs cluster", request: &kmsg.ListConfigResourcesRequest{Version: 0}},
		{rights: "read topic:a; describe topic:b", note: " of all topics", lists: true, request: &kmsg.DescribeTopicPartitionsRequest{Version: 0, ResponsePartitionLimit: 100}},
		{rights: "describe topic:a; describe topic:b", request: &kmsg.DescribeTopicPartitionsRequest{Version: 0, ResponsePartitionLimit: 100, Topics: both(func(name string) kmsg.DescribeTopicPartitionsRequestTopic {
			return kmsg.DescribeTopicPartitionsRequestTopic{Topic: name}
		})}},
		{rights: "read group:j; describe topic:a", request: &kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: "j", MemberID: "m", MemberEpoch: 5, SubscribedTopicNames: []string{"a"}}},
		{rights: "describe group:a; describe group:b", request: &kmsg.ShareGroupDescribeRequest{Version: 1, GroupIDs: []string{"a", "b"}}},
		{rights: "read group:s; read topic:a", request: &kmsg.ShareFetchRequest{Version: 1, GroupID: new("s"), MemberID: new("AAAAAAAAAAAAAAAAAAAAAQ"), MaxBytes: 1000, Topics: []kmsg.ShareFetchRequestTopic{{TopicID: ids["a"], Partitions: []kmsg.ShareFetchRequestTopicPartition{{}}}}}},
		{rights: "read group:s", request: &kmsg.ShareAcknowledgeRequest{Version: 1, GroupID: new("s"), MemberID: new("AAAAAAAAAAAAAAAAAAAAAQ"), ShareSessionEpoch: 77}},
		{rights: "alter cluster", request: &kmsg.AddRaftVoterRequest{Version: 0, ClusterID: new("other"), TimeoutMillis: 1000, VoterID: 99}},
		{rights: "alter cluster", request: &kmsg.RemoveRaftVoterRequest{Version: 0, ClusterID: new("other"), VoterID: 99}},
		{rights: "cluster-action cluster", request: &kmsg.InitializeShareGroupStateRequest{Version: 0, Topics: []kmsg.InitializeShareGroupStateRequestTopic{{TopicID: ids["a"], Partitions: []kmsg.InitializeShareGroupStateRequestTopicPartition{{}}}}}},
		{rights: "cluster-action cluster", request: &kmsg.ReadShareGroupStateRequest{Version: 0, Topics: []kmsg.ReadShareGroupStateRequestTopic{{TopicID: ids["a"], Partitions: []kmsg.ReadShareGroupStateRequestTopicPartition{{}}}}}},
		{rights: "cluster-action cluster", request: &kmsg.WriteShareGroupStateRequest{Version: 0, Topics: []kmsg.WriteShareGroupStateRequestTopic{{TopicID: ids["a"], Partitions: []kmsg.WriteShareGroupStateRequestTopicPartition{{}}}}}},
		{rights: "cluster-action cluster", request: &kmsg.DeleteShareGroupStateRequest{Version: 0, Topics: []kmsg.DeleteShareGroupStateRequestTopic{{TopicID: ids["a"], Partitions: []kmsg.DeleteShareGroupStateRequestTopicPartition{{}}}}}},
		{rights: "cluster-action cluster", request: &kmsg.ReadShareGroupStateSummaryRequest{Version: 0, Topics: []kmsg.ReadShareGroupStateSummaryRequestTopic{{TopicID: ids["a"], Partitions: []kmsg.ReadShareGroupStateSummaryRequestTopicPartition{{}}}}}},
		{rights: "describe group:s; describe topic:a", request: &kmsg.DescribeShareGroupOffsetsRequest{Version: 0, Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: "s", Topics: []kmsg.DescribeShareGroupOffsetsRequestGroupTopic{{Topic: "a", Partitions: []int32{0}}}}}}},
		{rights: "read group:s; read topic:a", request: &kmsg.AlterShareGroupOffsetsRequest{Version: 0, GroupID: "s", Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{{Topic: "a", Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{}}}}}},
		{rights: "delete group:s; read topic:a", request: &kmsg.DeleteShareGroupOffsetsRequest{Version: 0, GroupID: "s", Topics: []kmsg.DeleteShareGroupOffsetsRequestTopic{{Topic: "a"}}}},
		{rights: "alter cluster", request: &kmsg.UnregisterControllerRequest{Version: 0, ControllerID: 99}},
	}
}
