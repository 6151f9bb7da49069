package remoting

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"io"
	"net/netip"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	"github.com/stretchr/testify/require"
)

var host = netip.MustParseAddrPort("127.0.0.1:9876")

func frame(format byte, header, body string) []byte {
	b := binary.BigEndian.AppendUint32(nil, uint32(4+len(header)+len(body)))
	return append(binary.BigEndian.AppendUint32(b, uint32(format)<<24|uint32(len(header))), header+body...)
}

var (
	jsonFrame   = frame(0, `{"code":105,"language":"GO","version":317,"opaque":6,"flag":2,"new":1,"extFields":{"topic":"orders"}}`, "body")
	binaryFrame = frame(1, "\x00\x69\x09\x01\x3d\x00\x00\x00\x06\x00\x00\x00\x02\x00\x00\x00\x00\x00\x00\x00\x11\x00\x05topic\x00\x00\x00\x06orders", "body")
	scalarFrame = frame(0, `{"code":"10","language":1,"version":"63","opaque":7,"remark":null,
		"extFields":{"queueId":-1,"bornTimestamp":9007199254740993,"batch":false,"properties":null,"topic":"a\u0001"}}`, "")
	batch = []byte("\x00\x00\x00\x1c\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x07\x00\x00\x00\x02hi\x00\x04a\x01b\x02")
)

func TestReadFrame_BothFormats(t *testing.T) {
	for isBinary, b := range map[bool][]byte{false: jsonFrame, true: binaryFrame} {
		f, err := ReadFrame(bytes.NewReader(b))
		require.NoError(t, err)
		require.Equal(t, &Frame{Code: Route, Opaque: 6, OneWay: true, Binary: isBinary, Fields: Fields{"topic": "orders"}, Body: []byte("body"), Language: "GO", Version: 317}, f)
		again, err := ReadFrame(bytes.NewReader(f.Append(nil)))
		require.NoError(t, err)
		f.Language, f.Version = "JAVA", Version
		require.Equal(t, f, again)
	}
}

// RocketMQ's C++ client writes numbers and booleans where Java's writes strings, and the other way round.
func TestReadFrame_AnyScalarInAnyField(t *testing.T) {
	f, err := ReadFrame(bytes.NewReader(scalarFrame))
	require.NoError(t, err)
	fields := Fields{"queueId": "-1", "bornTimestamp": "9007199254740993", "batch": "false", "properties": "", "topic": "a\x01"}
	require.Equal(t, &Frame{Code: Send, Opaque: 7, Fields: fields, Body: []byte{}, Language: "CPP", Version: 63}, f)
}

func TestReadFrame_RejectsMalformedFrames(t *testing.T) {
	for _, b := range [][]byte{
		{0, 0, 0, 0}, {0xff, 0, 0, 0}, {0, 0, 0, 4, 0, 0, 0, 9}, frame(2, "{}", ""), frame(0, `{"code":"x"}`, ""),
		frame(0, `{"extFields":{"a":[]}}`, ""), frame(1, "\x00\x69", ""), frame(0, strings.Repeat(" ", maxHeaderBytes)+"{}", ""),
	} {
		_, err := ReadFrame(bytes.NewReader(b))
		require.ErrorIs(t, err, ErrMalformed)
	}
}

func TestMessages(t *testing.T) {
	m := Message{Topic: "t", Queue: 1, Offset: 2, Physical: 3, Flag: 4, Attempts: 5, Born: 6, Stored: 7, Properties: Properties{"a": "b"}, Body: []byte("hi")}
	got, err := ParseMessages(m.Append(m.Append(nil, host), host))
	require.NoError(t, err)
	require.Equal(t, []Message{m, m}, got)
	require.Equal(t, "7F0000010000269400000000000000FF", MessageID(host, 255))
	require.Equal(t, "c\x01d\x02", Properties{"a": "\x02", "b": strings.Repeat("x", MaxPropertiesBytes), "c": "d"}.Encode())

	got, err = ParseBatch(batch)
	require.NoError(t, err)
	require.Equal(t, []Message{{Flag: 7, Properties: Properties{"a": "b"}, Body: []byte("hi")}}, got)
	got, err = ParseBatch(bytes.Repeat(batch, 10_001))
	require.NoError(t, err)
	require.Len(t, got, 10_001, "only its bytes limit a batch")

	m.Topic = strings.Repeat("t", 200)
	got, err = ParseMessages(m.Append(nil, host))
	require.NoError(t, err)
	require.Equal(t, []Message{m}, got)
}

// compressed returns a body in each codec, by sysFlag.
func compressed(body []byte) map[int32][]byte {
	var z, l, s bytes.Buffer
	encoder, _ := zstd.NewWriter(&s, zstd.WithEncoderConcurrency(1))
	for _, w := range []io.WriteCloser{zlib.NewWriter(&z), lz4.NewWriter(&l), encoder} {
		w.Write(body)
		w.Close()
	}
	return map[int32][]byte{0x001: z.Bytes(), 0x301: z.Bytes(), 0x101: l.Bytes(), 0x201: s.Bytes()}
}

func TestDecompress(t *testing.T) {
	for sysFlag, b := range compressed([]byte("body")) {
		body, err := Decompress(b, sysFlag)
		require.NoError(t, err)
		require.Equal(t, "body", string(body))
	}
	for sysFlag, b := range compressed(make([]byte, MaxBodyBytes+1)) {
		_, err := Decompress(b, sysFlag)
		require.ErrorContains(t, err, "smaller")
	}
}

// A frame that is accepted can be encoded and read again.
func FuzzFrame(f *testing.F) {
	f.Add(jsonFrame)
	f.Add(binaryFrame)
	f.Add(scalarFrame)
	f.Fuzz(func(t *testing.T, b []byte) {
		first, err := ReadFrame(bytes.NewReader(b))
		if err != nil || len(b) > maxHeaderBytes/8 {
			return
		}
		second, err := ReadFrame(bytes.NewReader(first.Append(nil)))
		require.NoError(t, err)
		require.Equal(t, first.Append(nil), second.Append(nil))
	})
}

// A body that is accepted stays within the limits, and its messages can be delivered.
func FuzzBody(f *testing.F) {
	f.Add(batch, int32(0))
	for sysFlag, b := range compressed(batch) {
		f.Add(b, sysFlag)
	}
	f.Fuzz(func(t *testing.T, b []byte, sysFlag int32) {
		body, _ := Decompress(b, sysFlag)
		require.LessOrEqual(t, len(body), MaxBodyBytes)
		ParseMessages(body)
		all, _ := ParseBatch(body)
		for _, m := range all {
			got, err := ParseMessages(m.Append(nil, host))
			require.NoError(t, err)
			require.Equal(t, string(m.Body), string(got[0].Body))
		}
	})
}
