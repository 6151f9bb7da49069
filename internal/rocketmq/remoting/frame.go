package remoting

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
)

const (
	// MaxFrameBytes is the size of the largest frame, as in RocketMQ.
	MaxFrameBytes = 16 << 20
	// maxHeaderBytes leaves room for the largest properties, even if JSON escapes every byte.
	maxHeaderBytes = 1 << 20

	responseFlag = 1
	oneWayFlag   = 2

	// version is RocketMQ's number for its release 5.3.
	version = 473
)

// Errors for bytes that are not a frame. After one of them the connection cannot be read any further.
var (
	ErrMalformed = errors.New("malformed frame")
	ErrGRPC      = errors.New("the connection begins like HTTP/2")
	ErrTLS       = errors.New("the connection begins like TLS")
)

// Fields are the named values of a frame's header.
type Fields = map[string]string

// A Frame is a request or a response.
type Frame struct {
	Code     int32 // the request code or, in a response, the result code
	Opaque   int32 // a response repeats that of its request
	Response bool
	OneWay   bool // the sender wants no response
	Binary   bool // the header has RocketMQ's binary format instead of JSON
	Remark   string
	Fields   Fields
	Body     []byte
}

type jsonHeader struct {
	Code     int32  `json:"code"`
	Language any    `json:"language"` // clients send a name or a number
	Version  int32  `json:"version"`
	Opaque   int32  `json:"opaque"`
	Flag     int32  `json:"flag"`
	Remark   string `json:"remark,omitempty"`
	Fields   Fields `json:"extFields,omitempty"`
}

// ReadFrame reads one frame. It allocates memory for the bytes that arrive, not for the announced length.
func ReadFrame(r io.Reader) (*Frame, error) {
	var prefix [4]byte
	if _, err := io.ReadFull(r, prefix[:]); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(prefix[:])
	switch {
	case string(prefix[:]) == "PRI ":
		return nil, ErrGRPC
	case prefix[0] == 0x16 && prefix[1] == 3:
		return nil, ErrTLS
	case size > MaxFrameBytes:
		return nil, fmt.Errorf("%w: it announces %d bytes, and the limit is %d", ErrMalformed, size, MaxFrameBytes)
	}
	var b []byte
	for len(b) < int(size) {
		have := len(b)
		more := min(int(size)-have, max(have, 64<<10))
		b = slices.Grow(b, more)[:have+more]
		if _, err := io.ReadFull(r, b[have:]); err != nil {
			return nil, err
		}
	}
	return decodeFrame(b)
}

func decodeFrame(b []byte) (*Frame, error) {
	in := reader{b: b}
	word := uint32(in.int32())
	format, size := word>>24, int(word&0xffffff)
	if size > maxHeaderBytes {
		return nil, fmt.Errorf("%w: its header has %d bytes, and the limit is %d", ErrMalformed, size, maxHeaderBytes)
	}
	header := in.bytes(size)
	if in.failed {
		return nil, fmt.Errorf("%w: it ends within its header", ErrMalformed)
	}
	var h jsonHeader
	switch format {
	case 0:
		if err := json.Unmarshal(header, &h); err != nil {
			return nil, fmt.Errorf("%w: its header is not RocketMQ's JSON: %w", ErrMalformed, err)
		}
	case 1:
		if !h.decodeBinary(header) {
			return nil, fmt.Errorf("%w: a length in its binary header is wrong", ErrMalformed)
		}
	default:
		return nil, fmt.Errorf("%w: its header has the unknown format %d", ErrMalformed, format)
	}
	return &Frame{
		Code: h.Code, Opaque: h.Opaque, Response: h.Flag&responseFlag != 0, OneWay: h.Flag&oneWayFlag != 0,
		Binary: format == 1, Remark: h.Remark, Fields: h.Fields, Body: in.b,
	}, nil
}

func (h *jsonHeader) decodeBinary(b []byte) (ok bool) {
	in := reader{b: b}
	h.Code = int32(in.uint16())
	in.bytes(3) // language and version
	h.Opaque, h.Flag = in.int32(), in.int32()
	h.Remark = string(in.bytes(int(in.int32())))
	fields := reader{b: in.bytes(int(in.int32()))}
	h.Fields = Fields{}
	for len(fields.b) > 0 {
		name := string(fields.bytes(fields.uint16()))
		h.Fields[name] = string(fields.bytes(int(fields.int32())))
	}
	return !in.failed && !fields.failed
}

// Append appends the encoded frame to b.
func (f *Frame) Append(b []byte) []byte {
	h := jsonHeader{Code: f.Code, Language: "JAVA", Version: version, Opaque: f.Opaque, Remark: f.Remark, Fields: f.Fields}
	if f.Response {
		h.Flag |= responseFlag
	}
	if f.OneWay {
		h.Flag |= oneWayFlag
	}
	var header []byte
	var format uint32
	if f.Binary {
		header, format = h.encodeBinary(), 1
	} else {
		header, _ = json.Marshal(h) // strings and numbers always have an encoding
	}
	b = binary.BigEndian.AppendUint32(b, uint32(4+len(header)+len(f.Body)))
	b = binary.BigEndian.AppendUint32(b, format<<24|uint32(len(header)))
	return append(append(b, header...), f.Body...)
}

func (h *jsonHeader) encodeBinary() []byte {
	var fields []byte
	for _, name := range slices.Sorted(maps.Keys(h.Fields)) {
		fields = append32(append16(fields, name), h.Fields[name])
	}
	b := binary.BigEndian.AppendUint16(nil, uint16(h.Code))
	b = binary.BigEndian.AppendUint16(append(b, 0), version) // language 0 is Java
	b = binary.BigEndian.AppendUint32(b, uint32(h.Opaque))
	b = binary.BigEndian.AppendUint32(b, uint32(h.Flag))
	return append32(append32(b, h.Remark), fields)
}

// append16 and append32 append a length of that many bits, and then the data.
func append16[T string | []byte](b []byte, data T) []byte {
	return append(binary.BigEndian.AppendUint16(b, uint16(len(data))), data...)
}

func append32[T string | []byte](b []byte, data T) []byte {
	return append(binary.BigEndian.AppendUint32(b, uint32(len(data))), data...)
}

// A reader consumes big-endian values. Once it has run out of bytes, failed is set and every value is zero.
type reader struct {
	b      []byte
	failed bool
}

func (r *reader) bytes(n int) []byte {
	if n < 0 || n > len(r.b) {
		r.b, r.failed = nil, true
		return nil
	}
	out := r.b[:n:n]
	r.b = r.b[n:]
	return out
}

func (r *reader) number(size int) (n uint64) {
	for _, b := range r.bytes(size) {
		n = n<<8 | uint64(b)
	}
	return n
}

func (r *reader) uint16() int  { return int(r.number(2)) }
func (r *reader) int32() int32 { return int32(r.number(4)) }
func (r *reader) int64() int64 { return int64(r.number(8)) }
