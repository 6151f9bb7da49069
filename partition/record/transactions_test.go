package record

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
)

// FuzzMarker puts arbitrary bytes after the header of a marker. Whatever decodes as a marker must round-trip.
func FuzzMarker(f *testing.F) {
	p := metadata.Producer{ID: 7, Epoch: 3}
	good := MarkerBatchOf(metadata.Marker{Producer: p, Commit: true, CoordinatorEpoch: 5}, 0)
	f.Add(good.Records())
	f.Add([]byte{})
	for _, kv := range []KeyValue{{}, {Key: make([]byte, 4)}, {Key: make([]byte, 3), Value: make([]byte, 6)}, {Key: make([]byte, 9), Value: make([]byte, 9)}} {
		f.Add(BatchOf([]KeyValue{kv}, 0).Records())
	}
	f.Fuzz(func(t *testing.T, records []byte) {
		if m, ok := slices.Concat(good[:HeaderSize], records).Marker(); ok {
			require.Equal(t, p, m.Producer)
			again, _ := MarkerBatchOf(m, 0).Marker()
			require.Equal(t, m, again)
		}
	})
}
