package wire

import (
	"bytes"
	"context"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/slab"
)

// The spans of a response frame add up to exactly the bytes that kmsg encodes.
func TestResponseFrame_MatchesKmsg(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	l := new(responseFrame) // reused, as connections do
	most := kmsg.NewPtrFetchResponse().MaxVersion()
	for version := int16(0); version <= most; version++ {
		for range 30 {
			resp := fetched(rng)
			resp.Version = version
			want := AppendResponse(nil, 77, resp)
			whole := total(resp)
			require.NoError(t, l.write(Header{Key: 1, Version: version, CorrelationID: 77}, resp, nil))
			require.Equal(t, want, slab.AppendTo(nil, l.spans), "version %d", version)
			require.Equal(t, whole, total(resp), "the response is as it was")
			if whole >= minZeroCopyBytes {
				require.Greater(t, len(l.spans), 1)
				require.Less(t, len(l.head), len(want)-whole+minZeroCopyBytes, "the records are not in it")
			}
		}
	}
}

// The frame also matches kmsg's if every field of the response is set.
func TestEveryFieldOfAFetchIsThere(t *testing.T) {
	resp := kmsg.NewPtrFetchResponse()
	fill(resp)
	for version := int16(0); version <= resp.MaxVersion(); version++ {
		resp.Version = version
		l := new(responseFrame)
		require.NoError(t, l.write(Header{Key: 1, Version: version, CorrelationID: 77}, resp, nil))
		require.Equal(t, AppendResponse(nil, 77, resp), slab.AppendTo(nil, l.spans), "version %d", version)
	}
}

// Records that are given as spans make the same frame, and are not copied if there are enough of
// them.
func TestResponseFrame_SpansMatchKmsg(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	l := new(responseFrame)
	most := kmsg.NewPtrFetchResponse().MaxVersion()
	for version := int16(0); version <= most; version++ {
		for range 30 {
			resp := fetched(rng)
			resp.Version = version
			records := [][]slab.Span{}
			for p := range partitionsOf(resp) {
				records = append(records, spansOf(rng, p.RecordBatches))
				if p.RecordBatches == nil {
					p.RecordBatches = []byte{}
				}
			}
			want := AppendResponse(nil, 77, resp)
			for p := range partitionsOf(resp) {
				p.RecordBatches = []byte("not looked at")
			}
			require.NoError(t, l.write(Header{Key: 1, Version: version, CorrelationID: 77}, resp, records))
			require.Equal(t, want, slab.AppendTo(nil, l.spans), "version %d", version)
			for p := range partitionsOf(resp) {
				require.Equal(t, "not looked at", string(p.RecordBatches), "the response is as it was")
			}
			var all, sent []slab.Span
			for _, r := range records {
				all = append(all, r...)
			}
			for _, s := range l.spans {
				if s.Shared() {
					sent = append(sent, s)
				}
			}
			if slab.Size(all) < minZeroCopyBytes {
				require.Len(t, l.spans, 1)
				continue
			}
			require.Equal(t, slices.DeleteFunc(all, func(s slab.Span) bool { return !s.Shared() || s.Len() == 0 }), sent)
		}
	}
	err := l.write(Header{Key: 1, Version: 12}, fetched(rng), make([][]slab.Span, 100))
	require.ErrorContains(t, err, "records of 100 partitions")
}

// spansOf cuts b into spans, most of which are shared.
func spansOf(rng *rand.Rand, b []byte) (spans []slab.Span) {
	s := slab.CopyOf(b)
	for at := 0; at < len(b); {
		to := min(len(b), at+1+rng.IntN(10_000))
		span := s.Span(at, to)
		if rng.IntN(5) == 0 {
			span = slab.Borrow(span.Bytes())
		}
		spans = append(spans, span)
		at = to
	}
	return spans
}

// A sink is a connection that keeps what is written to it. A buffersSink also implements WriteBuffers.
type sink struct {
	net.Conn
	got   bytes.Buffer
	calls int
}

func (s *sink) Write(b []byte) (int, error) {
	s.calls++
	return s.got.Write(b)
}

type buffersSink struct{ sink }

func (s *buffersSink) WriteBuffers(buffers net.Buffers) error {
	s.calls++
	_, err := buffers.WriteTo(&s.got) // this also empties buffers
	return err
}

func TestResponseFrame_UsesWriteBuffersIfAvailable(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 6))
	l := new(responseFrame)
	for range 30 {
		resp := fetched(rng)
		resp.Version = 12
		want := AppendResponse(nil, 1, resp)
		plain, vectored := new(sink), new(buffersSink)
		for _, nc := range []net.Conn{plain, vectored} {
			require.NoError(t, l.write(Header{Key: 1, Version: 12, CorrelationID: 1}, resp, nil))
			require.NoError(t, l.send(nc))
		}
		require.Equal(t, want, plain.got.Bytes())
		require.Equal(t, want, vectored.got.Bytes())
		require.Equal(t, len(l.spans), plain.calls)
		require.Equal(t, 1, vectored.calls)
	}
}

func total(resp *kmsg.FetchResponse) (n int) {
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			n += len(p.RecordBatches)
		}
	}
	return n
}

// fetched returns a random response with topics, partitions, aborted transactions, and records of
// all sizes, including none.
func fetched(rng *rand.Rand) *kmsg.FetchResponse {
	resp := kmsg.NewPtrFetchResponse()
	resp.SessionID = rng.Int32()
	for range rng.IntN(4) {
		topic := kmsg.NewFetchResponseTopic()
		topic.Topic, topic.TopicID = "orders", [16]byte{byte(rng.Int32())}
		for range rng.IntN(4) {
			p := kmsg.NewFetchResponseTopicPartition()
			p.HighWatermark = rng.Int64()
			switch rng.IntN(4) {
			case 0:
				p.RecordBatches = []byte{}
			case 1:
				p.RecordBatches = make([]byte, rng.IntN(200))
			default:
				p.RecordBatches = make([]byte, rng.IntN(40_000))
			}
			for i := range p.RecordBatches {
				p.RecordBatches[i] = byte(rng.Int32())
			}
			for range rng.IntN(3) {
				p.AbortedTransactions = append(p.AbortedTransactions, kmsg.NewFetchResponseTopicPartitionAbortedTransaction())
			}
			if rng.IntN(3) == 0 {
				p.DivergingEpoch.Epoch, p.DivergingEpoch.EndOffset = 3, 4
			}
			topic.Partitions = append(topic.Partitions, p)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	if rng.IntN(2) == 0 {
		resp.Brokers = append(resp.Brokers, kmsg.NewFetchResponseBroker())
	}
	return resp
}

// A buffer serves frames that it has room for, and goes back to the pool for its size.
func TestBuffers_PooledBySize(t *testing.T) {
	for i, room := range bufferSizes {
		require.Equal(t, room, roundUpToPoolSize(room))
		if i > 0 {
			require.Equal(t, room, roundUpToPoolSize(bufferSizes[i-1]+1))
		}
	}
	b := make([]byte, 10, 300<<10)
	putBuffer(&b)
	for range 100 { // a pool may lose buffers, but never mistakes one size for another
		require.Less(t, cap(*getBuffer(0)), 1<<10)
	}
	if got := getBuffer(200 << 10); cap(*got) > 0 {
		require.GreaterOrEqual(t, cap(*got), 200<<10)
		require.Empty(t, *got)
	}
}

// A partition without records is sent with empty records, since null would fail some clients. That
// is also true of a responseFrame that is used for the first time.
func TestNoRecordsAreNotNull(t *testing.T) {
	for version := int16(0); version <= kmsg.NewPtrFetchResponse().MaxVersion(); version++ {
		resp := kmsg.NewPtrFetchResponse()
		resp.Version = version
		resp.Topics = []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{kmsg.NewFetchResponseTopicPartition()}}}
		l := new(responseFrame)
		require.NoError(t, l.write(Header{Key: 1, Version: version}, resp, [][]slab.Span{nil}))
		got := kmsg.NewPtrFetchResponse()
		got.Version = version
		_, err := DecodeResponse(slab.AppendTo(nil, l.spans)[4:], got)
		require.NoError(t, err)
		require.NotNil(t, got.Topics[0].Partitions[0].RecordBatches, "version %d", version)
	}
}

func TestResponseFrame_ReleasesSentRecords(t *testing.T) {
	var free atomic.Int32
	s := slab.NewReusable(5_000, func() { free.Add(1) })
	for _, to := range []net.Conn{&sink{}, &buffersSink{}} {
		l := getResponseFrame()
		for _, size := range []int{5_000, minZeroCopyBytes - 1} { // the smaller records are copied into the frame
			require.NoError(t, l.write(Header{Version: 12}, partitions(2), [][]slab.Span{{s.Span(0, size)}, nil}))
			require.NoError(t, l.send(to))
		}
		putResponseFrame(l)
	}
	s.Retire()
	require.EqualValues(t, 1, free.Load())
}

// A handler may give the response later than the records. If it gives records for another number of
// partitions than the response has, the connection is closed.
func TestReplyMayGiveRecordsBeforeItsResponse(t *testing.T) {
	s := slab.Borrow(make([]byte, 10_000))
	partitionsSaid := 1
	handler := HandlerFunc(func(_ context.Context, r *Request) Reply {
		return Reply{Records: [][]slab.Span{{s}}, Later: func() kmsg.Response { return partitions(partitionsSaid) }}
	})
	inBubble(t, ServerConfig{Handler: handler, Versions: anyVersion}, func(r *rig) {
		client := NewClient(ClientConfig{Dial: r.dial})
		defer client.Close()
		got, err := client.Fetch(r.t.Context(), &kmsg.FetchRequest{Version: 12}, 0)
		require.NoError(r.t, err)
		require.Equal(r.t, [][]slab.Span{{s}}, got.Records)
		partitionsSaid = 2
		_, err = client.Fetch(r.t.Context(), &kmsg.FetchRequest{Version: 12}, 0)
		require.ErrorIs(r.t, err, io.ErrUnexpectedEOF)
	})
}
