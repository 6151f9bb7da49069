package permit

// This file has the rules for requests about topics and their records.

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/security/acl"
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/wire"
)

// Produce needs WRITE on each topic and, for transactional batches, on the transactional id.
var Produce = rule(func(c *Check, req *kmsg.ProduceRequest) {
	switch {
	case !hasTransactionalBatch(req):
	case req.TransactionID == nil:
		c.reject(req, kerr.TransactionalIDAuthorizationFailed)
		return
	case !c.require(req, write, acl.TransactionalID(*req.TransactionID)):
		return
	}
	each(c, req, &req.Topics, func(t *kmsg.ProduceRequestTopic) *kerr.Error {
		return c.needTopic(write, t.Topic, t.TopicID, req.Version >= 13)
	})
})

func hasTransactionalBatch(req *kmsg.ProduceRequest) bool {
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			if len(p.Records) >= record.HeaderSize && record.Batch(p.Records).Transactional() {
				return true
			}
		}
	}
	return false
}

// Fetch needs READ on each topic of the fetch session. Package fetch checks that whenever it reads a partition.
func Fetch(*Check, kmsg.Request) {}

// ListOffsets needs DESCRIBE on each topic.
var ListOffsets = rule(func(c *Check, req *kmsg.ListOffsetsRequest) {
	each(c, req, &req.Topics, func(t *kmsg.ListOffsetsRequestTopic) *kerr.Error { return c.Need(describe, acl.Topic(t.Topic)) })
})

// OffsetForLeaderEpoch needs CLUSTER_ACTION, or DESCRIBE on each topic.
var OffsetForLeaderEpoch = rule(func(c *Check, req *kmsg.OffsetForLeaderEpochRequest) {
	if !c.has(clusterAction, acl.Cluster) {
		each(c, req, &req.Topics, func(t *kmsg.OffsetForLeaderEpochRequestTopic) *kerr.Error {
			return c.Need(describe, acl.Topic(t.Topic))
		})
	}
})

// DeleteRecords needs DELETE on each topic.
var DeleteRecords = rule(func(c *Check, req *kmsg.DeleteRecordsRequest) {
	each(c, req, &req.Topics, func(t *kmsg.DeleteRecordsRequestTopic) *kerr.Error { return c.Need(remove, acl.Topic(t.Topic)) })
	after(c, func(resp *kmsg.DeleteRecordsResponse) {
		for _, t := range resp.Topics {
			for i := range t.Partitions {
				if p := &t.Partitions[i]; p.ErrorCode == kerr.TopicAuthorizationFailed.Code {
					p.LowWatermark = -1
				}
			}
		}
	})
})

// DescribeProducers needs READ on each topic.
var DescribeProducers = rule(func(c *Check, req *kmsg.DescribeProducersRequest) {
	each(c, req, &req.Topics, func(t *kmsg.DescribeProducersRequestTopic) *kerr.Error { return c.Need(read, acl.Topic(t.Topic)) })
})

// createPartitions needs ALTER on each topic.
var createPartitions = rule(func(c *Check, req *kmsg.CreatePartitionsRequest) {
	each(c, req, &req.Topics, func(t *kmsg.CreatePartitionsRequestTopic) *kerr.Error { return c.Need(alter, acl.Topic(t.Topic)) })
})

// needCreate requires CREATE on the cluster or on the topic.
func (c *Check) needCreate(topic string) *kerr.Error {
	if c.has(create, acl.Cluster) {
		return nil
	}
	return c.Need(create, acl.Topic(topic))
}

// createTopics needs CREATE on the cluster or on each topic. The response has a topic's settings only with
// DESCRIBE_CONFIGS.
var createTopics = rule(func(c *Check, req *kmsg.CreateTopicsRequest) {
	each(c, req, &req.Topics, func(t *kmsg.CreateTopicsRequestTopic) *kerr.Error { return c.needCreate(t.Topic) })
	after(c, func(resp *kmsg.CreateTopicsResponse) {
		for i := range resp.Topics {
			t := &resp.Topics[i]
			if t.ErrorCode == 0 && !c.has(describeConfigs, acl.Topic(t.Topic)) {
				t.ConfigErrorCode = kerr.TopicAuthorizationFailed.Code
			}
			if t.ErrorCode == kerr.TopicAuthorizationFailed.Code || t.ConfigErrorCode != 0 {
				t.NumPartitions, t.ReplicationFactor, t.Configs = -1, -1, []kmsg.CreateTopicsResponseTopicConfig{}
			}
		}
	})
})

// deleteTopics needs DELETE on the cluster or on each topic. With DESCRIBE, a topic that does not exist is reported as
// unknown.
var deleteTopics = rule(func(c *Check, req *kmsg.DeleteTopicsRequest) {
	if c.has(remove, acl.Cluster) {
		return
	}
	byName := func(name *string) *kerr.Error {
		if c.Retry != AllWasAllowed && c.Image.TopicByName(*name) == nil && !c.has(remove, acl.Topic(*name)) && c.has(describe, acl.Topic(*name)) {
			return kerr.UnknownTopicOrPartition
		}
		return c.Need(remove, acl.Topic(*name))
	}
	if req.Version < 6 {
		each(c, req, &req.TopicNames, byName)
		return
	}
	each(c, req, &req.Topics, func(t *kmsg.DeleteTopicsRequestTopic) *kerr.Error {
		switch hasID := t.TopicID != [16]byte{}; {
		case hasID == (t.Topic != nil):
			return kerr.InvalidRequest
		case hasID:
			return c.needTopic(remove, "", t.TopicID, true)
		}
		return byName(t.Topic)
	})
})

// MayMutate reports whether the rule of CreateTopics, CreatePartitions or DeleteTopics allows a topic. It reports no denial.
func (c *Check) MayMutate(request kmsg.Key, topic string) bool {
	if request == kmsg.CreatePartitions {
		return c.has(alter, acl.Topic(topic))
	}
	op := create
	if request == kmsg.DeleteTopics {
		op = remove
	}
	return c.has(op, acl.Cluster) || c.has(op, acl.Topic(topic))
}

// Metadata needs DESCRIBE on each topic that it names, and CREATE to create one. A request for all topics gets those
// that the client may describe.
var Metadata = rule(func(c *Check, req *kmsg.MetadataRequest) {
	named := len(req.Topics) > 0
	after(c, func(resp *kmsg.MetadataResponse) {
		if named && len(req.Topics) == 0 {
			resp.Topics = resp.Topics[:0] // in version 0, the emptied list has asked for all topics
		}
		hide(&resp.Topics, func(t kmsg.MetadataResponseTopic) bool { return named || c.sees(*t.Topic, t.TopicID) })
		for i := range resp.Topics {
			if t := &resp.Topics[i]; t.Topic != nil {
				c.allowedOperations(&t.AuthorizedOperations, acl.Topic(*t.Topic))
			}
		}
		c.allowedClusterOperations(&resp.AuthorizedOperations)
	})
	creates := c.AutoCreate && (req.Version < 4 || req.AllowAutoTopicCreation)
	trim(c, req, &req.Topics, func(t *kmsg.MetadataRequestTopic) *kerr.Error {
		switch hasID := t.TopicID != [16]byte{}; {
		case hasID && req.Version < 12 || !hasID && t.Topic == nil:
			return nil // the handler rejects the whole request
		case hasID:
			t.Topic = nil // the id decides, and the handler must not create a topic with this name
			return c.needTopic(describe, "", t.TopicID, true)
		}
		err := c.Need(describe, acl.Topic(*t.Topic))
		if err == nil && creates && c.Image.TopicByName(*t.Topic) == nil {
			err = c.needCreate(*t.Topic)
		}
		return err
	})
})

// DescribeTopicPartitions needs DESCRIBE on each topic that it names. A request for all topics becomes one for those
// that the client may describe, so that the cursor of the response cannot name another one.
var DescribeTopicPartitions = rule(func(c *Check, req *kmsg.DescribeTopicPartitionsRequest) {
	type topic = kmsg.DescribeTopicPartitionsRequestTopic
	atCursor := func(t topic) bool { return t.Topic == req.Cursor.Topic }
	if len(req.Topics) == 0 {
		for t := range c.Image.Topics() {
			if c.sees(t.Name, t.ID) {
				req.Topics = append(req.Topics, topic{Topic: t.Name})
			}
		}
	} else if req.Cursor != nil && !slices.ContainsFunc(req.Topics, atCursor) {
		return // the handler rejects the whole request
	}
	if req.Cursor != nil {
		hide(&req.Topics, func(t topic) bool { return t.Topic >= req.Cursor.Topic })
	}
	trim(c, req, &req.Topics, func(t *topic) *kerr.Error { return c.Need(describe, acl.Topic(t.Topic)) })
	if req.Cursor != nil && !slices.ContainsFunc(req.Topics, atCursor) {
		req.Cursor = nil
	}
	if len(req.Topics) == 0 {
		c.response = wire.ErrorResponse(req, 0)
	}
	after(c, func(resp *kmsg.DescribeTopicPartitionsResponse) {
		for i := range resp.Topics {
			c.allowedOperations(&resp.Topics[i].AuthorizedOperations, acl.Topic(*resp.Topics[i].Topic))
		}
	})
})
