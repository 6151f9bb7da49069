package nodes

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/wire"
)

// tooLong is a name that withLongNames replaces with one of 32,768 bytes, which not every release of kmsg encodes.
const tooLong = "too-long"

type withLongNames struct{ kmsg.Request }

func (r withLongNames) AppendTo(dst []byte) []byte {
	compact := func(s string) []byte { return append(binary.AppendUvarint(nil, uint64(len(s)+1)), s...) }
	return append(dst, bytes.ReplaceAll(r.Request.AppendTo(nil), compact(tooLong+"0"), compact(strings.Repeat("x", 1<<15)))...)
}

// A request that is too large for the protocol or for the metadata log reaches no coordinator node. The client gets an
// error, and one event names each limit.
func TestRequestsThatAreTooLarge(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t)
		create := func(version int16, topics int, name, value string) (*kmsg.CreateTopicsResponse, error) {
			id := "shop"
			cl := wire.NewClient(wire.ClientConfig{ClientID: id, Dial: func(ctx context.Context) (net.Conn, error) {
				return c.Dial(ctx, "tcp", c.Brokers()[0].Addr())
			}})
			defer cl.Close()
			req := kmsg.NewPtrCreateTopicsRequest()
			req.Version = version
			for i := range topics {
				req.Topics = append(req.Topics, kmsg.CreateTopicsRequestTopic{
					Topic: fmt.Sprint(name, i), NumPartitions: 1, ReplicationFactor: 1,
					Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: "segment.ms", Value: &value}},
				})
			}
			resp, err := cl.Do(t.Context(), withLongNames{req})
			if err != nil {
				return nil, err
			}
			return resp.(*kmsg.CreateTopicsResponse), nil
		}
		before := c.Snapshot().Offset
		_, err := create(7, 1, tooLong, "1")
		require.Error(t, err, "the connection ends, as in Kafka")
		for range 3 {
			resp, err := create(7, 300, "orders", strings.Repeat("0", 30_000))
			require.NoError(t, err)
			require.Equal(t, kerr.PolicyViolation.Code, resp.Topics[299].ErrorCode)
		}
		require.Equal(t, before, c.Snapshot().Offset)

		// The error message quotes the value, and escaping makes it longer than the request's string.
		resp, err := create(4, 1, "orders", strings.Repeat("\x01", 30_000))
		require.NoError(t, err)
		require.Equal(t, kerr.InvalidConfig.Code, resp.Topics[0].ErrorCode)
		require.Contains(t, *resp.Topics[0].ErrorMessage, "segment.ms=")

		var told []string
		for _, e := range clustertest.Events(t, c) {
			if e.Kind == event.ClientRefused {
				told = append(told, event.Narrate(e))
			}
		}
		require.Len(t, told, 2)
		require.Contains(t, told[0], "a string of more than 32767 bytes")
		require.Regexp(t, `^rejected an oversized CreateTopics request from client \S+ \(shop\): it has 90\d+ bytes, and 8388608 are allowed`, told[1])
	})
}
