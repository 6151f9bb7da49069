package wire

import (
	"bytes"
	"encoding/binary"
	"io"
	"runtime"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/wording"
)

// readBytes is readFrame for tests that do not reuse the memory.
func readBytes(r io.Reader, limit int) ([]byte, error) {
	frame, err := readFrame(r, limit, new([4]byte))
	if err != nil {
		return nil, err
	}
	return *frame, nil
}

func TestReadFrame(t *testing.T) {
	body := bytes.Repeat([]byte("kafka"), 100_000)
	whole := append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)

	for name, r := range map[string]io.Reader{
		"at once":      bytes.NewReader(whole),
		"byte by byte": iotest.OneByteReader(bytes.NewReader(whole)),
	} {
		got, err := readBytes(r, len(body))
		require.NoError(t, err, name)
		require.Equal(t, body, got, name)
		_, err = readBytes(r, len(body))
		require.Equal(t, io.EOF, err, "between two frames")
	}
	for cut := 1; cut < len(whole); cut += 70_001 {
		_, err := readBytes(bytes.NewReader(whole[:cut]), len(body))
		require.Equal(t, io.ErrUnexpectedEOF, err, "cut off after %d bytes", cut)
	}
	for _, head := range [][]byte{{0, 7, 0xa1, 0x21}, {0xff, 0xff, 0xff, 0xff}} {
		_, err := readBytes(bytes.NewReader(head), len(body))
		require.ErrorAs(t, err, new(*FrameError))
	}
}

func TestFrameMemoryFollowsItsBytes(t *testing.T) {
	for _, arrived := range []int{1000, frameStep, 1 << 20} {
		few := append(binary.BigEndian.AppendUint32(nil, 100<<20), make([]byte, arrived)...)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := readBytes(bytes.NewReader(few), DefaultMaxRequestBytes)
		runtime.ReadMemStats(&after)
		require.Equal(t, io.ErrUnexpectedEOF, err)
		require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(max(1<<20, 20*arrived)))
	}
}

func TestFrameUsesMemoryAgain(t *testing.T) {
	frame := append([]byte{0, 0, 0, 3}, "abc"...)
	old := make([]byte, 0, 100)
	got, err := readUpTo(bytes.NewReader(frame[4:]), 3, old)
	require.NoError(t, err)
	require.Same(t, &old[:1][0], &got[0])
}

// TestHeadersAgreeWithKmsg compares our header with the client's own encoder,
// for every key and version.
func TestHeadersAgreeWithKmsg(t *testing.T) {
	format := kmsg.NewRequestFormatter(kmsg.FormatterClientID("me"))
	id := "me"
	forEveryVersion(func(req kmsg.Request) {
		if req.Key() == 7 && req.GetVersion() == 0 {
			return // it has a different header, and current brokers do not accept it
		}
		want := format.AppendRequest(nil, req, 77)
		require.Equal(t, want, AppendRequest(nil, Header{CorrelationID: 77, ClientID: &id}, req))

		h, _, ok, err := ParseHeader(want[4:])
		require.NoError(t, err)
		require.True(t, ok)
		require.Equal(t, Header{Key: req.Key(), Version: req.GetVersion(), CorrelationID: 77, ClientID: &id}, h)

		h, got, err := DecodeRequest(want[4:])
		require.NoError(t, err, "%s v%d", wording.APIName(h.Key), h.Version)
		require.Equal(t, want, AppendRequest(nil, h, got))
	})
}

func TestResponses_RoundTrip(t *testing.T) {
	forEveryVersion(func(req kmsg.Request) {
		resp := req.ResponseKind()
		fill(resp)
		resp.SetVersion(req.GetVersion())
		frame := AppendResponse(nil, 9, resp)
		got := req.ResponseKind()
		id, err := DecodeResponse(frame[4:], got)
		require.NoError(t, err, "%s v%d", wording.APIName(req.Key()), req.GetVersion())
		require.Equal(t, int32(9), id)
		require.Equal(t, frame, AppendResponse(nil, 9, got))
	})
}

// forEveryVersion calls f with a request of each key and version, with something in every field.
func forEveryVersion(f func(kmsg.Request)) {
	for key := range int16(200) {
		req := kmsg.RequestForKey(key)
		if req == nil {
			continue
		}
		for version := range req.MaxVersion() + 1 {
			req := kmsg.RequestForKey(key)
			fill(req)
			req.SetVersion(version)
			f(req)
		}
	}
}

// A peer that has only sent a length does not get the large buffer of an earlier frame.
func TestALengthAloneGetsNoLargeBuffer(t *testing.T) {
	large := make([]byte, 0, maxKeptBuffer)
	putBuffer(&large)
	r := &sizeRecorder{Reader: bytes.NewReader([]byte{0, 0x30, 0, 0})} // 3 MiB
	_, err := readFrame(r, DefaultMaxRequestBytes, new([4]byte))
	require.ErrorIs(t, err, io.ErrUnexpectedEOF)
	require.Equal(t, []int{4, frameStep}, r.room)
}

// A sizeRecorder is a reader that records the size of the buffers passed to Read.
type sizeRecorder struct {
	io.Reader
	room []int
}

func (r *sizeRecorder) Read(p []byte) (int, error) {
	r.room = append(r.room, len(p))
	return r.Reader.Read(p)
}
