//go:build synctests

package brokertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/history"
	"github.com/brokersim/brokersim/internal/observe/consumption"
)

// A fault can delay a commit until later ones have arrived. The consumer does not know that, and commits nothing more.
func TestCaughtUp_InARunIgnoresALateCommit(t *testing.T) {
	for name, x := range map[string]struct {
		then     func(*kgo.Client)
		caughtUp bool
	}{
		"the consumer stays at the end": {func(*kgo.Client) {}, true},
		"the consumer reads again": {func(cl *kgo.Client) {
			cl.SetOffsets(map[string]map[int32]kgo.EpochOffset{"orders": {0: {Epoch: -1, Offset: 1}}})
		}, false},
		"a fetch of a closed session arrives late": {func(cl *kgo.Client) {
			topics, err := kadm.NewClient(cl).ListTopics(cl.Context(), "orders")
			assert.NoError(t, err)
			req := kmsg.NewPtrFetchRequest()
			req.SessionID, req.SessionEpoch = 7, 2
			req.Topics = []kmsg.FetchRequestTopic{{TopicID: topics["orders"].ID, Partitions: []kmsg.FetchRequestTopicPartition{{FetchOffset: 1}}}}
			_, err = req.RequestWith(cl.Context(), cl.Broker(int(topics["orders"].Partitions[0].Leader)))
			assert.NoError(t, err)
		}, true},
		"the consumer leaves": {(*kgo.Client).LeaveGroup, false},
	} {
		t.Run(name, func(t *testing.T) {
			mustPass(t, "", func(r *Run) {
				c := r.Start(small(brokersim.Topic("orders", 1, 1))...)
				cl := franz.Client(r, c, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
				franz.Write(r, cl, "orders", "a", "b", "c")
				records := franz.Read(r, cl, 3)
				require.NoError(r, cl.CommitRecords(r.Context(), records[2]))
				require.NoError(r, cl.CommitRecords(r.Context(), records[0]))
				g, _ := c.Snapshot().Group("billing")
				require.EqualValues(r, 1, g.Offsets[brokersim.TopicPartition{Topic: "orders"}])

				x.then(cl)
				time.Sleep(time.Second)
				ok, why := c.CaughtUp("billing")(c.Snapshot())
				require.Equal(r, x.caughtUp, ok, why)
			})
		})
	}
}

// The late commit may be the last in the log although it gets its response first.
func TestCaughtUp_InARunIgnoresAConcurrentLateCommit(t *testing.T) {
	tracker := newConsumerTracker(func(string) *history.Group { return nil })
	tracker.inRun = true
	member := consumption.Sender{Group: "billing", Member: "m", Host: "client-billing"}
	at := func(offset int64) []consumption.Position {
		return []consumption.Position{{Topic: "orders", Offset: offset}}
	}
	tracker.Assigned(member, 1, map[string][]int32{"orders": {0}}, false)
	tracker.Fetching(member, at(0)[0])
	tracker.Fetching(member, at(10)[0])

	newest, late := tracker.Committing(member, consumption.Transaction{}), tracker.Committing(member, consumption.Transaction{})
	late(at(2), nil)
	newest(at(10), nil)
	require.EqualValues(t, 10, tracker.start("billing", brokersim.TopicPartition{Topic: "orders"}))
}
