package transactions

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// offset returns the group's committed offset for topic "a", or the error of the OffsetFetch response, as text.
func (s *scenario) offset(stable bool) string {
	resp, err := ask[*kmsg.OffsetFetchResponse](s, metadata.OffsetsTopic, &kmsg.OffsetFetchRequest{
		Version: 7, Group: group, RequireStable: stable, Topics: []kmsg.OffsetFetchRequestTopic{{Topic: "a", Partitions: []int32{0}}},
	})
	s.NoError(err)
	s.Zero(resp.ErrorCode)
	p := resp.Topics[0].Partitions[0]
	if p.ErrorCode != 0 {
		return wire.Err(p.ErrorCode).Error()
	}
	return fmt.Sprint(p.Offset)
}

// The next transaction commits an offset directly after the previous one's marker, and is aborted. Its offset must never
// become visible.
func TestKAFKA17507_OffsetsAfterMarker(t *testing.T) {
	withAndWithoutGuard(t, guard.OffsetsPending, "1 1 1", "2 2 2", func(s *scenario) string {
		p := s.producer(tv1)
		p.writes("1", "a", "a")
		s.NoError(p.commitOffset(noMember, 1))
		s.NoError(p.end(commit))
		s.NoError(p.commitOffset(noMember, 2))
		open := s.offset(false)
		s.NoError(p.end(abort))
		s.settle()
		aborted := s.offset(true)
		s.kill(2)
		return open + " " + aborted + " " + s.offset(true)
	})
}

// A member disappears after it has committed offsets in a transaction that is still open. OffsetFetch with RequireStable
// returns no offset until the transaction has ended, even at the next group coordinator.
func TestKIP447_TakeoverWaits(t *testing.T) {
	withAndWithoutGuard(t, guard.StableOffsets, "unstable offset commit, then 1", "-1, then 1", func(s *scenario) string {
		p := s.producer(tv2)
		p.writes("1", "a")
		s.NoError(p.commitOffset(noMember, 1))
		s.kill(2)
		told := s.offset(true)
		s.NoError(p.end(commit))
		s.settle()
		return told + ", then " + s.offset(true)
	})
	inBothVersions(t, func(s *scenario, v metadata.TransactionVersion) {
		s.NoError(s.producer(v).commitOffset(noMember, 0))
		s.Equal("unstable offset commit", s.offset(true))
		time.Sleep(overdue)
		s.Equal("-1", s.offset(true))
	})
}

// A member is removed while the group coordinator verifies its transaction with the transaction coordinator. The offset
// commit must be rejected.
func TestKAFKA15784_FencedWhileVerifying(t *testing.T) {
	inBothVersions(t, func(s *scenario, v metadata.TransactionVersion) {
		joined, err := ask[*kmsg.JoinGroupResponse](s, metadata.OffsetsTopic, &kmsg.JoinGroupRequest{
			Version: 3, Group: group, SessionTimeoutMillis: 10_000, RebalanceTimeoutMillis: 10_000, ProtocolType: "any", Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "any"}},
		})
		s.NoError(err)
		m, p := member{joined.MemberID, joined.Generation}, s.producer(v)
		s.NoError(p.commitOffset(m, 0), "although the generation is not assigned")
		s.NoError(p.end(commit))
		s.settle()

		verification := s.intercept(2, 1, kmsg.AddPartitionsToTxn, brokersim.HoldResponse)
		committed := inBackground(func() error { return p.commitOffset(m, 1) })
		_, err = ask[*kmsg.LeaveGroupResponse](s, metadata.OffsetsTopic, &kmsg.LeaveGroupRequest{Group: group, MemberID: m.id})
		s.NoError(err)
		verification.Heal()
		s.ErrorIs(committed(), metadata.ErrUnknownMemberID)
		s.Equal("0", s.offset(true))
	})
}
