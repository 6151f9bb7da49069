package permit

// This file has the rules for requests about share groups. The requests about the state of share
// partitions, which brokers send, have the rule ClusterAction.

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/security/acl"
)

// ShareGroupHeartbeat needs READ on the group and DESCRIBE on every topic that it subscribes to.
var ShareGroupHeartbeat = rule(func(c *Check, req *kmsg.ShareGroupHeartbeatRequest) {
	c.requireSubscription(req, req.GroupID, req.SubscribedTopicNames)
})

// ShareGroupDescribe needs DESCRIBE on each group, and on every topic that is assigned to its members.
var ShareGroupDescribe = rule(func(c *Check, req *kmsg.ShareGroupDescribeRequest) {
	each(c, req, &req.GroupIDs, c.needToDescribeGroup)
	hidden := func(m kmsg.ShareGroupDescribeResponseGroupMember) bool {
		return slices.ContainsFunc(m.Assignment.TopicPartitions, func(t kmsg.ShareGroupDescribeResponseGroupMemberAssignmentTopicPartition) bool {
			return c.Need(describe, acl.Topic(t.Topic)) != nil
		})
	}
	after(c, func(resp *kmsg.ShareGroupDescribeResponse) {
		for i := range resp.Groups {
			g := &resp.Groups[i]
			if slices.ContainsFunc(g.Members, hidden) {
				failed := kmsg.NewShareGroupDescribeResponseGroup()
				failed.GroupID, failed.ErrorCode, failed.ErrorMessage = g.GroupID, kerr.TopicAuthorizationFailed.Code, new(hiddenAssignment)
				*g = failed
			}
			c.allowedOperations(&g.AuthorizedOperations, acl.Group(g.GroupID))
		}
	})
})

// ShareFetch needs READ on the group and on each topic. A share session also fetches partitions that the request does
// not name, so the response is checked too. Records that are withheld from it stay locked until their locks expire.
var ShareFetch = rule(func(c *Check, req *kmsg.ShareFetchRequest) {
	if !c.requireShareGroup(req, req.GroupID) {
		return
	}
	after(c, func(resp *kmsg.ShareFetchResponse) {
		for _, t := range resp.Topics {
			err := c.needTopic(read, "", t.TopicID, true)
			for i := 0; err != nil && i < len(t.Partitions); i++ {
				p := &t.Partitions[i]
				p.ErrorCode, p.Records, p.AcquiredRecords = err.Code, []byte{}, nil
			}
		}
	})
	partition(&req.Topics, func(t *kmsg.ShareFetchRequestTopic) *kerr.Error { return c.needTopic(read, "", t.TopicID, true) }, func(err *kerr.Error) {
		failures := &kmsg.ShareFetchResponse{}
		for _, t := range req.Topics {
			failures.Topics = append(failures.Topics, failedShareFetch(t, err))
		}
		c.add(failures)
	})
})

func failedShareFetch(t kmsg.ShareFetchRequestTopic, err *kerr.Error) kmsg.ShareFetchResponseTopic {
	failed := kmsg.ShareFetchResponseTopic{TopicID: t.TopicID}
	for _, requested := range t.Partitions {
		p := kmsg.NewShareFetchResponseTopicPartition()
		p.Partition, p.ErrorCode, p.Records = requested.Partition, err.Code, []byte{}
		if len(requested.AcknowledgementBatches) > 0 {
			p.AcknowledgeErrorCode = err.Code
		}
		failed.Partitions = append(failed.Partitions, p)
	}
	return failed
}

// ShareAcknowledge needs READ on the group and on each topic.
var ShareAcknowledge = rule(func(c *Check, req *kmsg.ShareAcknowledgeRequest) {
	if c.requireShareGroup(req, req.GroupID) {
		trim(c, req, &req.Topics, func(t *kmsg.ShareAcknowledgeRequestTopic) *kerr.Error { return c.needTopic(read, "", t.TopicID, true) })
	}
})

// requireShareGroup requires READ on the group of a request in a share session.
func (c *Check) requireShareGroup(req kmsg.Request, group *string) bool {
	if group == nil {
		c.reject(req, kerr.InvalidRequest)
		return false
	}
	return c.require(req, read, acl.Group(*group))
}

// DescribeShareGroupOffsets needs DESCRIBE on each group and on each topic that it names. A request for all offsets gets
// those of the topics that the client may describe.
var DescribeShareGroupOffsets = rule(func(c *Check, req *kmsg.DescribeShareGroupOffsetsRequest) {
	type topicResult = kmsg.DescribeShareGroupOffsetsResponseGroupTopic
	failures := map[string][]topicResult{}
	each(c, req, &req.Groups, func(g *kmsg.DescribeShareGroupOffsetsRequestGroup) *kerr.Error {
		if err := c.needToDescribeGroup(&g.GroupID); err != nil {
			return err
		}
		partition(&g.Topics, func(t *kmsg.DescribeShareGroupOffsetsRequestGroupTopic) *kerr.Error {
			return c.Need(describe, acl.Topic(t.Topic))
		}, func(err *kerr.Error) {
			for _, t := range g.Topics {
				failed := topicResult{Topic: t.Topic}
				for _, n := range t.Partitions {
					p := kmsg.NewDescribeShareGroupOffsetsResponseGroupTopicPartition()
					p.Partition, p.StartOffset, p.ErrorCode, p.ErrorMessage = n, -1, err.Code, &err.Description
					failed.Partitions = append(failed.Partitions, p)
				}
				failures[g.GroupID] = append(failures[g.GroupID], failed)
			}
		})
		return nil
	})
	after(c, func(resp *kmsg.DescribeShareGroupOffsetsResponse) {
		for i := range resp.Groups {
			if g := &resp.Groups[i]; g.ErrorCode == 0 {
				hide(&g.Topics, func(t topicResult) bool { return c.sees(t.Topic, t.TopicID) })
				g.Topics = append(g.Topics, failures[g.GroupID]...)
				delete(failures, g.GroupID) // a group that is named twice must not multiply the response
			}
		}
	})
})

// AlterShareGroupOffsets needs READ on the group and on each topic.
var AlterShareGroupOffsets = rule(func(c *Check, req *kmsg.AlterShareGroupOffsetsRequest) {
	if !c.require(req, read, acl.Group(req.GroupID)) {
		return
	}
	partition(&req.Topics, func(t *kmsg.AlterShareGroupOffsetsRequestTopic) *kerr.Error { return c.Need(read, acl.Topic(t.Topic)) }, func(err *kerr.Error) {
		failures := &kmsg.AlterShareGroupOffsetsResponse{}
		for _, t := range req.Topics {
			failed := kmsg.AlterShareGroupOffsetsResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				failed.Partitions = append(failed.Partitions,
					kmsg.AlterShareGroupOffsetsResponseTopicPartition{Partition: p.Partition, ErrorCode: err.Code, ErrorMessage: &err.Description})
			}
			failures.Topics = append(failures.Topics, failed)
		}
		c.add(failures)
	})
})

// DeleteShareGroupOffsets needs DELETE on the group and READ on each topic.
var DeleteShareGroupOffsets = rule(func(c *Check, req *kmsg.DeleteShareGroupOffsetsRequest) {
	if !c.require(req, remove, acl.Group(req.GroupID)) {
		return
	}
	partition(&req.Topics, func(t *kmsg.DeleteShareGroupOffsetsRequestTopic) *kerr.Error { return c.Need(read, acl.Topic(t.Topic)) }, func(err *kerr.Error) {
		failures := &kmsg.DeleteShareGroupOffsetsResponse{}
		for _, t := range req.Topics {
			failures.Topics = append(failures.Topics, kmsg.DeleteShareGroupOffsetsResponseTopic{Topic: t.Topic, ErrorCode: err.Code, ErrorMessage: &err.Description})
		}
		c.add(failures)
	})
})
