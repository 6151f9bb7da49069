//go:build synctests

package brokertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/clients/franz"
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
