package wire

import (
	"context"
	"net"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/slab"
	"github.com/brokersim/brokersim/internal/sim/network"
)

// BenchmarkRoundTrip measures a request and its response between two nodes, including encoding, transfer, decoding
// and handling. Shared records reach the client without a copy.
func BenchmarkRoundTrip(b *testing.B) {
	records := make([]byte, 64<<10)
	fetched := func(records []byte) kmsg.Response {
		partition := kmsg.NewFetchResponseTopicPartition()
		partition.RecordBatches = records
		resp := kmsg.NewPtrFetchResponse()
		resp.Topics = []kmsg.FetchResponseTopic{{Topic: "orders", Partitions: []kmsg.FetchResponseTopicPartition{partition}}}
		return resp
	}
	lent := [][]slab.Span{{slab.CopyOf(records).Span(0, len(records))}}
	req := &kmsg.FetchRequest{Version: 12}
	for name, c := range map[string]struct {
		serial bool
		reply  func() Reply
	}{
		"api=Fetch/64KiB":        {false, func() Reply { return Reply{Response: fetched(records)} }},
		"api=Fetch/64KiB/copied": {true, func() Reply { return Reply{Response: fetched(records)} }},
		"api=Fetch/64KiB/lent":   {true, func() Reply { return Reply{Response: fetched(nil), Records: lent} }},
	} {
		b.Run(name, func(b *testing.B) {
			n := network.New(1)
			defer n.Close()
			l, err := n.Host("broker-1").Listen("broker-1:9090", true)
			require.NoError(b, err)
			server := NewServer(ServerConfig{Listener: l, Handler: HandlerFunc(func(context.Context, *Request) Reply {
				return c.reply()
			})})
			go server.Serve()
			defer server.Close()
			client := NewClient(ClientConfig{OneAtATime: c.serial, Dial: func(ctx context.Context) (net.Conn, error) {
				return n.Host("broker-2").DialContext(ctx, "tcp", "broker-1:9090")
			}})
			defer client.Close()
			b.ReportAllocs()
			for b.Loop() {
				answer, err := client.Fetch(b.Context(), req, 0)
				require.NoError(b, err)
				answer.GiveBack()
			}
		})
	}
}
