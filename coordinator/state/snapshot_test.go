package state

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
)

// The snapshot of a state without stored results is just its image, which is also the format of older versions.
func TestASnapshotWithoutOutcomesIsAnImage(t *testing.T) {
	s := newHarness(t)
	s.apply(s.registration(1, "", -1, 0))
	require.Equal(t, s.state.Image().AppendTo(nil), s.state.Snapshot().AppendTo(nil))
	restored, err := Decode(s.state.Image().AppendTo(nil), s.state.config)
	require.NoError(t, err)
	require.Equal(t, s.state.Snapshot().AppendTo(nil), restored.Snapshot().AppendTo(nil))
}

// A snapshot may hold any bytes. They are either rejected, or decode to a state that survives another round trip and
// can apply commands.
func FuzzDecodeSnapshot(f *testing.F) {
	defaults, err := metadata.NewBrokerConfig(nil)
	require.NoError(f, err)
	s := New("fuzz", defaults)
	f.Add(s.Snapshot().AppendTo(nil))
	s.Apply(1, RegisterBroker{Broker: metadata.Broker{ID: 1, Incarnation: metadata.UUID{1}}})
	s.Apply(2, DeduplicatedRequest{metadata.Origin{Broker: 1, BrokerEpoch: 1, Number: 1}, DeleteTopics{[]TopicRef{{Name: "orders"}}}})
	f.Add(s.Snapshot().AppendTo(nil))
	f.Add([]byte{withOutcomes, 1})
	f.Add([]byte{withOutcomes, 1, 2, 2, 1, 2 * metadata.ForwardingSlots, 2, 0})
	f.Fuzz(func(t *testing.T, b []byte) {
		s, err := Decode(b, defaults)
		if err != nil {
			require.ErrorIs(t, err, metadata.ErrMalformed)
			return
		}
		again, err := Decode(s.Snapshot().AppendTo(nil), defaults)
		require.NoError(t, err)
		require.Equal(t, s.Snapshot().AppendTo(nil), again.Snapshot().AppendTo(nil))
		for id, l := range s.outcomes {
			for slot := range l.last {
				o := metadata.Origin{Broker: id, BrokerEpoch: l.epoch, Lane: int32(slot), Number: max(l.last[slot].number, 1)}
				s.Apply(s.Image().Offset()+1, DeduplicatedRequest{o, DeleteTopics{[]TopicRef{{Name: "orders"}}}})
			}
		}
	})
}
