package groups

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/metadata"
)

func (s *groupScenario) deleteTopic(name string) {
	s.t.Helper()
	_, err := kadm.NewClient(s.admin).DeleteTopic(s.t.Context(), name)
	require.NoError(s.t, err)
}

// commitInTransaction commits an offset of orders-0 for the group "billing". The transaction stays open until
// the caller calls end.
func (s *groupScenario) commitInTransaction(offset int64) (end func(commit bool)) {
	t, ctx := s.t, s.t.Context()
	init := kmsg.NewPtrInitProducerIDRequest()
	init.TransactionalID, init.TransactionTimeoutMillis = kmsg.StringPtr("copier"), 900_000
	p, err := init.RequestWith(ctx, s.admin)
	require.NoError(t, err)
	add := kmsg.AddOffsetsToTxnRequest{TransactionalID: "copier", ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch, Group: "billing"}
	_, err = add.RequestWith(ctx, s.admin)
	require.NoError(t, err)
	req := kmsg.TxnOffsetCommitRequest{
		TransactionalID: "copier", ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch, Group: "billing", Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: "orders", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: offset}}}},
	}
	resp, err := req.RequestWith(ctx, s.admin)
	require.NoError(t, err)
	require.Zero(t, resp.Topics[0].Partitions[0].ErrorCode)
	return func(commit bool) {
		end := kmsg.EndTxnRequest{TransactionalID: "copier", ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch, Commit: commit}
		resp, err := end.RequestWith(ctx, s.admin)
		require.NoError(t, err)
		require.Zero(t, resp.ErrorCode)
		time.Sleep(time.Second) // The markers follow the response.
	}
}

// stableOffset returns the offset of orders-0 at which a new member of the group "billing" would begin.
func (s *groupScenario) stableOffset() (int64, error) {
	req := kmsg.OffsetFetchRequest{Group: "billing", RequireStable: true, Topics: []kmsg.OffsetFetchRequestTopic{{Topic: "orders", Partitions: []int32{0}}}}
	resp, err := req.RequestWith(s.t.Context(), s.admin)
	require.NoError(s.t, err)
	p := resp.Topics[0].Partitions[0]
	return p.Offset, kerr.ErrorForCode(p.ErrorCode)
}

func TestPendingOffsets_DeletedWithTheirTopic(t *testing.T) {
	for name, committedBefore := range map[string]bool{"only pending": false, "pending and committed": true} {
		t.Run(name, func(t *testing.T) {
			withOneBroker(t, func(s *groupScenario, admin *kadm.Client) {
				if committedBefore {
					commitAsAdmin(s.t, admin, "billing", "orders", 3)
				}
				end := s.commitInTransaction(5)
				_, err := s.stableOffset()
				require.ErrorIs(s.t, err, kerr.UnstableOffsetCommit)

				s.deleteTopic("orders")
				s.c.CreateTopic("orders", 1, 1)
				for _, step := range []func(){func() {}, s.restart, func() { end(true) }} {
					step()
					offset, err := s.stableOffset()
					require.NoError(s.t, err)
					require.EqualValues(s.t, -1, offset)
				}
			})
		})
	}
}

// The topic is deleted while the next group coordinator is loading its partition. That broker writes the
// tombstones as soon as it has loaded, not at the next expiry check.
func TestOffsets_OfATopicDeletedWhileTheCoordinatorLoads(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		s := newGroupScenario(t)
		s.rawClient().joinAndCommit(s.home, 5)
		alone := s.cutOff(s.next)
		s.elect()
		s.deleteTopic("orders")
		time.Sleep(time.Second)
		end := func() int64 {
			r, _ := s.c.Partition(metadata.OffsetsTopic, 0).Replica(s.next.ID())
			return r.LEO
		}
		before := end()
		alone.Heal()
		time.Sleep(5 * time.Second)
		require.Equal(t, before+1, end())
	})
}

// As in Kafka, a group that never had members stays Empty when its last offset goes. It ends with DeleteGroups
// or with the next expiry check, and a restart changes neither state.
func TestGroupWithoutMembers_OutlivesItsLastOffset(t *testing.T) {
	const check = 30 * time.Second
	losses := map[string]func(*groupScenario, *kadm.Client){
		"topic deleted": func(s *groupScenario, admin *kadm.Client) {
			commitAsAdmin(s.t, admin, "billing", "orders", 5)
			s.deleteTopic("orders")
		},
		"offset deleted": func(s *groupScenario, admin *kadm.Client) {
			commitAsAdmin(s.t, admin, "billing", "orders", 5)
			for range 2 { // The second request finds the group, too.
				_, err := admin.DeleteOffsets(s.t.Context(), "billing", kadm.TopicsSet{"orders": {0: {}}})
				require.NoError(s.t, err)
			}
		},
		"transaction aborted": func(s *groupScenario, _ *kadm.Client) { s.commitInTransaction(5)(false) },
		"topic of a pending offset deleted": func(s *groupScenario, _ *kadm.Client) {
			s.commitInTransaction(5)
			s.deleteTopic("orders")
		},
	}
	ends := map[string]func(*groupScenario, *kadm.Client){
		"deleted": func(s *groupScenario, admin *kadm.Client) {
			_, err := admin.DeleteGroup(s.t.Context(), "billing")
			require.NoError(s.t, err)
		},
		"expired": func(*groupScenario, *kadm.Client) { time.Sleep(check + time.Second) },
	}
	for lossName, lose := range losses {
		for endName, end := range ends {
			t.Run(lossName+"/"+endName, func(t *testing.T) {
				withOneBroker(t, func(s *groupScenario, admin *kadm.Client) {
					lose(s, admin)
					time.Sleep(time.Second)
					s.requireState("Empty")
					s.restart()
					s.requireState("Empty")
					end(s, admin)
					s.requireState("Dead")
					s.restart()
					s.requireState("Dead")
					_, err := admin.DeleteGroup(s.t.Context(), "billing")
					require.ErrorIs(s.t, err, kerr.GroupIDNotFound)
				}, brokersim.BrokerConfig("offsets.retention.check.interval.ms=30000"))
			})
		}
	}
}
