package permit

// This file has the rules for requests about consumer groups and their offsets.

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/security/acl"
)

// FindCoordinator needs DESCRIBE on each group or transactional id. The keys of share partitions, which brokers ask
// for, need CLUSTER_ACTION.
var FindCoordinator = rule(func(c *Check, req *kmsg.FindCoordinatorRequest) {
	const groupKey, transactionKey = 0, 1
	resource := acl.Group
	if req.CoordinatorType == transactionKey {
		resource = acl.TransactionalID
	}
	switch {
	case req.CoordinatorType != groupKey && req.CoordinatorType != transactionKey:
		c.require(req, clusterAction, acl.Cluster)
	case req.Version < 4:
		c.require(req, describe, resource(req.CoordinatorKey))
	default:
		each(c, req, &req.CoordinatorKeys, func(key *string) *kerr.Error { return c.Need(describe, resource(*key)) })
	}
	after(c, func(resp *kmsg.FindCoordinatorResponse) {
		if resp.ErrorCode != 0 {
			resp.NodeID, resp.Port = -1, -1
		}
		for i := range resp.Coordinators {
			if found := &resp.Coordinators[i]; found.ErrorCode != 0 {
				found.NodeID, found.Port = -1, -1
			}
		}
	})
})

// The requests of a member need READ on its group.
var (
	JoinGroup  = asMember(func(req *kmsg.JoinGroupRequest) string { return req.Group })
	SyncGroup  = asMember(func(req *kmsg.SyncGroupRequest) string { return req.Group })
	Heartbeat  = asMember(func(req *kmsg.HeartbeatRequest) string { return req.Group })
	LeaveGroup = asMember(func(req *kmsg.LeaveGroupRequest) string { return req.Group })
)

func asMember[Q kmsg.Request](group func(Q) string) Rule {
	return rule(func(c *Check, req Q) { c.require(req, read, acl.Group(group(req))) })
}

// requireSubscription requires READ on a group, and DESCRIBE on every topic that its member subscribes to.
func (c *Check) requireSubscription(req kmsg.Request, group string, topics []string) bool {
	return c.require(req, read, acl.Group(group)) &&
		!slices.ContainsFunc(topics, func(topic string) bool { return !c.require(req, describe, acl.Topic(topic)) })
}

// ConsumerGroupHeartbeat needs READ on the group, and DESCRIBE on every topic that it names. The coordinator leaves out
// the matches of a regular expression that the client may not describe.
var ConsumerGroupHeartbeat = rule(func(c *Check, req *kmsg.ConsumerGroupHeartbeatRequest) {
	c.requireSubscription(req, req.Group, req.SubscribedTopicNames)
})

func (c *Check) needToDescribeGroup(id *string) *kerr.Error { return c.Need(describe, acl.Group(*id)) }

// DescribeGroups needs DESCRIBE on each group.
var DescribeGroups = rule(func(c *Check, req *kmsg.DescribeGroupsRequest) {
	each(c, req, &req.Groups, c.needToDescribeGroup)
	after(c, func(resp *kmsg.DescribeGroupsResponse) {
		for i := range resp.Groups {
			c.allowedOperations(&resp.Groups[i].AuthorizedOperations, acl.Group(resp.Groups[i].Group))
		}
	})
})

// hiddenAssignment is the message for a group that has been assigned a topic that the client may not describe.
const hiddenAssignment = "the group uses topics that the client is not authorized to describe"

// ConsumerGroupDescribe needs DESCRIBE on each group, and on every topic that is assigned to its members.
var ConsumerGroupDescribe = rule(func(c *Check, req *kmsg.ConsumerGroupDescribeRequest) {
	each(c, req, &req.Groups, c.needToDescribeGroup)
	hidden := func(m kmsg.ConsumerGroupDescribeResponseGroupMember) bool {
		return slices.ContainsFunc(slices.Concat(m.Assignment.TopicPartitions, m.TargetAssignment.TopicPartitions),
			func(t kmsg.AssignmentTopicPartition) bool { return c.Need(describe, acl.Topic(t.Topic)) != nil })
	}
	after(c, func(resp *kmsg.ConsumerGroupDescribeResponse) {
		for i := range resp.Groups {
			g := &resp.Groups[i]
			if slices.ContainsFunc(g.Members, hidden) {
				failed := kmsg.NewConsumerGroupDescribeResponseGroup()
				failed.Group, failed.ErrorCode, failed.ErrorMessage = g.Group, kerr.TopicAuthorizationFailed.Code, new(hiddenAssignment)
				*g = failed
			}
			c.allowedOperations(&g.AuthorizedOperations, acl.Group(g.Group))
		}
	})
})

// ListGroups lists all groups with DESCRIBE on the cluster, and otherwise those that the client may describe.
func ListGroups(c *Check, _ kmsg.Request) {
	if !c.has(describe, acl.Cluster) {
		after(c, func(resp *kmsg.ListGroupsResponse) {
			hide(&resp.Groups, func(g kmsg.ListGroupsResponseGroup) bool { return c.has(describe, acl.Group(g.Group)) })
		})
	}
}

// DeleteGroups needs DELETE on each group.
var DeleteGroups = rule(func(c *Check, req *kmsg.DeleteGroupsRequest) {
	each(c, req, &req.Groups, func(id *string) *kerr.Error { return c.Need(remove, acl.Group(*id)) })
})

// OffsetCommit needs READ on the group and on each topic.
var OffsetCommit = rule(func(c *Check, req *kmsg.OffsetCommitRequest) {
	if c.require(req, read, acl.Group(req.Group)) {
		each(c, req, &req.Topics, func(t *kmsg.OffsetCommitRequestTopic) *kerr.Error {
			return c.needTopic(read, t.Topic, t.TopicID, req.Version >= 10)
		})
	}
})

// OffsetDelete needs DELETE on the group and READ on each topic.
var OffsetDelete = rule(func(c *Check, req *kmsg.OffsetDeleteRequest) {
	if c.require(req, remove, acl.Group(req.Group)) {
		trim(c, req, &req.Topics, func(t *kmsg.OffsetDeleteRequestTopic) *kerr.Error { return c.Need(read, acl.Topic(t.Topic)) })
	}
})

// OffsetFetch needs DESCRIBE on each group and on each topic that it names. A request for all offsets gets those of
// the topics that the client may describe.
var OffsetFetch = rule(func(c *Check, req *kmsg.OffsetFetchRequest) {
	if req.Version >= 8 {
		offsetFetchOfGroups(c, req)
		return
	}
	if !c.require(req, describe, acl.Group(req.Group)) {
		return
	}
	after(c, func(resp *kmsg.OffsetFetchResponse) {
		hide(&resp.Topics, func(t kmsg.OffsetFetchResponseTopic) bool { return c.has(describe, acl.Topic(t.Topic)) })
	})
	trim(c, req, &req.Topics, func(t *kmsg.OffsetFetchRequestTopic) *kerr.Error { return c.Need(describe, acl.Topic(t.Topic)) })
})

// offsetFetchOfGroups is OffsetFetch for the versions that name several groups.
func offsetFetchOfGroups(c *Check, req *kmsg.OffsetFetchRequest) {
	failures := map[string][]kmsg.OffsetFetchResponseGroupTopic{}
	each(c, req, &req.Groups, func(g *kmsg.OffsetFetchRequestGroup) *kerr.Error {
		if err := c.needToDescribeGroup(&g.Group); err != nil {
			return err
		}
		partition(&g.Topics, func(t *kmsg.OffsetFetchRequestGroupTopic) *kerr.Error {
			return c.needTopic(describe, t.Topic, t.TopicID, req.Version >= 10)
		}, func(err *kerr.Error) {
			failed := errorResponse(&kmsg.OffsetFetchRequest{Version: req.Version, Groups: []kmsg.OffsetFetchRequestGroup{*g}}, err)
			failures[g.Group] = append(failures[g.Group], failed.(*kmsg.OffsetFetchResponse).Groups[0].Topics...)
		})
		return nil
	})
	after(c, func(resp *kmsg.OffsetFetchResponse) {
		for i := range resp.Groups {
			if g := &resp.Groups[i]; g.ErrorCode == 0 {
				hide(&g.Topics, func(t kmsg.OffsetFetchResponseGroupTopic) bool { return c.sees(t.Topic, t.TopicID) })
				g.Topics = append(g.Topics, failures[g.Group]...)
				delete(failures, g.Group) // a group that is named twice must not multiply the response
			}
		}
	})
}
