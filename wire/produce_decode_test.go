package wire

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func usualProduce(version int16) *kmsg.ProduceRequest {
	partitions := []kmsg.ProduceRequestTopicPartition{{Partition: 7, Records: []byte("one")}, {Partition: -1, Records: make([]byte, 200)}}
	return &kmsg.ProduceRequest{Version: version, Acks: -1, TimeoutMillis: 5000, Topics: []kmsg.ProduceRequestTopic{
		{Topic: "orders", TopicID: [16]byte{1}, Partitions: partitions}, {Topic: "bills", TopicID: [16]byte{15: 2}, Partitions: partitions[:1:1]},
	}}
}

// decodesAsByKmsg reports whether readProduce accepts a body. If it does, the layout check must accept it too, and
// kmsg must decode the same request.
func decodesAsByKmsg(t *testing.T, version int16, body []byte) bool {
	got, ok := readProduce(version, body)
	if ok {
		want := &kmsg.ProduceRequest{Version: version}
		require.NoError(t, readFrom(want, body))
		require.Equal(t, want, got)
	}
	return ok
}

func TestReadProduce_AcceptsOnlyTheCommonForm(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*kmsg.ProduceRequest)
		usual  bool
	}{
		"plain":          {func(*kmsg.ProduceRequest) {}, true},
		"transactional":  {func(r *kmsg.ProduceRequest) { r.TransactionID = new("checkout") }, true},
		"too long an id": {func(r *kmsg.ProduceRequest) { r.TransactionID = new(strings.Repeat("x", maxString+1)) }, false},
		"no topics":      {func(r *kmsg.ProduceRequest) { r.Topics = nil }, false},
		"null records":   {func(r *kmsg.ProduceRequest) { r.Topics[0].Partitions[1].Records = nil }, false},
		"a tag":          {func(r *kmsg.ProduceRequest) { r.UnknownTags.Set(9, nil) }, false},
		"a topic's tag":  {func(r *kmsg.ProduceRequest) { r.Topics[0].UnknownTags.Set(9, nil) }, false},
		"a batch's tag":  {func(r *kmsg.ProduceRequest) { r.Topics[0].Partitions[1].UnknownTags.Set(9, nil) }, false},
	} {
		for version := range new(kmsg.ProduceRequest).MaxVersion() + 1 {
			r := usualProduce(version)
			c.change(r)
			require.Equal(t, c.usual && r.IsFlexible(), decodesAsByKmsg(t, version, r.AppendTo(nil)), "%s, version %d", name, version)
		}
	}
}

func TestAChangedProduceIsNeverMisread(t *testing.T) {
	for _, version := range []int16{12, 13} {
		body := usualProduce(version).AppendTo(nil)
		require.False(t, decodesAsByKmsg(t, version, append(body[:len(body):len(body)], 0)), "a byte follows")
		for at, was := range body {
			require.False(t, decodesAsByKmsg(t, version, body[:at]), "cut off at %d", at)
			for _, body[at] = range []byte{0, 1, was + 1, 0x7f, 0xff, was} {
				decodesAsByKmsg(t, version, body)
			}
		}
	}
}

func TestADecoderCountsItems(t *testing.T) {
	for items, want := range map[int]int{3: 3, 2: 0} {
		d := decoder{b: []byte{4, 0, 0, 0}, items: items}
		require.Equal(t, want, d.count(1))
		require.Equal(t, want == 0, d.unusual)
	}
}

func FuzzProduce(f *testing.F) {
	for _, version := range []int16{9, 13} {
		f.Add(version, usualProduce(version).AppendTo(nil))
	}
	f.Fuzz(func(t *testing.T, version int16, body []byte) { decodesAsByKmsg(t, version, body) })
}
