package heartbeat

import (
	"bytes"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

// tagInitialized is a private tag of Envelope. Package wire has the others.
const tagInitialized = 10_006

// PutInitialized adds the field Initialized of a heartbeat to the envelope that relays the heartbeat.
func PutInitialized(env *kmsg.EnvelopeRequest, counts map[metadata.UUID]int32) {
	if len(counts) == 0 {
		return
	}
	e := metadata.Encoder{}
	e.Int(int64(len(counts)))
	for _, id := range slices.SortedFunc(maps.Keys(counts), func(a, b metadata.UUID) int { return bytes.Compare(a[:], b[:]) }) {
		e.UUID(id)
		e.Int(int64(counts[id]))
	}
	env.UnknownTags.Set(tagInitialized, e.Buf)
}

// InitializedOf returns what PutInitialized has added, or nil if there is nothing or it is malformed.
func InitializedOf(env *kmsg.EnvelopeRequest) (counts map[metadata.UUID]int32) {
	env.UnknownTags.Each(func(tag uint32, b []byte) {
		if tag != tagInitialized {
			return
		}
		d := metadata.NewDecoder(b)
		counts = map[metadata.UUID]int32{}
		for n := min(d.Int(), int64(len(b))); n > 0; n-- {
			id := d.UUID()
			counts[id] = d.Int32()
		}
		if d.End() != nil {
			counts = nil
		}
	})
	return counts
}
