// Package heartbeat converts ConsumerGroupHeartbeat and ShareGroupHeartbeat between Kafka's messages and the request
// of package consumergroup. Both the group coordinator and the active coordinator need that.
package heartbeat

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/metadata"
)

// A Request is a member's heartbeat to a group.
type Request struct {
	Group string
	consumergroup.MemberHeartbeat
}

// Read converts a ConsumerGroupHeartbeat or ShareGroupHeartbeat request.
func Read(req kmsg.Request) Request {
	if share, ok := req.(*kmsg.ShareGroupHeartbeatRequest); ok {
		return Request{share.GroupID, consumergroup.MemberHeartbeat{
			Type: consumergroup.ShareGroup, MemberID: share.MemberID, Epoch: share.MemberEpoch, RebalanceTimeout: -1,
			Rack: share.RackID, Topics: sortedSet(share.SubscribedTopicNames),
		}}
	}
	c := req.(*kmsg.ConsumerGroupHeartbeatRequest)
	h := consumergroup.MemberHeartbeat{
		Type: consumergroup.ConsumerGroup, MemberID: c.MemberID, Epoch: c.MemberEpoch,
		RebalanceTimeout: time.Duration(c.RebalanceTimeoutMillis) * time.Millisecond,
		Rack:             c.RackID, Assignor: c.ServerAssignor, Regex: c.SubscribedTopicRegex, Topics: sortedSet(c.SubscribedTopicNames),
	}
	if c.InstanceID != nil {
		h.Instance = *c.InstanceID
	}
	if c.Topics != nil {
		h.Owned = []metadata.TopicIDPartition{}
	}
	for _, t := range c.Topics {
		for _, p := range t.Partitions {
			h.Owned = append(h.Owned, metadata.TopicIDPartition{Topic: t.TopicID, Partition: p})
		}
	}
	return Request{c.Group, h}
}

// sortedSet returns the sorted names without duplicates. The result is nil only if names is.
func sortedSet(names []string) []string {
	names = slices.Clone(names)
	slices.Sort(names)
	return slices.Compact(names)
}

// Renewal returns a heartbeat that has nothing but the member's identity.
func Renewal(t consumergroup.Type, group, member string, epoch int32) kmsg.Request {
	if t == consumergroup.ShareGroup {
		return &kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: group, MemberID: member, MemberEpoch: epoch}
	}
	return &kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: group, MemberID: member, MemberEpoch: epoch, RebalanceTimeoutMillis: -1}
}

// Full reports whether a heartbeat describes the whole member. A client sends one when it joins and after an error,
// and the response repeats the assignment.
func (r Request) Full() bool {
	if r.Type == consumergroup.ShareGroup {
		return r.Topics != nil
	}
	return r.RebalanceTimeout >= 0 && (r.Topics != nil || r.Regex != nil) && r.Owned != nil
}

// Validate returns the error for a heartbeat that is invalid whatever the state of its group. req is the message that
// r was read from, and assignors are those that a member may choose.
func (r Request) Validate(req kmsg.Request, assignors []string) error {
	if problem := r.problem(req); problem != "" {
		return fmt.Errorf("%w: %s", metadata.ErrInvalidRequest, problem)
	}
	if r.Assignor != nil && !slices.Contains(assignors, *r.Assignor) {
		return fmt.Errorf("%w: %q; group.remote.assignor may be %s", metadata.ErrUnsupportedAssignor, *r.Assignor, strings.Join(assignors, " or "))
	}
	if r.Regex != nil {
		_, err := consumergroup.CompileSubscription(*r.Regex)
		return err
	}
	return nil
}

// problem says what makes a heartbeat invalid, or returns "".
func (r Request) problem(req kmsg.Request) string {
	blank := func(s *string) bool { return s != nil && strings.TrimSpace(*s) == "" }
	tooLong := func(s *string) bool { return s != nil && len(*s) > math.MaxInt16 }
	var instance *string
	consumer, isConsumer := req.(*kmsg.ConsumerGroupHeartbeatRequest)
	if isConsumer {
		instance = consumer.InstanceID
	}
	switch {
	case blank(&r.MemberID) && (req.GetVersion() > 0 || r.Epoch != 0):
		return "the member id is empty"
	case blank(&r.Group), blank(instance), blank(r.Rack):
		return "the group id, the instance id and the rack must not be empty"
	case slices.ContainsFunc([]*string{&r.Group, &r.MemberID, instance, r.Rack, r.Assignor, r.Regex}, tooLong),
		slices.ContainsFunc(r.Topics, func(name string) bool { return tooLong(&name) }):
		return fmt.Sprintf("a name has more than %d bytes", math.MaxInt16)
	case r.Epoch < consumergroup.StaticLeaveEpoch, r.Epoch == consumergroup.StaticLeaveEpoch && !isConsumer:
		return fmt.Sprintf("%d is no member epoch", r.Epoch)
	case r.Epoch == consumergroup.StaticLeaveEpoch && instance == nil:
		return "a member that leaves with epoch -2 must name its instance id"
	case r.Epoch != 0:
		return ""
	case !isConsumer && len(r.Topics) == 0, r.Topics == nil && r.Regex == nil:
		return "a member that joins must name its subscription"
	case isConsumer && r.RebalanceTimeout < 0:
		return "a member that joins must name its rebalance timeout"
	case isConsumer && (consumer.Topics == nil || len(consumer.Topics) > 0):
		return "a member that joins must send an empty list of partitions"
	}
	return ""
}

// A Response is a successful response to a heartbeat.
type Response struct {
	MemberID string
	Epoch    int32
	Interval time.Duration
	// Assignment holds the member's partitions, if HasAssignment is set. Otherwise they are unchanged.
	HasAssignment bool
	Assignment    []consumergroup.Partition
}

// To returns the response to req as Kafka's message.
func (r Response) To(req kmsg.Request) kmsg.Response {
	topics := []kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic{}
	for _, topic := range consumergroup.ByTopic(r.Assignment) {
		topics = append(topics, kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic{TopicID: topic[0].Topic, Partitions: Numbers(topic)})
	}
	if resp, ok := req.ResponseKind().(*kmsg.ShareGroupHeartbeatResponse); ok {
		resp.MemberID, resp.MemberEpoch, resp.HeartbeatIntervalMillis = &r.MemberID, r.Epoch, int32(r.Interval.Milliseconds())
		if r.HasAssignment {
			resp.Assignment = &kmsg.ShareGroupHeartbeatResponseAssignment{}
			for _, t := range topics {
				resp.Assignment.TopicPartitions = append(resp.Assignment.TopicPartitions, kmsg.ShareGroupHeartbeatResponseAssignmentTopicPartition(t))
			}
		}
		return resp
	}
	resp := req.ResponseKind().(*kmsg.ConsumerGroupHeartbeatResponse)
	resp.MemberID, resp.MemberEpoch, resp.HeartbeatIntervalMillis = &r.MemberID, r.Epoch, int32(r.Interval.Milliseconds())
	if r.HasAssignment {
		resp.Assignment = &kmsg.ConsumerGroupHeartbeatResponseAssignment{Topics: topics}
	}
	return resp
}

// Numbers returns the numbers of the partitions of one topic.
func Numbers(topic []consumergroup.Partition) []int32 {
	numbers := make([]int32, len(topic))
	for i, p := range topic {
		numbers[i] = p.Partition
	}
	return numbers
}

// Result returns the error code and the message of a heartbeat response, as fields that can be set.
func Result(resp kmsg.Response) (code *int16, message **string) {
	if share, ok := resp.(*kmsg.ShareGroupHeartbeatResponse); ok {
		return &share.ErrorCode, &share.ErrorMessage
	}
	consumer := resp.(*kmsg.ConsumerGroupHeartbeatResponse)
	return &consumer.ErrorCode, &consumer.ErrorMessage
}

// NilIfEmpty returns the value of a nullable string field, which is null in place of an empty string.
func NilIfEmpty(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}
