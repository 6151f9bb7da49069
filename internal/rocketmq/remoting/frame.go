package remoting

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
)

const (
	// MaxFrameBytes is the size of the largest frame, as in RocketMQ.
	MaxFrameBytes = 16 << 20
	// maxHeaderBytes leaves room for the largest properties, even if JSON escapes every byte.
	maxHeaderBytes = 1 << 20

	responseFlag = 1
	oneWayFlag   = 2

	// VersionName is the release of RocketMQ that the gateway resembles.
	VersionName = "V5_3_3"
	// Version is RocketMQ's number for that release.
	Version = 479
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

	// Language and Version describe the sender of a frame that was read. [Frame.Append] ignores them.
	Language string
	Version  int32
}

// A Scalar is the text of a JSON value. RocketMQ converts freely between strings, numbers and booleans, and its C++
// client relies on that.
type Scalar string

func (s *Scalar) UnmarshalJSON(b []byte) error {
	switch {
	case b[0] == '"':
		return json.Unmarshal(b, (*string)(s))
	case b[0] == '{' || b[0] == '[':
		return fmt.Errorf("%.40s is not a string, a number or a boolean", b)
	case b[0] != 'n': // null leaves the value empty
		*s = Scalar(b)
	}
	return nil
}

// Name returns the name of an enumeration's value, which clients send as a name in any case or as an index of names. It
// returns "" for an unknown value.
func (s Scalar) Name(names ...string) string {
	for i, name := range names {
		if strings.EqualFold(string(s), name) || string(s) == strconv.Itoa(i) {
			return name
		}
	}
	return ""
}

// An Int32 or an Int64 is an integer that JSON may have as a number or as a string.
type (
	Int32 int32
	Int64 int64
)

func (n *Int32) UnmarshalJSON(b []byte) error { return json.Unmarshal(bytes.Trim(b, `"`), (*int32)(n)) }
func (n *Int64) UnmarshalJSON(b []byte) error { return json.Unmarshal(bytes.Trim(b, `"`), (*int64)(n)) }

// languages are in the order of their numbers.
var languages = []string{"JAVA", "CPP", "DOTNET", "PYTHON", "DELPHI", "ERLANG", "RUBY", "OTHER", "HTTP", "GO", "PHP", "OMS", "RUST", "NODE_JS"}

type jsonHeader struct {
	Code     Int32  `json:"code"`
	Language Scalar `json:"language"`
	Version  Int32  `json:"version"`
	Opaque   Int32  `json:"opaque"`
	Flag     Int32  `json:"flag"`
	Remark   Scalar `json:"remark,omitempty"`
	Fields   Fields `json:"extFields,omitempty"`
}

// decodeJSON decodes a header whose fields may be any scalars.
func (h *jsonHeader) decodeJSON(b []byte) error {
	lenient := struct {
		*jsonHeader
		Fields map[string]Scalar `json:"extFields"`
	}{jsonHeader: h}
	err := json.Unmarshal(b, &lenient)
	h.Fields = make(Fields, len(lenient.Fields))
	for name, value := range lenient.Fields {
		h.Fields[name] = string(value)
	}
	return err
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
		if err := h.decodeJSON(header); err != nil {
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
		Code: int32(h.Code), Opaque: int32(h.Opaque), Response: h.Flag&responseFlag != 0, OneWay: h.Flag&oneWayFlag != 0,
		Binary: format == 1, Remark: string(h.Remark), Fields: h.Fields, Body: in.b,
		Language: cmp.Or(h.Language.Name(languages...), "OTHER"), Version: int32(h.Version),
	}, nil
}

func (h *jsonHeader) decodeBinary(b []byte) (ok bool) {
	in := reader{b: b}
	h.Code = Int32(in.uint16())
	h.Language, h.Version = Scalar(strconv.Itoa(int(in.number(1)))), Int32(in.uint16())
	h.Opaque, h.Flag = Int32(in.int32()), Int32(in.int32())
	h.Remark = Scalar(in.bytes(int(in.int32())))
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
	h := jsonHeader{Code: Int32(f.Code), Language: "JAVA", Version: Version, Opaque: Int32(f.Opaque), Remark: Scalar(f.Remark), Fields: f.Fields}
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
	b = binary.BigEndian.AppendUint16(append(b, 0), Version) // language 0 is Java
	b = binary.BigEndian.AppendUint32(b, uint32(h.Opaque))
	b = binary.BigEndian.AppendUint32(b, uint32(h.Flag))
	return append32(append32(b, string(h.Remark)), fields)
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
