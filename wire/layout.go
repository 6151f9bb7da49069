package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
)

// maxItems bounds the number of structures in the lists of one message. Without it, a request of
// the largest frame size, full of the smallest structures, would take dozens of times its size in
// memory.
const maxItems = 1 << 20

// maxString is the protocol's maximum string length, in bytes. Only flexible versions can encode a longer string,
// and Kafka closes the connection of a client that sends one.
const maxString = math.MaxInt16

// A layout describes where the lengths and counts of a message are, so that a body can be validated before kmsg
// decodes it. kmsg trusts counts: it allocates as many items as a list claims, as long as the message has one byte
// for each, and it loops over four billion tags even if none is present. kmsg also accepts a null in a non-nullable
// field, for which Kafka closes the connection.
type layout struct {
	flexible bool
	bare     bool // a list item that is not a structure, and so has no tags
	fields   []fieldLayout
	tags     map[uint32]*fieldLayout
}

type fieldKind uint8

const (
	fixedField fieldKind = iota
	stringField
	bytesField
	listField
	structField
	optionalField // a structure after a byte that says whether it is there
)

type fieldLayout struct {
	kind      fieldKind
	size      int     // in bytes, of a fixed field
	of        *layout // of a structure, or of a list's items
	ofStructs bool    // a list of structures, which count towards maxItems
	nullable  bool    // a string, bytes or a list that may be null
	itemBytes int     // the fewest bytes that an item of a list can take
}

// add appends a field. Neighbours of fixed size count as one field.
func (l *layout) add(f fieldLayout) {
	if n := len(l.fields); n > 0 && f.kind == fixedField && l.fields[n-1].kind == fixedField {
		l.fields[n-1].size += f.size
		return
	}
	l.fields = append(l.fields, f)
}

// minSize returns the smallest number of bytes that a structure with this layout can take.
func (l *layout) minSize() (n int) {
	for _, f := range l.fields {
		n += f.minSize(l.flexible)
	}
	if l.flexible && !l.bare {
		n++
	}
	return n
}

func (f fieldLayout) minSize(flexible bool) int {
	switch {
	case f.kind == fixedField:
		return f.size
	case f.kind == structField:
		return f.of.minSize()
	case f.kind == optionalField || flexible:
		return 1
	case f.kind == stringField:
		return 2
	}
	return 4
}

var (
	errCount   = errors.New("a count is too large for the message")
	errNull    = errors.New("null where the protocol has none")
	errString  = fmt.Errorf("a string of more than %d bytes", maxString)
	errTooMany = fmt.Errorf("more than %d items", maxItems)
)

// A walker walks through a message without decoding it.
type walker struct {
	b     []byte
	items int
}

// check reports whether the counts in body are possible.
func (l *layout) check(body []byte) error {
	w := walker{b: body}
	return w.walk(l)
}

func (w *walker) walk(l *layout) error {
	for i := range l.fields {
		if err := w.field(&l.fields[i], l.flexible); err != nil {
			return err
		}
	}
	if l.flexible && !l.bare {
		return w.walkTags(l)
	}
	return nil
}

func (w *walker) walkTags(l *layout) error {
	count, err := w.uvarint()
	if err != nil {
		return err
	}
	if int(count) > len(w.b)/2 { // each tag has a key and a size
		return errCount
	}
	for range count {
		key, err := w.uvarint()
		if err != nil {
			return err
		}
		size, err := w.uvarint()
		if err != nil {
			return err
		}
		if int(size) > len(w.b) {
			return errTruncated
		}
		rest := w.b[size:]
		if f, ok := l.tags[key]; ok {
			w.b = w.b[:size]
			if err := w.field(f, true); err != nil {
				return err
			}
		}
		w.b = rest
	}
	return nil
}

func (w *walker) field(f *fieldLayout, flexible bool) error {
	switch f.kind {
	case fixedField:
		return w.skip(f.size)
	case stringField:
		n, err := w.length(f, flexible, 2)
		if err == nil && n > maxString {
			err = errString
		}
		if err != nil {
			return err
		}
		return w.skip(max(n, 0))
	case bytesField:
		n, err := w.length(f, flexible, 4)
		if err != nil {
			return err
		}
		return w.skip(max(n, 0))
	case structField:
		return w.walk(f.of)
	case optionalField:
		if len(w.b) == 0 {
			return errTruncated
		}
		present := int8(w.b[0]) != -1
		w.b = w.b[1:]
		if !present {
			return nil
		}
		return w.walk(f.of)
	default: // listField
		return w.list(f, flexible)
	}
}

func (w *walker) list(f *fieldLayout, flexible bool) error {
	n, err := w.length(f, flexible, 4)
	if err != nil {
		return err
	}
	if n > len(w.b)/f.itemBytes {
		return errCount
	}
	if f.ofStructs {
		if w.items += max(n, 0); w.items > maxItems {
			return errTooMany
		}
	}
	for range n {
		if err := w.walk(f.of); err != nil {
			return err
		}
	}
	return nil
}

// length reads the length of a string, a bytes field or a list: a varint that is one more than the
// length, or an integer of width bytes. The length of null is negative.
func (w *walker) length(f *fieldLayout, flexible bool, width int) (n int, err error) {
	switch {
	case flexible:
		var more uint32
		more, err = w.uvarint()
		if more > math.MaxInt32 {
			err = errCount
		}
		n = int(more) - 1
	case len(w.b) < width:
		return 0, errTruncated
	case width == 2:
		n = int(int16(binary.BigEndian.Uint16(w.b)))
		w.b = w.b[width:]
	default:
		n = int(int32(binary.BigEndian.Uint32(w.b)))
		w.b = w.b[width:]
	}
	if err == nil && n < 0 && !f.nullable {
		err = errNull
	}
	return n, err
}

func (w *walker) uvarint() (v uint32, err error) {
	v, w.b, err = uvarint(w.b)
	return v, err
}

func (w *walker) skip(n int) error {
	if n > len(w.b) {
		return errTruncated
	}
	w.b = w.b[n:]
	return nil
}
