package wire

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokersim/brokersim/metadata"
)

// errorTable is the one place that relates our errors to Kafka's.
var errorTable = []struct {
	err   error
	kafka *kerr.Error
}{
	{metadata.ErrUnknownServer, kerr.UnknownServerError},
	{metadata.ErrRecordListTooLarge, kerr.RecordListTooLarge},
	{metadata.ErrOffsetOutOfRange, kerr.OffsetOutOfRange},
	{metadata.ErrCorruptMessage, kerr.CorruptMessage},
	{metadata.ErrUnknownTopicOrPartition, kerr.UnknownTopicOrPartition},
	{metadata.ErrLeaderNotAvailable, kerr.LeaderNotAvailable},
	{metadata.ErrNotLeaderOrFollower, kerr.NotLeaderForPartition},
	{metadata.ErrRequestTimedOut, kerr.RequestTimedOut},
	{metadata.ErrBrokerNotAvailable, kerr.BrokerNotAvailable},
	{metadata.ErrReplicaNotAvailable, kerr.ReplicaNotAvailable},
	{metadata.ErrMessageTooLarge, kerr.MessageTooLarge},
	{metadata.ErrInvalidTopic, kerr.InvalidTopicException},
	{metadata.ErrNotEnoughReplicas, kerr.NotEnoughReplicas},
	{metadata.ErrNotEnoughReplicasAfterAppend, kerr.NotEnoughReplicasAfterAppend},
	{metadata.ErrClusterAuthorizationFailed, kerr.ClusterAuthorizationFailed},
	{metadata.ErrCoordinatorNotAvailable, kerr.CoordinatorNotAvailable},
	{metadata.ErrCoordinatorLoadInProgress, kerr.CoordinatorLoadInProgress},
	{metadata.ErrNotCoordinator, kerr.NotCoordinator},
	{metadata.ErrIllegalGeneration, kerr.IllegalGeneration},
	{metadata.ErrInconsistentGroupProtocol, kerr.InconsistentGroupProtocol},
	{metadata.ErrInvalidGroupID, kerr.InvalidGroupID},
	{metadata.ErrOffsetMetadataTooLarge, kerr.OffsetMetadataTooLarge},
	{metadata.ErrInvalidCommitOffsetSize, kerr.InvalidCommitOffsetSize},
	{metadata.ErrGroupSubscribedToTopic, kerr.GroupSubscribedToTopic},
	{metadata.ErrUnknownMemberID, kerr.UnknownMemberID},
	{metadata.ErrInvalidSessionTimeout, kerr.InvalidSessionTimeout},
	{metadata.ErrRebalanceInProgress, kerr.RebalanceInProgress},
	{metadata.ErrInvalidTimestamp, kerr.InvalidTimestamp},
	{metadata.ErrUnsupportedVersion, kerr.UnsupportedVersion},
	{metadata.ErrTopicAlreadyExists, kerr.TopicAlreadyExists},
	{metadata.ErrInvalidPartitions, kerr.InvalidPartitions},
	{metadata.ErrInvalidReplicationFactor, kerr.InvalidReplicationFactor},
	{metadata.ErrInvalidReplicaAssignment, kerr.InvalidReplicaAssignment},
	{metadata.ErrInvalidConfig, kerr.InvalidConfig},
	{metadata.ErrTopicDeletionDisabled, kerr.TopicDeletionDisabled},
	{metadata.ErrNotController, kerr.NotController},
	{metadata.ErrInvalidRequest, kerr.InvalidRequest},
	{metadata.ErrUnsupportedForMessageFormat, kerr.UnsupportedForMessageFormat},
	{metadata.ErrPolicyViolation, kerr.PolicyViolation},
	{metadata.ErrOutOfOrderSequenceNumber, kerr.OutOfOrderSequenceNumber},
	{metadata.ErrDuplicateSequenceNumber, kerr.DuplicateSequenceNumber},
	{metadata.ErrInvalidProducerEpoch, kerr.InvalidProducerEpoch},
	{metadata.ErrTransactionalIDAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed},
	{metadata.ErrProducerFenced, kerr.ProducerFenced},
	{metadata.ErrInvalidTxnState, kerr.InvalidTxnState},
	{metadata.ErrInvalidProducerIDMapping, kerr.InvalidProducerIDMapping},
	{metadata.ErrInvalidTransactionTimeout, kerr.InvalidTransactionTimeout},
	{metadata.ErrConcurrentTransactions, kerr.ConcurrentTransactions},
	{metadata.ErrTransactionCoordinatorFenced, kerr.TransactionCoordinatorFenced},
	{metadata.ErrTransactionAbortable, kerr.TransactionAbortable},
	{metadata.ErrTransactionalIDNotFound, kerr.TransactionalIDNotFound},
	{metadata.ErrOperationNotAttempted, kerr.OperationNotAttempted},
	{metadata.ErrUnstableOffsetCommit, kerr.UnstableOffsetCommit},
	{metadata.ErrStorage, kerr.KafkaStorageError},
	{metadata.ErrFetchSessionIDNotFound, kerr.FetchSessionIDNotFound},
	{metadata.ErrInvalidFetchSessionEpoch, kerr.InvalidFetchSessionEpoch},
	{metadata.ErrFencedLeaderEpoch, kerr.FencedLeaderEpoch},
	{metadata.ErrUnknownLeaderEpoch, kerr.UnknownLeaderEpoch},
	{metadata.ErrUnsupportedCompressionType, kerr.UnsupportedCompressionType},
	{metadata.ErrNonEmptyGroup, kerr.NonEmptyGroup},
	{metadata.ErrGroupIDNotFound, kerr.GroupIDNotFound},
	{metadata.ErrStaleBrokerEpoch, kerr.StaleBrokerEpoch},
	{metadata.ErrOffsetNotAvailable, kerr.OffsetNotAvailable},
	{metadata.ErrMemberIDRequired, kerr.MemberIDRequired},
	{metadata.ErrGroupMaxSizeReached, kerr.GroupMaxSizeReached},
	{metadata.ErrFencedInstanceID, kerr.FencedInstanceID},
	{metadata.ErrPreferredLeaderNotAvailable, kerr.PreferredLeaderNotAvailable},
	{metadata.ErrEligibleLeadersNotAvailable, kerr.EligibleLeadersNotAvailable},
	{metadata.ErrElectionNotNeeded, kerr.ElectionNotNeeded},
	{metadata.ErrNoReassignmentInProgress, kerr.NoReassignmentInProgress},
	{metadata.ErrThrottlingQuotaExceeded, kerr.ThrottlingQuotaExceeded},
	{metadata.ErrInvalidRecord, kerr.InvalidRecord},
	{metadata.ErrInvalidUpdateVersion, kerr.InvalidUpdateVersion},
	{metadata.ErrSnapshotNotFound, kerr.SnapshotNotFound},
	{metadata.ErrPositionOutOfRange, kerr.PositionOutOfRange},
	{metadata.ErrUnknownTopicID, kerr.UnknownTopicID},
	{metadata.ErrDuplicateBrokerRegistration, kerr.DuplicateBrokerRegistration},
	{metadata.ErrBrokerIDNotRegistered, kerr.BrokerIDNotRegistered},
	{metadata.ErrInconsistentTopicID, kerr.InconsistentTopicID},
	{metadata.ErrInconsistentClusterID, kerr.InconsistentClusterID},
	{metadata.ErrIneligibleReplica, kerr.IneligibleReplica},
	{metadata.ErrNewLeaderElected, kerr.NewLeaderElected},
	{metadata.ErrFencedMemberEpoch, kerr.FencedMemberEpoch},
	{metadata.ErrUnreleasedInstanceID, kerr.UnreleasedInstanceID},
	{metadata.ErrUnsupportedAssignor, kerr.UnsupportedAssignor},
	{metadata.ErrStaleMemberEpoch, kerr.StaleMemberEpoch},
	{metadata.ErrInvalidRegularExpression, kerr.InvalidRegularExpression},
	{metadata.ErrInvalidRecordState, kerr.InvalidRecordState},
	{metadata.ErrShareSessionNotFound, kerr.ShareSessionNotFound},
	{metadata.ErrInvalidShareSessionEpoch, kerr.InvalidShareSessionEpoch},
	{metadata.ErrFencedStateEpoch, kerr.FencedStateEpoch},
	{metadata.ErrShareSessionLimitReached, kerr.ShareSessionLimitReached},
	{metadata.ErrTopicAuthorizationFailed, kerr.TopicAuthorizationFailed},
	{metadata.ErrGroupAuthorizationFailed, kerr.GroupAuthorizationFailed},
	{metadata.ErrUnsupportedSASLMechanism, kerr.UnsupportedSaslMechanism},
	{metadata.ErrIllegalSASLState, kerr.IllegalSaslState},
	{metadata.ErrSASLAuthenticationFailed, kerr.SaslAuthenticationFailed},
	{metadata.ErrSecurityDisabled, kerr.SecurityDisabled},
	{metadata.ErrResourceNotFound, kerr.ResourceNotFound},
	{metadata.ErrDuplicateResource, kerr.DuplicateResource},
	{metadata.ErrUnacceptableCredential, kerr.UnacceptableCredential},
}

var errorByCode = func() map[int16]error {
	m := make(map[int16]error, len(errorTable))
	for _, row := range errorTable {
		m[row.kafka.Code] = row.err
	}
	return m
}()

// Code returns Kafka's error code for err: 0 for nil, and UNKNOWN_SERVER_ERROR for an error without a code. If err
// wraps several errors with codes, the outermost wins, and the first among siblings. The caller that wrapped last
// has the most context on what the client should see.
func Code(err error) int16 {
	if err == nil {
		return 0
	}
	if code := outermostCode(err); code != 0 {
		return code
	}
	return kerr.UnknownServerError.Code
}

// maxMessage is the maximum length of an error message in a response, in bytes. A message may quote client input,
// which could make it longer than the protocol's string limit.
const maxMessage = 2000

// Message returns an error's text for the ErrorMessage field of a response, truncated if necessary. It returns nil
// if err is nil.
func Message(err error) *string {
	if err == nil {
		return nil
	}
	text := err.Error()
	if len(text) > maxMessage {
		text = strings.ToValidUTF8(text[:maxMessage], "") + "..."
	}
	return &text
}

// outermostCode returns the first Kafka error code found while unwrapping err, or 0.
//
//nolint:errorlint // each error in the chain is compared on its own
func outermostCode(err error) int16 {
	for _, row := range errorTable {
		if err == row.err {
			return row.kafka.Code
		}
	}
	switch err := err.(type) {
	case *kerr.Error:
		return err.Code
	case interface{ Unwrap() error }:
		return outermostCode(err.Unwrap())
	case interface{ Unwrap() []error }:
		for _, e := range err.Unwrap() {
			if code := outermostCode(e); code != 0 {
				return code
			}
		}
	}
	return 0
}

// Err returns the sentinel error of package metadata for a code, and nil for 0. A code without a
// sentinel becomes a [*kerr.Error], which [Code] turns back into the same code.
func Err(code int16) error {
	if code == 0 {
		return nil
	}
	if err := errorByCode[code]; err != nil {
		return err
	}
	if k := kerr.TypedErrorForCode(code); k != nil && k.Code == code {
		return k
	}
	return metadata.ErrUnknownServer
}
