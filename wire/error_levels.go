package wire

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// placeError removes an error from where Kafka never has it. resp has the error at every level where
// there is room for one. Clients look first at the level of the whole answer, and treat what they
// find there quite differently: an error of a fetch as a whole, for example, ends the session, and
// the program never hears of it.
func placeError(resp kmsg.Response, code int16) {
	switch r := resp.(type) {
	case *kmsg.ProduceResponse:
		for _, t := range r.Topics {
			for i := range t.Partitions {
				t.Partitions[i].BaseOffset = -1
			}
		}
	case *kmsg.FetchResponse:
		placeErrorInFetch(r, code)
	case *kmsg.OffsetFetchResponse:
		placeErrorInOffsetFetch(r, code)
	case *kmsg.LeaveGroupResponse:
		if ofMember := isOneOf(code, kerr.UnknownMemberID, kerr.FencedInstanceID); ofMember && r.Version >= 3 {
			r.ErrorCode = 0
		} else {
			r.Members = []kmsg.LeaveGroupResponseMember{}
		}
	case *kmsg.OffsetDeleteResponse:
		if isOneOf(code, kerr.GroupSubscribedToTopic, kerr.UnknownTopicOrPartition, kerr.TopicAuthorizationFailed) {
			r.ErrorCode = 0
		} else {
			r.Topics = []kmsg.OffsetDeleteResponseTopic{}
		}
	case *kmsg.InitProducerIDResponse:
		r.ProducerID, r.ProducerEpoch = -1, -1
	case *kmsg.EndTxnResponse:
		r.ProducerID, r.ProducerEpoch = -1, -1
	case *kmsg.AddPartitionsToTxnResponse: // only from version 4 on is there room for an error of the whole
		if isOneOf(code, kerr.ClusterAuthorizationFailed, kerr.UnsupportedVersion, kerr.UnknownServerError) {
			r.Transactions = []kmsg.AddPartitionsToTxnResponseTransaction{}
		} else {
			r.ErrorCode = 0
		}
	case *kmsg.ElectLeadersResponse: // an error of the whole request is in each partition, too
		if isOneOf(code, kerr.PreferredLeaderNotAvailable, kerr.EligibleLeadersNotAvailable, kerr.ElectionNotNeeded, kerr.UnknownTopicOrPartition) {
			r.ErrorCode = 0
		}
	case *kmsg.DescribeLogDirsResponse:
		if r.Version < 3 { // only a directory can have an error
			dir := kmsg.NewDescribeLogDirsResponseDir()
			dir.ErrorCode = code
			r.Dirs = append(r.Dirs, dir)
		}
	case *kmsg.AlterPartitionAssignmentsResponse: // as for ElectLeaders
		if isOneOf(code, kerr.InvalidReplicaAssignment, kerr.InvalidReplicationFactor, kerr.NoReassignmentInProgress, kerr.UnknownTopicOrPartition) {
			r.ErrorCode = 0
		}
	case *kmsg.DescribeShareGroupOffsetsResponse:
		for i := range r.Groups {
			r.Groups[i].Topics = []kmsg.DescribeShareGroupOffsetsResponseGroupTopic{}
		}
	case *kmsg.AlterShareGroupOffsetsResponse:
		r.Topics = []kmsg.AlterShareGroupOffsetsResponseTopic{}
	case *kmsg.DeleteShareGroupOffsetsResponse:
		r.Topics = []kmsg.DeleteShareGroupOffsetsResponseTopic{}
	case *kmsg.AlterPartitionResponse:
		if isOneOf(code, kerr.InvalidUpdateVersion, kerr.FencedLeaderEpoch, kerr.NewLeaderElected, kerr.IneligibleReplica,
			kerr.OperationNotAttempted, kerr.UnknownTopicOrPartition, kerr.UnknownTopicID) {
			r.ErrorCode = 0
		}
	}
}

// ConcernsWholeFetch reports whether an error is one of the fetch session, or of the request as a
// whole, and not one of its partitions.
func ConcernsWholeFetch(code int16) bool {
	return isOneOf(code, kerr.FetchSessionIDNotFound, kerr.InvalidFetchSessionEpoch, kerr.FetchSessionTopicIDError,
		kerr.ClusterAuthorizationFailed, kerr.InvalidRequest, kerr.UnsupportedVersion)
}

// placeErrorInFetch is placeError for a Fetch answer, which has no room for one of the whole before
// version 7.
func placeErrorInFetch(r *kmsg.FetchResponse, code int16) {
	if r.Version >= 7 && ConcernsWholeFetch(code) {
		r.Topics = []kmsg.FetchResponseTopic{}
		return
	}
	r.ErrorCode = 0
	for _, t := range r.Topics {
		for i := range t.Partitions {
			t.Partitions[i].HighWatermark, t.Partitions[i].LogStartOffset = -1, -1
		}
	}
}

// placeErrorInOffsetFetch is placeError for an OffsetFetch answer: in the partitions before version
// 2, then in the whole answer, and from version 8 on in each group. A few errors are always those
// of partitions.
func placeErrorInOffsetFetch(r *kmsg.OffsetFetchResponse, code int16) {
	ofPartition := r.Version < 2 || isOneOf(code, kerr.UnstableOffsetCommit, kerr.TopicAuthorizationFailed, kerr.UnknownTopicOrPartition, kerr.UnknownTopicID)
	if ofPartition {
		r.ErrorCode = 0
	} else {
		r.Topics = []kmsg.OffsetFetchResponseTopic{}
	}
	for _, t := range r.Topics {
		for i := range t.Partitions {
			t.Partitions[i].Offset = -1
		}
	}
	for i := range r.Groups {
		g := &r.Groups[i]
		if ofPartition {
			g.ErrorCode = 0
		} else {
			g.Topics = []kmsg.OffsetFetchResponseGroupTopic{}
		}
		for _, t := range g.Topics {
			for i := range t.Partitions {
				t.Partitions[i].Offset = -1
			}
		}
	}
}

func isOneOf(code int16, errs ...*kerr.Error) bool {
	return slices.ContainsFunc(errs, func(e *kerr.Error) bool { return e.Code == code })
}
