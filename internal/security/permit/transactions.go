package permit

// This file has the rules for requests about producers and transactions.

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/security/acl"
	"github.com/brokersim/brokersim/metadata"
)

// InitProducerID needs WRITE on the transactional id. Without one, it needs WRITE on some topic, or IDEMPOTENT_WRITE.
var InitProducerID = rule(func(c *Check, req *kmsg.InitProducerIDRequest) {
	if req.TransactionalID != nil {
		c.require(req, write, acl.TransactionalID(*req.TransactionalID))
	} else if !c.Authorizer.AllowsSome(c.Image, c.Client, write, kmsg.ACLResourceTypeTopic) {
		c.require(req, idempotentWrite, acl.Cluster)
	}
})

// AddPartitionsToTxn needs WRITE on the transactional id and on every topic; if one topic fails, none is added. The
// versions that brokers send need CLUSTER_ACTION.
var AddPartitionsToTxn = rule(func(c *Check, req *kmsg.AddPartitionsToTxnRequest) {
	if req.Version >= 4 {
		c.require(req, clusterAction, acl.Cluster)
		return
	}
	if !c.require(req, write, acl.TransactionalID(req.TransactionalID)) {
		return
	}
	trim(c, req, &req.Topics, func(t *kmsg.AddPartitionsToTxnRequestTopic) *kerr.Error {
		if metadata.InternalTopic(t.Topic) {
			return kerr.TopicAuthorizationFailed
		}
		return c.Need(write, acl.Topic(t.Topic))
	})
	if c.failed {
		c.reject(req, kerr.OperationNotAttempted)
	}
})

// AddOffsetsToTxn needs WRITE on the transactional id and READ on the group.
var AddOffsetsToTxn = rule(func(c *Check, req *kmsg.AddOffsetsToTxnRequest) {
	if c.require(req, write, acl.TransactionalID(req.TransactionalID)) {
		c.require(req, read, acl.Group(req.Group))
	}
})

// EndTxn needs WRITE on the transactional id.
var EndTxn = rule(func(c *Check, req *kmsg.EndTxnRequest) {
	c.require(req, write, acl.TransactionalID(req.TransactionalID))
})

// TxnOffsetCommit needs WRITE on the transactional id, and READ on the group and on each topic.
var TxnOffsetCommit = rule(func(c *Check, req *kmsg.TxnOffsetCommitRequest) {
	if c.require(req, write, acl.TransactionalID(req.TransactionalID)) && c.require(req, read, acl.Group(req.Group)) {
		each(c, req, &req.Topics, func(t *kmsg.TxnOffsetCommitRequestTopic) *kerr.Error {
			return c.needTopic(read, t.Topic, t.TopicID, req.Version >= 6)
		})
	}
})

// WriteTxnMarkers needs ALTER or CLUSTER_ACTION on the cluster.
func WriteTxnMarkers(c *Check, req kmsg.Request) {
	if !c.has(alter, acl.Cluster) {
		c.require(req, clusterAction, acl.Cluster)
	}
}

// DescribeTransactions needs DESCRIBE on each transactional id, and lists the topics that the client may describe.
var DescribeTransactions = rule(func(c *Check, req *kmsg.DescribeTransactionsRequest) {
	each(c, req, &req.TransactionalIDs, func(id *string) *kerr.Error { return c.Need(describe, acl.TransactionalID(*id)) })
	after(c, func(resp *kmsg.DescribeTransactionsResponse) {
		for i := range resp.TransactionStates {
			hide(&resp.TransactionStates[i].Topics, func(t kmsg.DescribeTransactionsResponseTransactionStateTopic) bool {
				return c.has(describe, acl.Topic(t.Topic))
			})
		}
	})
})

// ListTransactions lists the transactional ids that the client may describe.
func ListTransactions(c *Check, _ kmsg.Request) {
	after(c, func(resp *kmsg.ListTransactionsResponse) {
		hide(&resp.TransactionStates, func(t kmsg.ListTransactionsResponseTransactionState) bool {
			return c.has(describe, acl.TransactionalID(t.TransactionalID))
		})
	})
}
