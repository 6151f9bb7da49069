package wire

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

func TestRelayTravelsInTheEnvelope(t *testing.T) {
	want := Relay{Broker: 3, LeaderEpoch: 7, NewMemberID: "a-1", ClientHost: "/127.0.0.1", Age: time.Second}
	env := kmsg.NewPtrEnvelopeRequest()
	env.RequestData = []byte("request")
	_, ok, err := RelayOf(env)
	require.False(t, ok)
	require.NoError(t, err)
	PutRelay(env, want)
	_, back, err := DecodeRequest(AppendRequest(nil, Header{}, env)[4:])
	require.NoError(t, err)
	require.Equal(t, []byte("request"), back.(*kmsg.EnvelopeRequest).RequestData)
	got, ok, err := RelayOf(back.(*kmsg.EnvelopeRequest))
	require.NoError(t, err)
	require.True(t, ok)
	require.Equal(t, want, got)

	resp := kmsg.NewPtrEnvelopeResponse()
	offset, err := MetadataOffsetOf(resp)
	require.NoError(t, err)
	require.Zero(t, offset)
	PutMetadataOffset(resp, 1<<40)
	again := kmsg.NewPtrEnvelopeResponse()
	_, err = DecodeResponse(AppendResponse(nil, 1, resp)[4:], again)
	require.NoError(t, err)
	offset, err = MetadataOffsetOf(again)
	require.NoError(t, err)
	require.Equal(t, int64(1<<40), offset)
}

func TestMalformedRelay_ReturnsError(t *testing.T) {
	env := kmsg.NewPtrEnvelopeRequest()
	PutRelay(env, Relay{NewMemberID: "a-1"})
	var whole []byte
	env.UnknownTags.Each(func(_ uint32, b []byte) { whole = b })
	for n := range whole {
		env.UnknownTags.Set(tagRelay, whole[:n])
		_, ok, err := RelayOf(env)
		require.True(t, ok)
		require.ErrorIs(t, err, metadata.ErrInvalidRequest)
	}
	resp := kmsg.NewPtrEnvelopeResponse()
	resp.UnknownTags.Set(tagVisibleOffset, nil)
	_, err := MetadataOffsetOf(resp)
	require.Error(t, err)
}
