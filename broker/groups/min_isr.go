package groups

// Kafka stores the members of a group in __consumer_offsets, so a group cannot change while its partition has fewer
// in-sync replicas than min.insync.replicas. Here the members are in the metadata log. With Strict, the group
// coordinator therefore rejects the requests for which Kafka would have to write.

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/consumergroup"
)

// checkGroupsMayChange returns ErrCoordinatorNotAvailable if the cluster is strict and the partition is below min ISR.
func (s *shard) checkGroupsMayChange() error {
	if !s.groups.cfg.Config().Strict {
		return nil
	}
	return s.CheckMinISR()
}

// checkClassicRequest is like checkGroupsMayChange, but accepts a request that Kafka handles without a write.
func (s *shard) checkClassicRequest(group string, req kmsg.Request) error {
	if !s.groups.cfg.Config().Strict {
		return nil
	}
	md, err := s.groupMetadata(s.groups.image(), group)
	if md == nil && s.exists(group) {
		md = simpleGroup
	}
	if err != nil || !needsWriteInKafka(md, req) {
		return err
	}
	return s.CheckMinISR()
}

// needsWriteInKafka reports whether Kafka's response to a request of the classic protocol depends on a write. md is nil
// if the group does not exist. A classic group begins a rebalance without a write, but needs one to complete it.
func needsWriteInKafka(md *consumergroup.Metadata, req kmsg.Request) bool {
	switch req := req.(type) {
	case *kmsg.JoinGroupRequest:
		if md == nil {
			return req.MemberID == ""
		}
		return md.Type == consumergroup.ConsumerGroup || md.State == consumergroup.Stable && replacesStaticMember(md, req)
	case *kmsg.SyncGroupRequest:
		_, isMember := md.Member(req.MemberID)
		return isMember && md.State == consumergroup.CompletingRebalance && md.Generation == req.Generation
	case *kmsg.LeaveGroupRequest:
		return md != nil && md.Type == consumergroup.ConsumerGroup
	}
	return false
}

func replacesStaticMember(md *consumergroup.Metadata, req *kmsg.JoinGroupRequest) bool {
	if req.MemberID != "" || req.InstanceID == nil {
		return false
	}
	return consumergroup.LeavingMemberID(md, consumergroup.LeavingMember{Instance: *req.InstanceID}) != ""
}
