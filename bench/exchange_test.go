package bench

import (
	"context"
	"fmt"
	"net"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/partition/batchtest"
	"github.com/brokersim/brokersim/wire"
)

// BenchmarkExchange measures the brokers' own cost of an acknowledgement. A minimal client produces batches of one
// 1 KiB record, one at a time, over an in-memory connection. With GOMAXPROCS=1, ns/op is the total CPU time, which
// varies far less than latency does.
func BenchmarkExchange(b *testing.B) {
	for _, rf := range []int{1, 3} {
		b.Run(fmt.Sprintf("rf=%d", rf), func(b *testing.B) {
			c := startOn(b, "memory", brokersim.Topic(topic, 1, rf), brokersim.InMemoryClients())
			leader := c.Addrs()[c.Leader(topic, 0).ID()-1]
			client := wire.NewClient(wire.ClientConfig{OneAtATime: true, Dial: func(ctx context.Context) (net.Conn, error) {
				return c.Dial(ctx, "tcp", leader)
			}})
			defer client.Close()
			req, next := produceOne(batchtest.Sized(1, 1<<10)), int64(0)
			b.ReportAllocs()
			for b.Loop() {
				resp, err := client.Do(b.Context(), req)
				if err != nil {
					b.Fatal(err)
				}
				p := resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0]
				if p.ErrorCode != 0 || p.BaseOffset != next {
					b.Fatalf("offset %d, error %d; expected offset %d", p.BaseOffset, p.ErrorCode, next)
				}
				next++
			}
			requireReplicated(b, c, rf, next)
		})
	}
}

// produceOne returns an acks=all request that appends batch to partition 0.
func produceOne(batch []byte) kmsg.Request {
	partition := kmsg.NewProduceRequestTopicPartition()
	partition.Records = batch
	of := kmsg.NewProduceRequestTopic()
	of.Topic, of.Partitions = topic, []kmsg.ProduceRequestTopicPartition{partition}
	req := kmsg.NewPtrProduceRequest()
	req.Version, req.Acks, req.TimeoutMillis = 9, -1, 10_000
	req.Topics = []kmsg.ProduceRequestTopic{of}
	return req
}
