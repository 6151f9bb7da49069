package answers

import (
	"github.com/twmb/franz-go/pkg/kmsg"
)

// pair is the topic to which members of consumer groups subscribe. It has two partitions.
const pair = "pair"

type consumerHeartbeat = kmsg.ConsumerGroupHeartbeatRequest

// A consumer builds the requests of a member of a KIP-848 group. It reports its id as its rack, because member ids are
// not compared.
type consumer struct{ group, id string }

func twoConsumers(group string) (a, b consumer) { return consumer{group, "a"}, consumer{group, "b"} }

// keepAlive returns a heartbeat in which everything but the epoch is "as before".
func (c consumer) keepAlive(epoch int32, with ...func(*consumerHeartbeat)) *consumerHeartbeat {
	req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	req.Version, req.Group, req.MemberID, req.MemberEpoch = 1, c.group, c.id, epoch
	return changed(req, with)
}

// owns returns a heartbeat that lists the partitions of pair that the member has.
func (c consumer) owns(epoch int32, partitions ...int32) *consumerHeartbeat {
	req := c.keepAlive(epoch)
	req.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	if len(partitions) > 0 {
		req.Topics = append(req.Topics, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: idOf(pair), Partitions: partitions})
	}
	return req
}

// full returns a heartbeat with all fields. It asks for the range assignor, whose result leaves the broker no choice.
func (c consumer) full(epoch int32, partitions ...int32) *consumerHeartbeat {
	req := c.owns(epoch, partitions...)
	req.RackID, req.RebalanceTimeoutMillis, req.SubscribedTopicNames, req.ServerAssignor = &c.id, 60_000, []string{pair}, new("range")
	return req
}

func (c consumer) join(with ...func(*consumerHeartbeat)) *consumerHeartbeat {
	return changed(c.full(0), with)
}

func (c consumer) leave(with ...func(*consumerHeartbeat)) *consumerHeartbeat {
	return c.keepAlive(-1, with...)
}

func (c consumer) describe() kmsg.Request { return describeConsumerGroups(c.group) }

// commit commits offset 1 for partitions of pair.
func (c consumer) commit(epoch int32, partitions ...int32) *kmsg.OffsetCommitRequest {
	return commit(c.group, pair, "", func(r *kmsg.OffsetCommitRequest) {
		r.Version, r.MemberID, r.Generation, r.Topics[0].TopicID = 9, c.id, epoch, idOf(pair)
		first := r.Topics[0].Partitions[0]
		r.Topics[0].Partitions = nil
		for _, first.Partition = range partitions {
			r.Topics[0].Partitions = append(r.Topics[0].Partitions, first)
		}
	})
}

// offsets asks for the committed offsets of pair.
func (c consumer) offsets(epoch int32) *kmsg.OffsetFetchRequest {
	req := version(9, offsetFetchRequest(c.group, pair))
	g := &req.Groups[0]
	g.MemberID, g.MemberEpoch, g.Topics[0].TopicID, g.Topics[0].Partitions = &c.id, epoch, idOf(pair), []int32{0, 1}
	return req
}

// split returns the requests after which a has partition 0 and b has partition 1. The previous epoch of a, at which it
// had both partitions, is thisEpoch-1.
func split(a, b consumer) []kmsg.Request {
	return requests(a.join(), b.join(), a.owns(thisEpoch, 0, 1), a.owns(thisEpoch, 0), b.owns(thisEpoch))
}

func changed[R any](req R, with []func(R)) R {
	for _, change := range with {
		change(req)
	}
	return req
}

func asInstance(id string) func(*consumerHeartbeat) {
	return func(r *consumerHeartbeat) { r.InstanceID = &id }
}

func withAssignor(name string) func(*consumerHeartbeat) {
	return func(r *consumerHeartbeat) { r.ServerAssignor = &name }
}

func withTopics(names ...string) func(*consumerHeartbeat) {
	return func(r *consumerHeartbeat) { r.SubscribedTopicNames = append([]string{}, names...) }
}

func withRegex(regex string) func(*consumerHeartbeat) {
	return func(r *consumerHeartbeat) { r.SubscribedTopicRegex = &regex }
}

func describeConsumerGroups(groups ...string) *kmsg.ConsumerGroupDescribeRequest {
	return &kmsg.ConsumerGroupDescribeRequest{Version: 1, Groups: groups}
}

// classicJoin returns the JoinGroup request of a classic member that subscribes to pair and owns partitions of it.
func classicJoin(group, member string, owned ...int32) *kmsg.JoinGroupRequest {
	subscription := kmsg.ConsumerMemberMetadata{Version: 1, Topics: []string{pair}}
	if len(owned) > 0 {
		subscription.OwnedPartitions = []kmsg.ConsumerMemberMetadataOwnedPartition{{Topic: pair, Partitions: owned}}
	}
	return join(group, member, func(r *kmsg.JoinGroupRequest) {
		r.SessionTimeoutMillis, r.RebalanceTimeoutMillis, r.Protocols[0].Metadata = 60_000, 60_000, subscription.AppendTo(nil)
	})
}

// classicSync returns the SyncGroup request with which thisMember assigns both partitions of pair to itself.
func classicSync(group string, userData []byte) *kmsg.SyncGroupRequest {
	assignment := kmsg.ConsumerMemberAssignment{Version: 1, UserData: userData, Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: pair, Partitions: []int32{0, 1}}}}
	req := syncGroup(group, thisMember, thisEpoch)
	req.GroupAssignment[0].MemberAssignment = assignment.AppendTo(nil)
	return req
}

// deleteOffset deletes a group's offset of partition 0.
func deleteOffset(group, topic string) kmsg.Request {
	return &kmsg.OffsetDeleteRequest{Group: group, Topics: []kmsg.OffsetDeleteRequestTopic{{Topic: topic, Partitions: make([]kmsg.OffsetDeleteRequestTopicPartition, 1)}}}
}

// listGroupsOfType lists the groups of a type. Without states, it lists groups in any state.
func listGroupsOfType(kind string, states ...string) *kmsg.ListGroupsRequest {
	return &kmsg.ListGroupsRequest{Version: 5, TypesFilter: []string{kind}, StatesFilter: states}
}

func configureGroup(group string, configs ...string) kmsg.Request {
	return incrementalAlter(configChange(onGroup, group, configs...))
}

// describeGroupConfigs leaves out the synonyms, which show that brokersim's default timeouts are shorter than Kafka's.
func describeGroupConfigs(group string, configs ...string) kmsg.Request {
	req := describeConfigsRequest(onGroup, group, configs...)
	req.IncludeSynonyms = false
	return req
}
