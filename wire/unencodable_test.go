package wire

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type (
	unencodableRequest  struct{ kmsg.MetadataRequest }
	unencodableResponse struct{ kmsg.MetadataResponse }
)

func (*unencodableRequest) AppendTo([]byte) []byte  { return nil }
func (*unencodableResponse) AppendTo([]byte) []byte { return nil }

func TestAppend_KeepsTheFramingIfKmsgRejectsAMessage(t *testing.T) {
	require.Equal(t, []byte{9, 0, 0, 0, 4, 0, 0, 0, 7}, AppendResponse([]byte{9}, 7, new(unencodableResponse)))
	require.Equal(t, []byte{9, 0, 0, 0, 10, 0, 3, 0, 0, 0, 0, 0, 7, 0xff, 0xff}, AppendRequest([]byte{9}, Header{CorrelationID: 7}, new(unencodableRequest)))
}
