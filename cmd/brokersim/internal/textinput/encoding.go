package textinput

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/brokersim/brokersim/internal/base/textlines"
)

// ErrEncoding is wrapped by the error for input that begins as UTF-16 or UTF-32 and does not stay valid.
var ErrEncoding = errors.New("save it as UTF-8")

// An encoding is UTF-16 or UTF-32 in one byte order.
type encoding struct {
	width int // of a code unit, in bytes
	order binary.ByteOrder
	bom   string
}

// UTF-32 comes first, because its little-endian byte order mark begins with that of UTF-16.
var encodings = []encoding{
	{4, binary.LittleEndian, "\xff\xfe\x00\x00"},
	{4, binary.BigEndian, "\x00\x00\xfe\xff"},
	{2, binary.LittleEndian, "\xff\xfe"},
	{2, binary.BigEndian, "\xfe\xff"},
}

func (e encoding) unit(b []byte) rune {
	if e.width == 2 {
		return rune(e.order.Uint16(b))
	}
	return rune(e.order.Uint32(b))
}

// Decode returns the contents of a file as UTF-8 with LF line endings. Its error wraps [ErrEncoding], and comes with the
// text before the damage.
func Decode(contents []byte) (string, error) {
	text, err := io.ReadAll(decode(bytes.NewReader(contents)))
	return textlines.Normalize(string(text)), err
}

// decode returns the source as UTF-8 if it is UTF-16 or UTF-32, and otherwise unchanged.
func decode(source io.Reader) *bufio.Reader {
	start := &prefix{source: source}
	for _, e := range encodings {
		if start.startsWith(e.bom) || start.matchesWithoutBOM(e) {
			return bufio.NewReader(&decoder{encoding: e, source: start.all()})
		}
	}
	return start.all()
}

// A prefix holds the first bytes of the source. It reads a byte only when a comparison depends on it.
type prefix struct {
	source io.Reader
	seen   []byte
	err    error
}

// has reports whether the source has at least n bytes.
func (p *prefix) has(n int) bool {
	for len(p.seen) < n && p.err == nil {
		var buf [512]byte
		var read int
		read, p.err = p.source.Read(buf[:])
		p.seen = append(p.seen, buf[:read]...)
	}
	return len(p.seen) >= n
}

func (p *prefix) startsWith(bom string) bool {
	for i := range len(bom) {
		if !p.has(i+1) || p.seen[i] != bom[i] {
			return false
		}
	}
	return true
}

// matchesWithoutBOM recognizes text without a byte order mark: its first four characters, or all of at least two,
// are Latin-1 text that is padded with zero bytes.
func (p *prefix) matchesWithoutBOM(e encoding) bool {
	low := 0
	if e.order == binary.BigEndian {
		low = e.width - 1
	}
	for i := range 4 * e.width {
		if !p.has(i + 1) {
			return i >= 2*e.width && i%e.width == 0
		}
		b := p.seen[i]
		isText := b >= ' ' || b == '\t' || b == '\r' || b == '\n'
		if i%e.width == low && !isText || i%e.width != low && b != 0 {
			return false
		}
	}
	return true
}

// all returns the whole source, with the bytes that were seen.
func (p *prefix) all() *bufio.Reader {
	rest := p.source
	if p.err != nil {
		rest = errorReader{p.err}
	}
	return bufio.NewReader(io.MultiReader(bytes.NewReader(p.seen), rest))
}

// A decoder turns UTF-16 or UTF-32 into UTF-8. It reports invalid input instead of replacing it, so that no
// damaged record is written.
type decoder struct {
	encoding
	source  *bufio.Reader
	decoded bytes.Buffer
	err     error
}

func (d *decoder) Read(p []byte) (int, error) {
	for d.err == nil && (d.decoded.Len() == 0 || d.decoded.Len() < len(p) && d.source.Buffered() >= utf8.UTFMax) {
		var r rune
		if r, d.err = d.next(); d.err == nil {
			d.decoded.WriteRune(r)
		}
	}
	if d.decoded.Len() == 0 {
		return 0, d.err
	}
	return d.decoded.Read(p)
}

// next decodes one character.
func (d *decoder) next() (rune, error) {
	size := d.width
	b, err := d.source.Peek(size)
	if err == nil && d.width == 2 && utf16.IsSurrogate(d.unit(b)) {
		size *= 2
		b, err = d.source.Peek(size)
	}
	if errors.Is(err, io.EOF) && len(b) > 0 {
		return 0, fmt.Errorf("the input is UTF-%d, but ends within a character; %w", 8*d.width, ErrEncoding)
	} else if err != nil {
		return 0, err
	}
	r := d.unit(b)
	if size > d.width {
		if pair := utf16.DecodeRune(r, d.unit(b[d.width:])); pair != utf8.RuneError {
			r = pair
		}
	}
	if !utf8.ValidRune(r) {
		return 0, fmt.Errorf("the input is UTF-%d, but %#x is not a character; %w", 8*d.width, uint32(r), ErrEncoding)
	}
	_, err = d.source.Discard(size)
	return r, err
}
