package remoting

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"math"
	"net/netip"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

const (
	// MaxBodyBytes is the size of the largest body, or batch of messages, after decompression.
	MaxBodyBytes = 4 << 20
	// MaxPropertiesBytes is the size of the largest encoded properties of a message.
	MaxPropertiesBytes = math.MaxInt16
	// MaxTopicBytes is the length of the longest topic name, except for the topics of groups.
	MaxTopicBytes = 127

	messageMagic   = 0xDAA320A7
	longTopicMagic = 0xDAA320AB // the length of the topic has two bytes
)

// A Message is a message as a consumer gets it. Its body is never compressed.
type Message struct {
	Topic      string
	Queue      int32
	Offset     int64 // in the queue
	Physical   int64 // in RocketMQ the position in the commit log; clients send it back to name the message
	Flag       int32 // the producer's own number
	Attempts   int32 // how often consumers have failed to process the message
	Born       int64 // when the producer sent it, in Unix milliseconds
	Stored     int64 // when it was appended to its queue
	Properties Properties
	Body       []byte
}

// Properties are the named values of a message, both the user's and RocketMQ's own.
type Properties map[string]string

// ParseProperties decodes properties. Like RocketMQ, it skips a part that lacks a name or a separator.
func ParseProperties(text string) Properties {
	p := Properties{}
	for pair := range strings.SplitSeq(text, "\x02") {
		if name, value, ok := strings.Cut(pair, "\x01"); ok && name != "" {
			p[name] = value
		}
	}
	return p
}

// Size returns the bytes of the encoded properties, if all of them can be encoded.
func (p Properties) Size() (bytes int) {
	for name, value := range p {
		bytes += len(name) + len(value) + 2
	}
	return bytes
}

// Encode returns the properties in the order of their names. It leaves out those that the format cannot hold, because
// they contain a separator or exceed MaxPropertiesBytes. Records from Kafka's clients may have such headers.
func (p Properties) Encode() string {
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(p)) {
		value := p[name]
		separators := strings.ContainsAny(name, "\x01\x02") || strings.ContainsAny(value, "\x01\x02")
		if name != "" && !separators && b.Len()+len(name)+len(value)+2 <= MaxPropertiesBytes {
			b.WriteString(name + "\x01" + value + "\x02")
		}
	}
	return b.String()
}

// Append appends the message in the format of a pull response. host, which must have an IPv4 address, is given as the
// address of both the producer and the broker.
func (m *Message) Append(b []byte, host netip.AddrPort) []byte {
	start, be := len(b), binary.BigEndian
	magic := uint32(messageMagic)
	if len(m.Topic) > MaxTopicBytes {
		magic = longTopicMagic
	}
	for _, n := range [...]uint32{0, magic, crc32.ChecksumIEEE(m.Body) & math.MaxInt32, uint32(m.Queue), uint32(m.Flag)} {
		b = be.AppendUint32(b, n)
	}
	b = be.AppendUint64(be.AppendUint64(b, uint64(m.Offset)), uint64(m.Physical))
	b = be.AppendUint32(b, 0) // system flags
	b = appendHost(be.AppendUint64(b, uint64(m.Born)), host)
	b = appendHost(be.AppendUint64(b, uint64(m.Stored)), host)
	b = be.AppendUint32(b, uint32(m.Attempts))
	b = be.AppendUint64(b, 0) // the position of the half message
	b = append32(b, m.Body)
	if magic == longTopicMagic {
		b = append16(b, m.Topic)
	} else {
		b = append(append(b, byte(len(m.Topic))), m.Topic...)
	}
	b = append16(b, m.Properties.Encode())
	be.PutUint32(b[start:], uint32(len(b)-start))
	return b
}

func appendHost(b []byte, host netip.AddrPort) []byte {
	ip := host.Addr().As4()
	return binary.BigEndian.AppendUint32(append(b, ip[:]...), uint32(host.Port()))
}

// MessageID returns the id that a broker gives to a message. Clients parse it.
func MessageID(host netip.AddrPort, physical int64) string {
	return fmt.Sprintf("%X%016X", appendHost(nil, host), uint64(physical))
}

// ParseMessages decodes what [Message.Append] has encoded.
func ParseMessages(b []byte) (all []Message, err error) {
	for in := (reader{b: b}); len(in.b) > 0; {
		var m Message
		_, magic, _ := in.int32(), in.number(4), in.int32() // the others are the size and the checksum
		m.Queue, m.Flag, m.Offset, m.Physical = in.int32(), in.int32(), in.int64(), in.int64()
		in.bytes(4)
		m.Born, _ = in.int64(), in.bytes(8)
		m.Stored, _ = in.int64(), in.bytes(8)
		m.Attempts, _ = in.int32(), in.bytes(8)
		m.Body = in.bytes(int(in.int32()))
		if magic == longTopicMagic {
			m.Topic = string(in.bytes(in.uint16()))
		} else {
			m.Topic = string(in.bytes(int(in.number(1))))
		}
		m.Properties = ParseProperties(string(in.bytes(in.uint16())))
		if in.failed {
			return nil, fmt.Errorf("message %d is cut off", len(all)+1)
		}
		all = append(all, m)
	}
	return all, nil
}

// ParseBatch decodes the body of a batch that a producer sends. It sets the flag, body and properties of each message.
func ParseBatch(b []byte) (all []Message, err error) {
	for in := (reader{b: b}); len(in.b) > 0; {
		var m Message
		in.bytes(12) // size, and two numbers that are always zero
		m.Flag = in.int32()
		m.Body = in.bytes(int(in.int32()))
		properties := in.bytes(in.uint16())
		if in.failed || len(properties) > MaxPropertiesBytes {
			return nil, fmt.Errorf("a length in message %d of the batch is wrong", len(all)+1)
		}
		m.Properties = ParseProperties(string(properties))
		all = append(all, m)
	}
	if len(all) == 0 {
		return nil, errors.New("the batch is empty")
	}
	return all, nil
}

// Decompress returns the body of a send request as the program wrote it. sysFlag is the request's field of that name.
func Decompress(body []byte, sysFlag int32) ([]byte, error) {
	if sysFlag&1 != 0 {
		var err error
		if body, err = decompress(bytes.NewReader(body), sysFlag>>8&7); err != nil {
			return nil, fmt.Errorf("the body cannot be decompressed: %w", err)
		}
	}
	if len(body) > MaxBodyBytes {
		return nil, fmt.Errorf("the body has more than %d bytes; send a smaller one", MaxBodyBytes)
	}
	return body, nil
}

// decompress returns at most one byte more than MaxBodyBytes.
func decompress(r io.Reader, codec int32) ([]byte, error) {
	switch codec {
	case 0, 3:
		z, err := zlib.NewReader(r)
		if err != nil {
			return nil, err
		}
		r = z
	case 1:
		r = lz4.NewReader(r)
	case 2:
		z, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(2*MaxBodyBytes))
		if err != nil {
			return nil, err
		}
		defer z.Close()
		r = z
	default:
		return nil, fmt.Errorf("codec %d is unknown; use zlib, lz4 or zstd", codec)
	}
	return io.ReadAll(io.LimitReader(r, MaxBodyBytes+1))
}
