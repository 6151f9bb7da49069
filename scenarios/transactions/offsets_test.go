package transactions

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// offset returns what OffsetFetch says of the group in "a".
func (s *story) offset(stable bool) string {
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

// The next transaction commits an offset right behind the marker of the last, and is aborted.
func TestKAFKA17507_OffsetsAfterMarker(t *testing.T) {
	guarded(t, guard.OffsetsPending, "1 1 1", "2 2 2", func(s *story) string {
		p := s.producer(tv1)
		p.writes("1", "a", "a")
		s.NoError(p.commitOffset(nobody, 1))
		s.NoError(p.end(commit))
		s.NoError(p.commitOffset(nobody, 2))
		open := s.offset(false)
		s.NoError(p.end(abort))
		s.settle()
		aborted := s.offset(true)
		s.kill(2)
		return open + " " + aborted + " " + s.offset(true)
	})
}

// A member is gone between its offsets and the end of its transaction. The next owner is told where to
// begin only when that is decided, even by the next broker of the group.
func TestKIP447_TakeoverWaits(t *testing.T) {
	guarded(t, guard.StableOffsets, "unstable offset commit, then 1", "-1, then 1", func(s *story) string {
		p := s.producer(tv2)
		p.writes("1", "a")
		s.NoError(p.commitOffset(nobody, 1))
		s.kill(2)
		told := s.offset(true)
		s.NoError(p.end(commit))
		s.settle()
		return told + ", then " + s.offset(true)
	})
	inBoth(t, func(s *story, v metadata.TransactionVersion) {
		s.NoError(s.producer(v).commitOffset(nobody, 0))
		s.Equal("unstable offset commit", s.offset(true))
		time.Sleep(overdue)
		s.Equal("-1", s.offset(true))
	})
}

// A member is removed while the group's broker asks the id's.
func TestKAFKA15784_FencedWhileVerifying(t *testing.T) {
	inBoth(t, func(s *story, v metadata.TransactionVersion) {
		joined, err := ask[*kmsg.JoinGroupResponse](s, metadata.OffsetsTopic, &kmsg.JoinGroupRequest{
			Version: 3, Group: group, SessionTimeoutMillis: 10_000, RebalanceTimeoutMillis: 10_000, ProtocolType: "any", Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "any"}},
		})
		s.NoError(err)
		m, p := member{joined.MemberID, joined.Generation}, s.producer(v)
		s.NoError(p.commitOffset(m, 0), "although the generation is not assigned")
		s.NoError(p.end(commit))
		s.settle()

		yes := s.between(2, 1, kmsg.AddPartitionsToTxn, brokersim.HoldResponse)
		committed := meanwhile(func() error { return p.commitOffset(m, 1) })
		_, err = ask[*kmsg.LeaveGroupResponse](s, metadata.OffsetsTopic, &kmsg.LeaveGroupRequest{Group: group, MemberID: m.id})
		s.NoError(err)
		yes.Heal()
		s.ErrorIs(committed(), metadata.ErrUnknownMemberID)
		s.Equal("0", s.offset(true))
	})
}
