package wire

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/wording"
)

// apiVersions is the API key of ApiVersions. Its response header never has tags, so that a client can parse it
// before versions are negotiated.
const apiVersions = 18

var errTruncated = errors.New("message ends early")

// A Header is the header of a request.
type Header struct {
	Key, Version  int16
	CorrelationID int32
	ClientID      *string // nil if the client gives none
}

// ParseHeader reads the header of a request frame and returns the body after it. From a key's first
// flexible version on, the header has version 2, with tags; the header of an unknown key has
// version 1. ok is false if even the fixed fields (key, version, correlation id) are missing;
// otherwise they are set, even if there is an error.
func ParseHeader(frame []byte) (h Header, body []byte, ok bool, err error) {
	return parseHeader(frame, nil)
}

// parseHeader is ParseHeader, but reuses known, the client id of the previous header, if it is
// still the same.
func parseHeader(frame []byte, known *string) (h Header, body []byte, ok bool, err error) {
	if len(frame) < 8 {
		return h, nil, false, errTruncated
	}
	h.Key = int16(binary.BigEndian.Uint16(frame))
	h.Version = int16(binary.BigEndian.Uint16(frame[2:]))
	h.CorrelationID = int32(binary.BigEndian.Uint32(frame[4:]))
	body = frame[8:]
	if len(body) < 2 {
		return h, nil, true, errTruncated
	}
	n := int(int16(binary.BigEndian.Uint16(body)))
	body = body[2:]
	if n >= 0 {
		if len(body) < n {
			return h, nil, true, errTruncated
		}
		h.ClientID = known
		if known == nil || *known != string(body[:n]) {
			id := string(body[:n])
			h.ClientID = &id
		}
		body = body[n:]
	}
	if a := apiOf(h.Key); a != nil && h.Version >= a.firstFlexible {
		body, err = skipTags(body)
	}
	return h, body, true, err
}

// skipTags skips a section of tagged fields and returns what follows it.
func skipTags(b []byte) ([]byte, error) {
	count, b, err := uvarint(b)
	for ; err == nil && count > 0; count-- {
		var size uint32
		if _, b, err = uvarint(b); err == nil {
			size, b, err = uvarint(b)
		}
		if err == nil && uint32(len(b)) < size {
			err = errTruncated
		}
		if err == nil {
			b = b[size:]
		}
	}
	return b, err
}

// uvarint reads an unsigned varint of at most 32 bits.
func uvarint(b []byte) (uint32, []byte, error) {
	v, n := binary.Uvarint(b)
	switch {
	case n == 0:
		return 0, nil, errTruncated
	case n < 0 || n > 5 || v > 1<<32-1:
		return 0, nil, errors.New("varint too long")
	}
	return uint32(v), b[n:], nil
}

// AppendRequest appends a whole frame, length included: the header, and req in the version that is
// set on it. From h it takes only the correlation id and the client id.
func AppendRequest(dst []byte, h Header, req kmsg.Request) []byte {
	start := len(dst)
	dst = append(dst, 0, 0, 0, 0)
	dst = binary.BigEndian.AppendUint16(dst, uint16(req.Key()))
	dst = binary.BigEndian.AppendUint16(dst, uint16(req.GetVersion()))
	dst = binary.BigEndian.AppendUint32(dst, uint32(h.CorrelationID))
	if h.ClientID == nil {
		dst = append(dst, 0xff, 0xff)
	} else {
		dst = binary.BigEndian.AppendUint16(dst, uint16(len(*h.ClientID)))
		dst = append(dst, *h.ClientID...)
	}
	if req.IsFlexible() {
		dst = append(dst, 0)
	}
	return setFrameLength(appendBody(dst, req), start)
}

// AppendResponse appends a whole frame, length included: the header, and resp in the version that
// is set on it.
func AppendResponse(dst []byte, correlationID int32, resp kmsg.Response) []byte {
	start := len(dst)
	dst = beginResponse(dst, correlationID, resp)
	if produced, ok := resp.(*kmsg.ProduceResponse); ok {
		if b, ok := appendProduceResponse(dst, produced); ok {
			return setFrameLength(b, start)
		}
	}
	return setFrameLength(appendBody(dst, resp), start)
}

// appendBody appends a message to its header. kmsg 1.15.3 returns nil for a message with a string of
// more than 32,767 bytes. The frame then has no body, so its receiver rejects it, as it would reject the string.
func appendBody(header []byte, message interface{ AppendTo(dst []byte) []byte }) []byte {
	if frame := message.AppendTo(header); frame != nil {
		return frame
	}
	return header
}

// beginResponse appends the header of a response, after room for the length of the frame.
func beginResponse(dst []byte, correlationID int32, resp kmsg.Response) []byte {
	dst = append(dst, 0, 0, 0, 0)
	dst = binary.BigEndian.AppendUint32(dst, uint32(correlationID))
	if resp.IsFlexible() && resp.Key() != apiVersions {
		dst = append(dst, 0)
	}
	return dst
}

// setFrameLength writes the length prefix of the frame that begins at start.
func setFrameLength(dst []byte, start int) []byte {
	binary.BigEndian.PutUint32(dst[start:], uint32(len(dst)-start-4))
	return dst
}

// DecodeRequest decodes a request frame. The byte fields of the body share its memory. Hostile
// bytes lead to an error, never to a panic, a hang, or more memory than a bounded multiple of the
// frame.
func DecodeRequest(frame []byte) (Header, kmsg.Request, error) {
	h, body, _, err := ParseHeader(frame)
	if err != nil {
		return h, nil, fmt.Errorf("header of %s: %w", wording.APIName(h.Key), err)
	}
	req, err := decodeBody(h, body)
	return h, req, err
}

// DecodeResponse decodes a response frame into resp, on which the version must be set, and returns
// the correlation id. Byte fields share the frame's memory.
func DecodeResponse(frame []byte, resp kmsg.Response) (int32, error) {
	if len(frame) < 4 {
		return 0, errTruncated
	}
	id, body := int32(binary.BigEndian.Uint32(frame)), frame[4:]
	if resp.IsFlexible() && resp.Key() != apiVersions {
		var err error
		if body, err = skipTags(body); err != nil {
			return id, fmt.Errorf("header of %s response: %w", wording.APIName(resp.Key()), err)
		}
	}
	if err := readFrom(resp, body); err != nil {
		return id, fmt.Errorf("%s response v%d: %w", wording.APIName(resp.Key()), resp.GetVersion(), err)
	}
	return id, nil
}
