package coordinator

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// A request with three thousand topics takes long enough that a broker may retry it. Every retry gets the same
// response, byte for byte, from whichever node is active.
func TestRetriedRequest_GetsSameResponse(t *testing.T) {
	withQuorum(t, 3, func(t *testing.T, r *testQuorum) {
		r.startAll()
		b := r.startUnfenced(1)[0]
		create := kmsg.NewPtrCreateTopicsRequest()
		create.Version = 7
		for i := range 3000 {
			create.Topics = append(create.Topics, topicRequest(fmt.Sprint("orders-", i), 1, 1, "min.insync.replicas", "1"))
		}
		create.Topics = append(create.Topics, topicRequest("a/b", 1, 1), topicRequest("twice", 1, 1), topicRequest("twice", 1, 1))
		elect := kmsg.NewPtrElectLeadersRequest()
		elect.Version = 2
		elect.Topics = []kmsg.ElectLeadersRequestTopic{{Topic: "gone", Partitions: []int32{1}}, {Topic: "orders-7", Partitions: []int32{0, 5}}}
		remove := kmsg.NewPtrDeleteTopicsRequest()
		remove.Version = 6
		for _, name := range []string{"orders-7", "gone"} {
			remove.Topics = append(remove.Topics, kmsg.DeleteTopicsRequestTopic{Topic: &name})
		}
		for i, req := range []kmsg.Request{create, elect, remove} {
			env := kmsg.NewPtrEnvelopeRequest()
			env.RequestData = wire.AppendRequest(nil, wire.Header{}, req)[4:]
			wire.PutOrigin(env, metadata.Origin{Broker: 1, BrokerEpoch: b.epoch.Load(), Number: int64(i + 1)})
			first := b.others.do(b.ctx, env).(*kmsg.EnvelopeResponse)
			require.NoError(t, wire.Err(first.ErrorCode))
			topics := r.active().Image().TopicCount()
			for range 2 {
				require.Equal(t, first, b.others.do(b.ctx, env))
				old := r.active()
				r.kill(old.cfg.ID)
				r.active()
				r.start(old.cfg.ID)
			}
			require.Equal(t, topics, r.active().Image().TopicCount())
		}
		require.Equal(t, 2999, r.active().Image().TopicCount())
	})
}
