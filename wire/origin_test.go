package wire

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

func TestAnOriginTravelsInTheEnvelope(t *testing.T) {
	env := kmsg.NewPtrEnvelopeRequest()
	_, ok, err := OriginOf(env)
	require.False(t, ok)
	require.NoError(t, err)
	want := metadata.Origin{Broker: 3, BrokerEpoch: 700, Lane: metadata.ForwardingSlots - 1, Number: 1 << 40}
	PutOrigin(env, want)
	_, back, err := DecodeRequest(AppendRequest(nil, Header{}, env)[4:])
	require.NoError(t, err)
	got, ok, err := OriginOf(back.(*kmsg.EnvelopeRequest))
	require.NoError(t, err)
	require.True(t, ok)
	require.Equal(t, want, got)
}

func FuzzOriginOf(f *testing.F) {
	f.Add([]byte{2, 2, 2, 2})
	f.Add([]byte{2, 2, 2 * metadata.ForwardingSlots, 2})
	f.Add([]byte{2, 2, 2, 0})
	f.Add([]byte{2, 2, 1, 2, 0})
	f.Fuzz(func(t *testing.T, b []byte) {
		env := kmsg.NewPtrEnvelopeRequest()
		env.UnknownTags.Set(tagOrigin, b)
		o, ok, err := OriginOf(env)
		require.True(t, ok)
		if err != nil {
			require.ErrorIs(t, err, metadata.ErrInvalidRequest)
			return
		}
		require.True(t, o.Lane >= 0 && o.Lane < metadata.ForwardingSlots && o.Number > 0, "%+v", o)
	})
}
