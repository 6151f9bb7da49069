package wire

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestProduceResponse_MatchesKmsg(t *testing.T) {
	type partition = kmsg.ProduceResponseTopicPartition
	for name, change := range map[string]func(*kmsg.ProduceResponse, *partition){
		"usual":   func(*kmsg.ProduceResponse, *partition) {},
		"message": func(_ *kmsg.ProduceResponse, p *partition) { p.ErrorMessage = new("why") },
		"records": func(_ *kmsg.ProduceResponse, p *partition) {
			p.ErrorRecords = make([]kmsg.ProduceResponseTopicPartitionErrorRecord, 1)
		},
		"leader":  func(_ *kmsg.ProduceResponse, p *partition) { p.CurrentLeader.LeaderID = 2 },
		"tag":     func(_ *kmsg.ProduceResponse, p *partition) { p.UnknownTags.Set(9, nil) },
		"brokers": func(r *kmsg.ProduceResponse, _ *partition) { r.Brokers = make([]kmsg.ProduceResponseBroker, 1) },
	} {
		p := kmsg.NewProduceResponseTopicPartition()
		p.Partition, p.ErrorCode, p.BaseOffset, p.LogAppendTime, p.LogStartOffset = 1, 2, 3, 4, 5
		r := &kmsg.ProduceResponse{ThrottleMillis: 6, Topics: []kmsg.ProduceResponseTopic{
			{Topic: "orders", TopicID: [16]byte{7}, Partitions: []partition{p, p}}, {Topic: "none"},
		}}
		change(r, &r.Topics[0].Partitions[0])
		for r.Version = range r.MaxVersion() + 1 {
			require.Equal(t, setFrameLength(r.AppendTo(beginResponse(nil, 8, r)), 0), AppendResponse(nil, 8, r), "%s, version %d", name, r.Version)
			_, ok := appendProduceResponse(nil, r)
			require.Equal(t, name == "usual" && r.IsFlexible(), ok)
		}
	}
}
