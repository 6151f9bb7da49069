package wire

import (
	"context"
	"encoding/binary"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A rejectionRecorder records the rejections that it is notified of.
type rejectionRecorder struct {
	HandlerFunc
	idle       time.Duration
	mu         sync.Mutex
	rejections []string
}

func (rr *rejectionRecorder) MaxIdle(string) time.Duration { return rr.idle }

func (rr *rejectionRecorder) Refused(_ *Conn, r Rejection) {
	rr.mu.Lock()
	defer rr.mu.Unlock()
	client := "somebody"
	if r.ClientID != nil {
		client = *r.ClientID
	}
	rr.rejections = append(rr.rejections, client+" "+r.What+": "+r.Why)
}

// newRejectionRecorder returns a host that responds to Metadata.
func newRejectionRecorder(idle time.Duration) *rejectionRecorder {
	return &rejectionRecorder{idle: idle, HandlerFunc: func(_ context.Context, r *Request) Reply { return Reply{Response: named(r)} }}
}

// framed puts the length before a message.
func framed(message string) string {
	return string(binary.BigEndian.AppendUint32(nil, uint32(len(message)))) + message
}

// The server recognizes other protocols on a broker's port, and closes the connection.
func TestRejection_ReportsReason(t *testing.T) {
	const clientHello, header = "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03", "\x00\x00\x00\x07\x00\x03web"
	for _, x := range []struct{ sent, told string }{
		{clientHello, "somebody TLS: this port speaks"},
		{"GET / HTTP/1.1\r\n", "somebody HTTP: "},
		{"PUT /topics/orders HTTP/1.1\r\n", "somebody HTTP: "},
		{"\xff\xff\xff\xff", "somebody a request of negative length"},
		{"\x00\x10\x00\x01\x00\x00\x00\x09" + header, "web a request that is too large: it has 1048577 bytes, and socket.request.max.bytes is 1048576"},
		{framed("\x00ann\x00secret"), "somebody SASL: "},
		{framed("\x00A\x00b"), "somebody SASL: "},
		{framed("n,,n=ann,r=fyko+d2lbbFgONRv9qkxdawL"), "somebody SASL: "},
		{framed("\x60\x82\x02\x6e\x06\x09\x2a\x86\x48\x86\xf7"), "somebody SASL: "},
		{framed("\x00\x01"), "somebody a message without a header"},
		{framed("\x7f\x00\x00\x00" + header), "somebody an unknown request: Kafka's protocol has no API key 32512"},
		{framed("\x00\x18\x00\x00" + header), "web AddPartitionsToTxn: ApiVersions does not list it"},
		{framed("\x00\x03\x00\x04" + header), "web Metadata version 4: ApiVersions lists versions 5 to 9"},
		{framed("\x00\x03\x00\x05" + header + "\x00"), "web Metadata version 5: Metadata v5: message ends early"},
	} {
		host := newRejectionRecorder(0)
		inBubble(t, ServerConfig{Handler: host, MaxRequestBytes: 1 << 20, Versions: func(key int16) (low, high int16, ok bool) {
			return 5, 9, key == kmsg.Metadata.Int16()
		}}, func(r *rig) {
			nc := r.raw()
			defer nc.Close()
			_, err := nc.Write([]byte(x.sent))
			require.NoError(t, err)
			r.closed(nc)
		})
		require.Len(t, host.rejections, 1, "%q", x.sent)
		require.True(t, strings.HasPrefix(host.rejections[0], x.told), "%q: %s", x.sent, host.rejections[0])
		require.NotContains(t, host.rejections[0], "secret")
	}
}

// As in Kafka, a null in a non-nullable field closes the connection. kmsg would treat it as an empty value.
func TestNullInNonNullableField_ClosesConnection(t *testing.T) {
	const null = "\xff\xff"
	for _, x := range []struct {
		name, sent string
		fine       bool
	}{
		{"ListOffsets v1, no list of topics", "\x00\x02\x00\x01\x00\x00\x00\x07" + null + "\xff\xff\xff\xff" + null + null, false},
		{"ListOffsets v1, an empty list", "\x00\x02\x00\x01\x00\x00\x00\x07" + null + "\xff\xff\xff\xff\x00\x00\x00\x00", true},
		{"FindCoordinator v1, no key", "\x00\x0a\x00\x01\x00\x00\x00\x07" + null + null + "\x00", false},
		{"FindCoordinator v3, no key", "\x00\x0a\x00\x03\x00\x00\x00\x07" + null + "\x00\x00\x00\x00", false},
		{"Metadata v0, no list of topics", "\x00\x03\x00\x00\x00\x00\x00\x07" + null + null + null, false},
		{"Metadata v1, no list of topics", "\x00\x03\x00\x01\x00\x00\x00\x07" + null + null + null, true},
		{"SyncGroup v0, no assignment", "\x00\x0e\x00\x00\x00\x00\x00\x07" + null + "\x00\x01g\x00\x00\x00\x01\x00\x01m\x00\x00\x00\x01\x00\x01m" + null + null, false},
	} {
		_, _, err := DecodeRequest([]byte(x.sent))
		if x.fine {
			require.NoError(t, err, x.name)
		} else {
			require.ErrorIs(t, err, errNull, x.name)
		}
	}
}

// An idle connection is closed. Requests, responses and single bytes count as activity.
func TestIdleConnectionsAreClosed(t *testing.T) {
	inBubble(t, ServerConfig{Handler: newRejectionRecorder(10 * time.Minute)}, func(r *rig) {
		nc := r.raw()
		defer nc.Close()
		for id := range int32(3) {
			time.Sleep(9 * time.Minute)
			r.send(nc, id, ask("a"))
			r.receive(nc, &kmsg.MetadataResponse{Version: 9})
		}
		began := time.Now()
		nc.SetReadDeadline(began.Add(time.Hour))
		_, err := nc.Read(make([]byte, 1))
		require.EqualError(t, err, "EOF")
		require.Equal(t, 10*time.Minute, time.Since(began))
	})
}
