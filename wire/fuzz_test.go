package wire

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// seeds adds a real encoding of every key in its oldest and newest version,
// empty and full.
func seeds(add func(frame []byte)) {
	id := "seed"
	for key := range int16(100) {
		for _, newest := range []bool{false, true} {
			for _, full := range []bool{false, true} {
				req := kmsg.RequestForKey(key)
				if req == nil {
					continue
				}
				if full {
					fill(req)
				}
				if newest {
					req.SetVersion(req.MaxVersion())
				} else {
					req.SetVersion(0)
				}
				add(AppendRequest(nil, Header{CorrelationID: int32(key), ClientID: &id}, req))
			}
		}
	}
}

// FuzzFrame sends any bytes to a server. Whatever they are, the server answers or closes the
// connection, and Close joins every goroutine.
func FuzzFrame(f *testing.F) {
	seeds(func(frame []byte) { f.Add(frame) })
	f.Add([]byte("GET / HTTP/1.1\r\n\r\n"))
	f.Add([]byte{0xff, 0xff, 0xff, 0xff})
	f.Add([]byte{0, 0, 0, 0, 0, 0, 0, 0})
	f.Fuzz(func(t *testing.T, stream []byte) {
		inBubble(t, ServerConfig{MaxRequestBytes: 1 << 20, Handler: HandlerFunc(func(ctx context.Context, r *Request) Reply {
			return Reply{Response: ErrorResponse(r.Body, 3)}
		})}, func(r *rig) {
			nc := r.raw()
			nc.SetDeadline(time.Now().Add(time.Second)) // the server may wait for the rest of a frame
			go nc.Write(stream)
			_, err := io.Copy(io.Discard, nc)
			require.True(r.t, err == nil || errors.Is(err, os.ErrDeadlineExceeded), "%v", err)
			nc.Close()
			synctest.Wait()
			require.Empty(r.t, r.server.Conns())
		})
	})
}

// FuzzRequest decodes any header and body. A request that can be decoded can be encoded again, and
// decoding and encoding those bytes once more does not change them.
func FuzzRequest(f *testing.F) {
	seeds(func(frame []byte) { f.Add(frame[4:]) })
	f.Add(append([]byte{0, 3, 0, 12, 0, 0, 0, 1, 0xff, 0xff, 0, 1, 0, 0}, 0xff, 0xff, 0xff, 0xff, 0x0f))
	f.Fuzz(func(t *testing.T, frame []byte) {
		began := time.Now()
		h, req, err := DecodeRequest(frame)
		require.Less(t, time.Since(began), 5*time.Second)
		if err != nil {
			return
		}
		again := AppendRequest(nil, h, req)
		require.Equal(t, len(again)-4, int(binary.BigEndian.Uint32(again)))
		h2, req2, err := DecodeRequest(again[4:])
		require.NoError(t, err)
		require.Equal(t, h, h2)
		require.Equal(t, again, AppendRequest(nil, h2, req2))
		ErrorResponseFrame(frame, 3)
	})
}

// FuzzResponse decodes any response to a request of any key and version.
func FuzzResponse(f *testing.F) {
	f.Add(int16(1), int16(12), []byte{0, 0, 0, 1, 0})
	f.Add(int16(18), int16(0), []byte{0, 0, 0, 1, 0, 35, 0, 0, 0, 0})
	f.Fuzz(func(t *testing.T, key, version int16, frame []byte) {
		req := kmsg.RequestForKey(key)
		if req == nil || version < 0 || version > req.MaxVersion() {
			return
		}
		req.SetVersion(version)
		_, _ = DecodeResponse(frame, req.ResponseKind())
	})
}

// FuzzMetadataBatches reads any bytes as batches of the metadata log.
func FuzzMetadataBatches(f *testing.F) {
	f.Add(append(MetadataBatch(1, 1, []byte("a")), MetadataBatch(2, 1, nil)...))
	f.Fuzz(func(t *testing.T, records []byte) {
		for e, err := range ReadMetadataBatches(records) {
			if err == nil {
				require.LessOrEqual(t, len(e.Payload), len(records))
			}
		}
	})
}
