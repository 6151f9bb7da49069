package metadata

import "errors"

// The errors that a client can see, under Kafka's names. The other packages wrap them once, with
// the place where the error occurred; package wire has the one table that maps them to Kafka's
// codes. Each comment says when the error is returned.
var (
	// Errors of a partition's log.

	// ErrOffsetOutOfRange: the offset is below the log start or above what may be read.
	ErrOffsetOutOfRange = errors.New("offset out of range")
	// ErrCorruptMessage: a batch whose CRC, length or layout is wrong.
	ErrCorruptMessage = errors.New("corrupt message")
	// ErrInvalidRecord: a batch that is well formed but breaks a rule for produced records.
	ErrInvalidRecord = errors.New("invalid record")
	// ErrInvalidTimestamp: a record's timestamp is outside what the topic accepts.
	ErrInvalidTimestamp = errors.New("invalid timestamp")
	// ErrMessageTooLarge: a batch is larger than max.message.bytes.
	ErrMessageTooLarge = errors.New("message too large")
	// ErrUnsupportedForMessageFormat: a batch of message format 0 or 1.
	ErrUnsupportedForMessageFormat = errors.New("unsupported message format")
	// ErrUnsupportedCompressionType: the attributes of a batch name no codec that Kafka has.
	ErrUnsupportedCompressionType = errors.New("unsupported compression type")
	// ErrStorage: the disk failed.
	ErrStorage = errors.New("storage error")

	// Errors of an idempotent producer.

	// ErrOutOfOrderSequenceNumber: a batch does not follow its producer's last one.
	ErrOutOfOrderSequenceNumber = errors.New("out of order sequence number")
	// ErrDuplicateSequenceNumber: a batch repeats one older than the five that are remembered.
	ErrDuplicateSequenceNumber = errors.New("duplicate sequence number")
	// ErrInvalidProducerEpoch: a newer incarnation of the producer has already written.
	ErrInvalidProducerEpoch = errors.New("invalid producer epoch")

	// Errors of a transaction.

	// ErrProducerFenced: another producer has taken the transactional id, or the transaction timed out.
	ErrProducerFenced = errors.New("producer fenced")
	// ErrInvalidTxnState: the transaction's state does not allow the operation.
	ErrInvalidTxnState = errors.New("invalid transaction state")
	// ErrInvalidProducerIDMapping: the transactional id is unknown, has expired, or has another producer id.
	ErrInvalidProducerIDMapping = errors.New("invalid producer id mapping")
	// ErrInvalidTransactionTimeout: it is not positive, or above transaction.max.timeout.ms.
	ErrInvalidTransactionTimeout = errors.New("invalid transaction timeout")
	// ErrConcurrentTransactions: the transactional id's previous operation has not finished; retry.
	ErrConcurrentTransactions = errors.New("concurrent transactions")
	// ErrTransactionCoordinatorFenced: the marker comes from a transaction coordinator that has been replaced.
	ErrTransactionCoordinatorFenced = errors.New("transaction coordinator fenced")
	// ErrTransactionAbortable: the transaction must be aborted; the producer can continue after that.
	ErrTransactionAbortable = errors.New("transaction abortable")
	// ErrTransactionalIDNotFound: there is no such transactional id to describe.
	ErrTransactionalIDNotFound = errors.New("transactional id not found")
	// ErrTransactionalIDAuthorizationFailed: a transactional batch comes without its transactional id.
	ErrTransactionalIDAuthorizationFailed = errors.New("transactional id authorization failed")
	// ErrOperationNotAttempted: another item of the request was rejected, so this one was skipped.
	ErrOperationNotAttempted = errors.New("operation not attempted")
	// ErrUnstableOffsetCommit: an open transaction may replace the committed offset; retry.
	ErrUnstableOffsetCommit = errors.New("unstable offset commit")

	// Errors of a partition's leadership.

	// ErrNotLeaderOrFollower: this broker does not lead the partition, or no longer does.
	ErrNotLeaderOrFollower = errors.New("not leader or follower")
	// ErrLeaderNotAvailable: the partition currently has no leader.
	ErrLeaderNotAvailable = errors.New("leader not available")
	// ErrFencedLeaderEpoch: the request names an older leader epoch than the
	// one that the broker knows.
	ErrFencedLeaderEpoch = errors.New("fenced leader epoch")
	// ErrUnknownLeaderEpoch: the request names a newer leader epoch than the
	// one that the broker knows.
	ErrUnknownLeaderEpoch = errors.New("unknown leader epoch")
	// ErrOffsetNotAvailable: a new leader does not know yet where the committed
	// records end (KIP-207).
	ErrOffsetNotAvailable = errors.New("offset not available")
	// ErrNotEnoughReplicas: with acks=all, the ISR is below
	// min.insync.replicas; nothing was appended.
	ErrNotEnoughReplicas = errors.New("not enough replicas")
	// ErrNotEnoughReplicasAfterAppend: the batch was appended and committed, but the ISR has shrunk
	// below min.insync.replicas since.
	ErrNotEnoughReplicasAfterAppend = errors.New("not enough replicas after append")
	// ErrRequestTimedOut: the time that the request allowed is over; the
	// request may still take effect.
	ErrRequestTimedOut = errors.New("request timed out")
	// ErrReplicaNotAvailable: this broker holds no replica that may be read.
	ErrReplicaNotAvailable = errors.New("replica not available")
	// ErrRecordListTooLarge: the batch is larger than segment.bytes, so that no segment could hold it.
	ErrRecordListTooLarge = errors.New("record list too large")
	// ErrUnknownServer: an internal error; the broker's log has the details.
	ErrUnknownServer = errors.New("unknown server error")

	// Errors of the cluster's metadata.

	// ErrUnknownTopicOrPartition: there is no topic of that name, or it has no such partition.
	ErrUnknownTopicOrPartition = errors.New("unknown topic or partition")
	// ErrUnknownTopicID: there is no topic with that id.
	ErrUnknownTopicID = errors.New("unknown topic id")
	// ErrInconsistentTopicID: a topic of the fetch session was deleted and created again.
	ErrInconsistentTopicID = errors.New("inconsistent topic id")
	// ErrTopicAlreadyExists: there already is a topic of that name.
	ErrTopicAlreadyExists = errors.New("topic already exists")
	// ErrInvalidTopic: Kafka does not allow the name, or it collides with that of another topic.
	ErrInvalidTopic = errors.New("invalid topic")
	// ErrInvalidPartitions: the number of partitions is below one.
	ErrInvalidPartitions = errors.New("invalid partitions")
	// ErrInvalidReplicationFactor: it is below one, or above the number of usable brokers.
	ErrInvalidReplicationFactor = errors.New("invalid replication factor")
	// ErrInvalidReplicaAssignment: the replicas repeat, are unknown or differ in number.
	ErrInvalidReplicaAssignment = errors.New("invalid replica assignment")
	// ErrInvalidConfig: the config is not accepted, or its value is not valid.
	ErrInvalidConfig = errors.New("invalid config")
	// ErrTopicDeletionDisabled: delete.topic.enable is false.
	ErrTopicDeletionDisabled = errors.New("topic deletion disabled")
	// ErrInvalidRequest: the request contradicts itself, or this node cannot accept it.
	ErrInvalidRequest = errors.New("invalid request")
	// ErrUnsupportedVersion: this node does not support the request or its version.
	ErrUnsupportedVersion = errors.New("unsupported version")
	// ErrPolicyViolation: the protocol allows the request, but the topic's configs do not.
	ErrPolicyViolation = errors.New("policy violation")
	// ErrNoReassignmentInProgress: there is no reassignment of the partition to cancel.
	ErrNoReassignmentInProgress = errors.New("no reassignment in progress")
	// ErrThrottlingQuotaExceeded: the client has used up its controller_mutation_rate; retry later.
	ErrThrottlingQuotaExceeded = errors.New("throttling quota exceeded")
	// ErrElectionNotNeeded: the partition already has the leader that was asked for.
	ErrElectionNotNeeded = errors.New("election not needed")
	// ErrPreferredLeaderNotAvailable: the preferred replica may not lead at the moment.
	ErrPreferredLeaderNotAvailable = errors.New("preferred leader not available")
	// ErrEligibleLeadersNotAvailable: no replica may lead at the moment.
	ErrEligibleLeadersNotAvailable = errors.New("eligible leaders not available")
	// ErrClusterAuthorizationFailed: a client sent a request that only the
	// cluster's own nodes may send.
	ErrClusterAuthorizationFailed = errors.New("cluster authorization failed")
	// ErrInconsistentClusterID: the request is meant for another cluster.
	ErrInconsistentClusterID = errors.New("inconsistent cluster id")

	// Errors of a group.

	// ErrCoordinatorNotAvailable: no coordinator can serve the group at the moment; retry.
	ErrCoordinatorNotAvailable = errors.New("coordinator not available")
	// ErrCoordinatorLoadInProgress: the group coordinator is still loading the committed state; retry.
	ErrCoordinatorLoadInProgress = errors.New("coordinator load in progress")
	// ErrNotCoordinator: this broker is not the group's coordinator, or no longer is.
	ErrNotCoordinator = errors.New("not coordinator")
	// ErrIllegalGeneration: the request names a generation other than the group's current one.
	ErrIllegalGeneration = errors.New("illegal generation")
	// ErrInconsistentGroupProtocol: the members have no protocol in common, or the protocol type
	// differs from the group's.
	ErrInconsistentGroupProtocol = errors.New("inconsistent group protocol")
	// ErrUnknownMemberID: the group has no member with that id, or no longer has.
	ErrUnknownMemberID = errors.New("unknown member id")
	// ErrInvalidSessionTimeout: it is outside of group.min.session.timeout.ms and
	// group.max.session.timeout.ms.
	ErrInvalidSessionTimeout = errors.New("invalid session timeout")
	// ErrRebalanceInProgress: the generation is over, or has no assignment yet; join again.
	ErrRebalanceInProgress = errors.New("rebalance in progress")
	// ErrInvalidGroupID: the group's name is empty or too long.
	ErrInvalidGroupID = errors.New("invalid group id")
	// ErrNonEmptyGroup: a group that has members cannot be deleted.
	ErrNonEmptyGroup = errors.New("non-empty group")
	// ErrGroupIDNotFound: there is no group with that id.
	ErrGroupIDNotFound = errors.New("group id not found")
	// ErrMemberIDRequired: join again with the member id in the response (KIP-394).
	ErrMemberIDRequired = errors.New("member id required")
	// ErrGroupMaxSizeReached: the group already has group.max.size members.
	ErrGroupMaxSizeReached = errors.New("group max size reached")
	// ErrOffsetMetadataTooLarge: the metadata string of an offset commit is longer than offset.metadata.max.bytes.
	ErrOffsetMetadataTooLarge = errors.New("offset metadata too large")
	// ErrInvalidCommitOffsetSize: the offsets of one commit do not fit into a
	// batch of the offsets topic.
	ErrInvalidCommitOffsetSize = errors.New("invalid commit offset size")
	// ErrGroupSubscribedToTopic: an offset cannot be deleted while a member
	// subscribes to its topic.
	ErrGroupSubscribedToTopic = errors.New("group subscribed to topic")
	// ErrFencedInstanceID: another process has taken the static member's place (KIP-345).
	ErrFencedInstanceID = errors.New("fenced instance id")
	// ErrFencedMemberEpoch: the member's epoch is not the one that the group has for it; give up the partitions and
	// join again (KIP-848).
	ErrFencedMemberEpoch = errors.New("fenced member epoch")
	// ErrUnreleasedInstanceID: another static member with that instance id has not left yet.
	ErrUnreleasedInstanceID = errors.New("unreleased instance id")
	// ErrUnsupportedAssignor: the cluster has no server-side assignor with that name.
	ErrUnsupportedAssignor = errors.New("unsupported assignor")
	// ErrStaleMemberEpoch: an offset commit or fetch names an epoch at which the member did not own the partition.
	ErrStaleMemberEpoch = errors.New("stale member epoch")
	// ErrInvalidRegularExpression: a subscription's pattern is not valid RE2.
	ErrInvalidRegularExpression = errors.New("invalid regular expression")

	// Errors of a share group (KIP-932).

	// ErrInvalidRecordState: the member does not hold the lock of an acknowledged record.
	ErrInvalidRecordState = errors.New("invalid record state")
	// ErrShareSessionNotFound: the broker has no share session for that group and member.
	ErrShareSessionNotFound = errors.New("share session not found")
	// ErrInvalidShareSessionEpoch: a request of the share session was lost or repeated.
	ErrInvalidShareSessionEpoch = errors.New("invalid share session epoch")
	// ErrFencedStateEpoch: the share partition's offsets were reset after the leader read its state.
	ErrFencedStateEpoch = errors.New("fenced state epoch")
	// ErrShareSessionLimitReached: the broker already has group.share.max.share.sessions sessions.
	ErrShareSessionLimitReached = errors.New("share session limit reached")

	// Errors of authentication and authorization.

	// ErrTopicAuthorizationFailed: no ACL allows the principal this operation on the topic.
	ErrTopicAuthorizationFailed = errors.New("topic authorization failed")
	// ErrGroupAuthorizationFailed: no ACL allows the principal this operation on the group.
	ErrGroupAuthorizationFailed = errors.New("group authorization failed")
	// ErrUnsupportedSASLMechanism: the listener does not offer that mechanism.
	ErrUnsupportedSASLMechanism = errors.New("unsupported SASL mechanism")
	// ErrIllegalSASLState: the request is not allowed at this step of the authentication.
	ErrIllegalSASLState = errors.New("illegal SASL state")
	// ErrSASLAuthenticationFailed: the credentials are wrong.
	ErrSASLAuthenticationFailed = errors.New("SASL authentication failed")
	// ErrSecurityDisabled: the cluster has no authorizer.
	ErrSecurityDisabled = errors.New("security disabled")
	// ErrResourceNotFound: the user has no such SCRAM credential.
	ErrResourceNotFound = errors.New("resource not found")
	// ErrDuplicateResource: a request names a user twice.
	ErrDuplicateResource = errors.New("duplicate resource")
	// ErrUnacceptableCredential: a SCRAM credential has no user name, or too few or too many iterations.
	ErrUnacceptableCredential = errors.New("unacceptable credential")

	// Errors between the nodes.

	// ErrNotController: this coordinator node is not the active one, or does not know the outcome.
	ErrNotController = errors.New("not controller")
	// ErrStaleBrokerEpoch: the broker epoch is not the registered one.
	ErrStaleBrokerEpoch = errors.New("stale broker epoch")
	// ErrBrokerIDNotRegistered: no broker with that id has registered, or it was unregistered.
	ErrBrokerIDNotRegistered = errors.New("broker id not registered")
	// ErrDuplicateBrokerRegistration: another process holds that broker id, and
	// its session is alive.
	ErrDuplicateBrokerRegistration = errors.New("duplicate broker registration")
	// ErrInvalidUpdateVersion: the partition epoch is not the current one.
	ErrInvalidUpdateVersion = errors.New("invalid update version")
	// ErrIneligibleReplica: a broker may not join the ISR: it is fenced,
	// shutting down or has re-registered.
	ErrIneligibleReplica = errors.New("ineligible replica")
	// ErrNewLeaderElected: the change was made, and it moved the leadership to another broker.
	ErrNewLeaderElected = errors.New("new leader elected")
	// ErrFetchSessionIDNotFound: the fetch session was evicted.
	ErrFetchSessionIDNotFound = errors.New("fetch session id not found")
	// ErrInvalidFetchSessionEpoch: a request of the fetch session was lost or repeated.
	ErrInvalidFetchSessionEpoch = errors.New("invalid fetch session epoch")
	// ErrSnapshotNotFound: that snapshot of the metadata no longer exists.
	ErrSnapshotNotFound = errors.New("snapshot not found")
	// ErrPositionOutOfRange: the position is past the end of a snapshot.
	ErrPositionOutOfRange = errors.New("position out of range")
	// ErrBrokerNotAvailable: no coordinator node can be reached.
	ErrBrokerNotAvailable = errors.New("broker not available")
)
