package answers

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// absent asks for what is switched off: an authorizer, tokens, logins, other group protocols, and a
// quorum whose voters change.
func absent() []Case { return slices.Concat(security(), otherGroups(), voters()) }

func security() []Case {
	const topics, literal, reading, allow = kmsg.ACLResourceTypeTopic, kmsg.ACLResourcePatternTypeLiteral, kmsg.ACLOperationRead, kmsg.ACLPermissionTypeAllow
	password := func(user string, mechanism int8, iterations int32) kmsg.Request {
		return &kmsg.AlterUserSCRAMCredentialsRequest{Upsertions: []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{
			{Name: user, Mechanism: mechanism, Iterations: iterations, Salt: []byte("salt"), SaltedPassword: []byte("salted")}}}
	}
	users := func(names ...string) kmsg.Request {
		req := &kmsg.DescribeUserSCRAMCredentialsRequest{}
		for _, name := range names {
			req.Users = append(req.Users, kmsg.DescribeUserSCRAMCredentialsRequestUser{Name: name})
		}
		return req
	}
	return []Case{
		{Name: "DescribeACLs", Ask: asked(&kmsg.DescribeACLsRequest{Version: 3, ResourceType: topics, ResourcePatternType: literal, Operation: reading, PermissionType: allow})},
		{Name: "CreateACLs", Ask: asked(&kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{
			{ResourceType: topics, ResourceName: "log", ResourcePatternType: literal, Principal: "User:ann", Host: "*", Operation: reading, PermissionType: allow}}})},
		{Name: "DeleteACLs", Ask: asked(&kmsg.DeleteACLsRequest{Version: 3, Filters: []kmsg.DeleteACLsRequestFilter{
			{ResourceType: topics, ResourcePatternType: literal, Operation: reading, PermissionType: allow}}})},
		{Name: "CreateDelegationToken", Ask: asked(&kmsg.CreateDelegationTokenRequest{Version: 3})},
		{Name: "RenewDelegationToken", Ask: asked(&kmsg.RenewDelegationTokenRequest{Version: 2, HMAC: []byte("x")})},
		{Name: "ExpireDelegationToken", Ask: asked(&kmsg.ExpireDelegationTokenRequest{Version: 2, HMAC: []byte("x")})},
		{Name: "DescribeDelegationToken", Ask: asked(&kmsg.DescribeDelegationTokenRequest{Version: 3})},
		{Name: "DescribeUserSCRAMCredentials of everybody", Ask: asked(users())},
		{Name: "DescribeUserSCRAMCredentials of an unknown user", Ask: asked(users("ann"))},
		{Name: "DescribeUserSCRAMCredentials of the same user twice", Ask: asked(users("ann", "ann"))},
		{Name: "AlterUserSCRAMCredentials that deletes what is not there", Ask: asked(
			&kmsg.AlterUserSCRAMCredentialsRequest{Deletions: []kmsg.AlterUserSCRAMCredentialsRequestDeletion{{Name: "ann", Mechanism: 1}}})},
		{Name: "AlterUserSCRAMCredentials with an unknown mechanism", Ask: asked(password("ann", 7, 4096))},
		{Name: "AlterUserSCRAMCredentials without a name, and with too few iterations", Ask: asked(password("", 1, 4096), password("ann", 1, 1))},
		{Name: "AlterUserSCRAMCredentials", Ask: asked(password("ann", 1, 4096))},
	}
}

func otherGroups() []Case {
	names := []string{"noted", "nothing"}
	return []Case{
		{Name: "ConsumerGroupDescribe", Ask: asked(&kmsg.ConsumerGroupDescribeRequest{Version: 1, Groups: names})},
		{Name: "ShareGroupDescribe", Ask: asked(&kmsg.ShareGroupDescribeRequest{Version: 1, GroupIDs: names})},
		{Name: "StreamsGroupDescribe", Ask: asked(&kmsg.StreamsGroupDescribeRequest{Groups: names})},
		{Name: "DescribeShareGroupOffsets", Ask: asked(&kmsg.DescribeShareGroupOffsetsRequest{Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: "g"}}})},
		{Name: "AlterShareGroupOffsets", Ask: asked(&kmsg.AlterShareGroupOffsetsRequest{GroupID: "g", Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{
			{Topic: "log", Partitions: make([]kmsg.AlterShareGroupOffsetsRequestTopicPartition, 1)}}})},
		{Name: "DeleteShareGroupOffsets", Ask: asked(&kmsg.DeleteShareGroupOffsetsRequest{GroupID: "g", Topics: []kmsg.DeleteShareGroupOffsetsRequestTopic{{Topic: "log"}}})},
	}
}

func voters() []Case {
	add := func(cluster *string, directory [16]byte) kmsg.Request {
		return &kmsg.AddRaftVoterRequest{ClusterID: cluster, TimeoutMillis: 1000, VoterID: 7, VoterDirectoryID: directory,
			Listeners: []kmsg.AddRaftVoterRequestListener{{Name: "CONTROLLER", Host: "127.0.0.1"}}}
	}
	remove := func(cluster *string, directory [16]byte) kmsg.Request {
		return &kmsg.RemoveRaftVoterRequest{ClusterID: cluster, VoterID: 7, VoterDirectoryID: directory}
	}
	return []Case{
		{Name: "AddRaftVoter", Ask: asked(add(nil, someID))},
		{Name: "RemoveRaftVoter", Ask: asked(remove(nil, someID))},
		{Name: "a voter of another cluster", Ask: asked(add(new("another"), someID), remove(new("another"), someID))},
		{Name: "a voter without a directory", Ask: asked(add(nil, [16]byte{}), remove(nil, [16]byte{}))},
	}
}
