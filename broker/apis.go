package broker

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// table lists every request that this broker answers. Whoever adds one adds a line here and a file
// api_*.go with its handler. Requests may come before ApiVersions was asked for, and in any order;
// nothing here depends on a handshake.
//
// Every listener serves what has no mark that says otherwise. What only brokers may do with such a
// request (a fetch as a follower) shows in its fields, and is refused on the listener for clients.
//
// The requests of SASL are listed, as by Kafka without SASL, and always refused: a client that is
// configured for SASL by mistake learns at once what is wrong.
//
// The heartbeats of the newer group protocols are listed as well, as by a Kafka that has them
// switched off (group.coordinator.rebalance.protocols), and refused with UNSUPPORTED_VERSION.
// Clients built on librdkafka wait for ever if they are not listed; the others then fail at once, or
// take the classic protocol. So it is with the requests that administer such groups: a client that is
// refused ConsumerGroupDescribe goes on to DescribeGroups.
func (b *Broker) table() apis {
	return apis{
		serve(kmsg.Produce, 3, 13, b.produce, prompt),
		serve(kmsg.Fetch, 4, 18, b.fetches.fetch),
		serve(kmsg.ListOffsets, 1, 11, simple(b.listOffsets)),
		serve(kmsg.Metadata, 0, 13, b.describeMetadata),
		serve(kmsg.OffsetCommit, 2, 10, b.groups.OffsetCommit),
		serve(kmsg.OffsetFetch, 1, 10, replying(b.groups.OffsetFetch)),
		serve(kmsg.FindCoordinator, 0, 6, b.findCoordinator),
		serve(kmsg.JoinGroup, 0, 9, b.groups.JoinGroup),
		serve(kmsg.Heartbeat, 0, 4, b.groups.Heartbeat),
		serve(kmsg.LeaveGroup, 0, 5, b.groups.LeaveGroup),
		serve(kmsg.SyncGroup, 0, 5, b.groups.SyncGroup),
		serve(kmsg.DescribeGroups, 0, 6, waiting(b.groups.DescribeGroups)),
		serve(kmsg.ListGroups, 0, 5, simple(b.groups.ListGroups)),
		serve(kmsg.SASLHandshake, 0, 1, refused(kerr.IllegalSaslState), early),
		serve(kmsg.ApiVersions, 0, 5, b.apiVersions, early),
		serve(kmsg.CreateTopics, 2, 7, mutating(b, 6, b.createTopics, b.createTopicsMetered), decided),
		serve(kmsg.DeleteTopics, 1, 6, mutating(b, 5, b.deleteTopics, b.deleteTopicsMetered), decided),
		serve(kmsg.DeleteRecords, 0, 2, replying(b.deleteRecords)),
		serve(kmsg.InitProducerID, 0, 5, waiting(b.transactions.InitProducerID)),
		serve(kmsg.OffsetForLeaderEpoch, 2, 4, simple(b.offsetForLeaderEpoch)),
		serve(kmsg.AddPartitionsToTxn, 0, 5, waiting(b.transactions.AddPartitionsToTxn), prompt),
		serve(kmsg.AddOffsetsToTxn, 0, 4, waiting(b.transactions.AddOffsetsToTxn)),
		serve(kmsg.EndTxn, 0, 5, waiting(b.transactions.EndTxn), prompt),
		serve(kmsg.WriteTxnMarkers, 1, 2, waiting(b.writeTxnMarkers), prompt),
		serve(kmsg.TxnOffsetCommit, 0, 6, waiting(b.groups.TxnOffsetCommit)),
		serve(kmsg.DescribeACLs, 1, 3, explained(kerr.SecurityDisabled)),
		serve(kmsg.CreateACLs, 1, 3, explained(kerr.SecurityDisabled)),
		serve(kmsg.DeleteACLs, 1, 3, explained(kerr.SecurityDisabled)),
		serve(kmsg.DescribeConfigs, 0, 4, simple(b.describeConfigs)),
		serve(kmsg.AlterReplicaLogDirs, 1, 2, simple(b.alterReplicaLogDirs)),
		serve(kmsg.DescribeLogDirs, 1, 5, simple(b.describeLogDirs)),
		serve(kmsg.AlterConfigs, 0, 2, forwarded(b, b.alterConfigs), decided),
		serve(kmsg.SASLAuthenticate, 0, 2, refused(kerr.IllegalSaslState), early),
		serve(kmsg.CreatePartitions, 0, 3, mutating(b, 3, b.createPartitions, b.createPartitionsMetered), decided),
		serve(kmsg.CreateDelegationToken, 1, 3, simple(refuseToken)),
		serve(kmsg.RenewDelegationToken, 1, 2, simple(refuseToken)),
		serve(kmsg.ExpireDelegationToken, 1, 2, simple(refuseToken)),
		serve(kmsg.DescribeDelegationToken, 1, 3, simple(refuseToken)),
		serve(kmsg.DeleteGroups, 0, 3, replying(b.groups.DeleteGroups)),
		serve(kmsg.ElectLeaders, 0, 2, forwarded(b, b.electLeaders), decided),
		serve(kmsg.IncrementalAlterConfigs, 0, 1, forwarded(b, b.alterConfigs), decided),
		serve(kmsg.AlterPartitionAssignments, 0, 1, forwarded(b, b.reassign), decided),
		serve(kmsg.ListPartitionReassignments, 0, 0, forwarded(b, b.passOn)),
		serve(kmsg.OffsetDelete, 0, 0, replying(b.groups.OffsetDelete)),
		serve(kmsg.DescribeClientQuotas, 0, 1, simple(b.describeClientQuotas)),
		serve(kmsg.AlterClientQuotas, 0, 1, forwarded(b, b.alterClientQuotas), decided),
		serve(kmsg.DescribeUserSCRAMCredentials, 0, 0, simple(describeCredentials)),
		serve(kmsg.AlterUserSCRAMCredentials, 0, 0, simple(alterCredentials)),
		serve(kmsg.DescribeQuorum, 0, 2, forwarded(b, b.passOn)),
		serve(kmsg.UpdateFeatures, 0, 2, forwarded(b, b.updateFeatures), decided),
		serve(kmsg.DescribeCluster, 0, 2, b.describeCluster),
		serve(kmsg.DescribeProducers, 0, 0, simple(b.describeProducers)),
		serve(kmsg.UnregisterBroker, 0, 0, forwarded(b, b.unregisterBroker), decided),
		serve(kmsg.DescribeTransactions, 0, 0, waiting(b.transactions.DescribeTransactions)),
		serve(kmsg.ListTransactions, 0, 2, b.listTransactions),
		serve(kmsg.ConsumerGroupHeartbeat, 0, 1, refused(kerr.UnsupportedVersion)),
		serve(kmsg.ConsumerGroupDescribe, 0, 1, refused(kerr.UnsupportedVersion)),
		serve(kmsg.DescribeTopicPartitions, 0, 0, b.describeTopicPartitions),
		serve(kmsg.ListConfigResources, 0, 1, simple(b.listConfigResources)),
		serve(kmsg.ShareGroupHeartbeat, 1, 1, refused(kerr.UnsupportedVersion)),
		serve(kmsg.ShareGroupDescribe, 1, 1, refused(kerr.UnsupportedVersion)),
		serve(kmsg.AddRaftVoter, 0, 1, simple(b.addRaftVoter)),
		serve(kmsg.RemoveRaftVoter, 0, 0, simple(b.removeRaftVoter)),
		serve(kmsg.StreamsGroupHeartbeat, 0, 1, refused(kerr.UnsupportedVersion)),
		serve(kmsg.StreamsGroupDescribe, 0, 1, refused(kerr.UnsupportedVersion)),
		serve(kmsg.DescribeShareGroupOffsets, 0, 1, refused(kerr.UnsupportedVersion)),
		serve(kmsg.AlterShareGroupOffsets, 0, 0, explained(kerr.UnsupportedVersion)),
		serve(kmsg.DeleteShareGroupOffsets, 0, 0, explained(kerr.UnsupportedVersion)),
		serve(kmsg.UnregisterController, 0, 0, explained(kerr.UnsupportedVersion)),
	}
}

// The marks that a line of the table may have.
type mark uint8

const (
	early    mark = 1 << iota // answered before this broker has caught up with the cluster
	prompt                    // handled by the goroutine that reads the connection: it need not notice that its client is gone
	internal                  // served on the INTERNAL listener alone
	decided                   // becomes an entry of the metadata log, so it may not be larger than maxDecided
)

// apis is a table of requests.
type apis []api

// An api is a request that a broker answers in a range of versions, both ends included.
type api struct {
	key       kmsg.Key
	low, high int16
	handle    wire.HandlerFunc
	marks     mark
}

// A handler answers requests of type Q.
type handler[Q kmsg.Request] = func(context.Context, *wire.Request, Q) wire.Reply

// serve returns a line of the table. Q is the type of the requests with this key.
func serve[Q kmsg.Request](key kmsg.Key, low, high int16, handle handler[Q], marks ...mark) api {
	a := api{key: key, low: low, high: high}
	a.handle = func(ctx context.Context, r *wire.Request) wire.Reply { return handle(ctx, r, r.Body.(Q)) }
	for _, m := range marks {
		a.marks |= m
	}
	return a
}

// simple makes a handler of a function that needs nothing but the request.
func simple[Q kmsg.Request](f func(Q) kmsg.Response) handler[Q] {
	return func(_ context.Context, _ *wire.Request, req Q) wire.Reply { return wire.Reply{Response: f(req)} }
}

// waiting makes a handler of a function that may wait for its answer.
func waiting[Q kmsg.Request](f func(context.Context, Q) kmsg.Response) handler[Q] {
	return func(ctx context.Context, _ *wire.Request, req Q) wire.Reply { return wire.Reply{Response: f(ctx, req)} }
}

// replying makes a handler of a function that may leave the waiting to its reply.
func replying[Q kmsg.Request](f func(context.Context, Q) wire.Reply) handler[Q] {
	return func(ctx context.Context, _ *wire.Request, req Q) wire.Reply { return f(ctx, req) }
}

// refused handles a request that is listed and always refused.
func refused(with *kerr.Error) handler[kmsg.Request] {
	return func(_ context.Context, r *wire.Request, _ kmsg.Request) wire.Reply { return refusal(r, with.Code) }
}

// explained is refused for a request of a missing feature whose answer, in Kafka, has words.
func explained(with *kerr.Error) handler[kmsg.Request] {
	return simple(func(req kmsg.Request) kmsg.Response {
		_, why := missing(req)
		return wire.ExplainedAnswer(req, with.Code, why)
	})
}

// on returns the part of the table that a listener serves.
func (t apis) on(listener string) apis {
	if listener == metadata.InternalListener {
		return t
	}
	return slices.DeleteFunc(slices.Clone(t), func(a api) bool { return a.has(internal) })
}

// find returns the line of a key, nil if there is none.
func (t apis) find(key int16) *api {
	for i := range t {
		if t[i].key.Int16() == key {
			return &t[i]
		}
	}
	return nil
}

// versions returns the range of versions in which requests with this key are answered. ok is false
// if they are not answered at all.
func (t apis) versions(key int16) (low, high int16, ok bool) {
	if a := t.find(key); a != nil {
		return a.low, a.high, true
	}
	return 0, 0, false
}

// prompt reports whether requests with this key have that mark.
func (t apis) prompt(key int16) bool {
	a := t.find(key)
	return a != nil && a.has(prompt)
}

func (a *api) has(m mark) bool { return a.marks&m != 0 }
