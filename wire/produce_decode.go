package wire

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// readProduce is the fast path for Produce requests: it decodes in one pass, where the layout check and kmsg need
// two. ok is false if the request is not flexible, has tags, has an empty field, or is malformed. The caller then
// falls back to the layout check and kmsg.
func readProduce(version int16, body []byte) (req *kmsg.ProduceRequest, ok bool) {
	const leastTopic, leastPartition = 3, 6 // bytes

	req = &kmsg.ProduceRequest{Version: version}
	if !req.IsFlexible() || version > req.MaxVersion() {
		return nil, false
	}
	d := decoder{b: body, items: maxItems}
	if !d.null() {
		req.TransactionID = new(d.text())
	}
	req.Acks, req.TimeoutMillis = d.int16(), d.int32()
	req.Topics = make([]kmsg.ProduceRequestTopic, d.count(leastTopic))
	for i := 0; i < len(req.Topics) && !d.unusual; i++ {
		t := &req.Topics[i]
		if version < 13 {
			t.Topic = d.text()
		} else {
			copy(t.TopicID[:], d.take(len(t.TopicID)))
		}
		t.Partitions = make([]kmsg.ProduceRequestTopicPartition, d.count(leastPartition))
		for j := range t.Partitions {
			p := &t.Partitions[j]
			p.Partition, p.Records = d.int32(), d.take(d.length())
			d.noTags()
		}
		d.noTags()
	}
	d.noTags()
	return req, !d.unusual && len(d.b) == 0
}

// A decoder reads the fields of a flexible message from the front of b. After input that the fast path does not
// support, it sets unusual and returns zero values.
type decoder struct {
	b       []byte
	items   int // how many more list items are allowed
	unusual bool
}

func (d *decoder) expect(usual bool) bool {
	if !usual {
		d.b, d.unusual = nil, true
	}
	return usual
}

func (d *decoder) take(n int) (b []byte) {
	if d.expect(n <= len(d.b)) {
		b, d.b = d.b[:n:n], d.b[n:]
	}
	return b
}

func (d *decoder) int16() int16 {
	if b := d.take(2); b != nil {
		return int16(binary.BigEndian.Uint16(b))
	}
	return 0
}

func (d *decoder) int32() int32 {
	if b := d.take(4); b != nil {
		return int32(binary.BigEndian.Uint32(b))
	}
	return 0
}

// null takes the next field if it is null, and reports whether it was.
func (d *decoder) null() (is bool) {
	if is = len(d.b) > 0 && d.b[0] == 0; is {
		d.b = d.b[1:]
	}
	return is
}

// length reads the length of a field that is neither null nor empty.
func (d *decoder) length() int {
	more, rest, err := uvarint(d.b)
	if !d.expect(err == nil && more > 1 && int64(more)-1 <= int64(len(rest))) {
		return 0
	}
	d.b = rest
	return int(more - 1)
}

// count reads the length of a list whose items each take at least the given number of bytes.
func (d *decoder) count(least int) int {
	n := d.length()
	if d.items -= n; !d.expect(n <= len(d.b)/least && d.items >= 0) {
		return 0
	}
	return n
}

func (d *decoder) text() string {
	n := d.length()
	d.expect(n <= maxString)
	return string(d.take(n))
}

func (d *decoder) noTags() { d.expect(d.null()) }
