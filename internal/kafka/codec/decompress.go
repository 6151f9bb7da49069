package codec

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// MaxDecompressedBytes is how many bytes one batch may decompress to. Kafka has no such
// limit; the largest batches of its clients stay far below.
const MaxDecompressedBytes = 128 << 20

// ErrTooLarge is returned for data that would decompress to more than MaxDecompressedBytes bytes.
var ErrTooLarge = fmt.Errorf("decompresses to more than %d bytes", MaxDecompressedBytes)

// maxRetainedBytes is the size of the largest buffer that a Decoder keeps for reuse.
const maxRetainedBytes = 4 << 20

// A Decoder decompresses batches. The zero value is ready to use, by one goroutine at a time.
type Decoder struct {
	src  bytes.Reader
	out  []byte
	gzip *gzip.Reader
	lz4  *lz4.Reader
	zstd *zstd.Decoder
}

// Decompress returns the decompressed content of src, which stays valid until
// the next call. For None it returns src itself.
func (d *Decoder) Decompress(t Type, src []byte) ([]byte, error) {
	return d.decompressWith(t, src, s2.Decode)
}

// A snappyFunc decodes one snappy block into dst, which has the block's decoded length.
type snappyFunc func(dst, src []byte) ([]byte, error)

func (d *Decoder) decompressWith(t Type, src []byte, decodeSnappy snappyFunc) ([]byte, error) {
	out, err := d.decompress(t, src, decodeSnappy)
	if err != nil {
		return nil, err
	}
	if t != None && cap(out) <= maxRetainedBytes {
		d.out = out
	}
	return out, nil
}

func (d *Decoder) decompress(t Type, src []byte, decodeSnappy snappyFunc) ([]byte, error) {
	d.src.Reset(src)
	switch t {
	case None:
		return src, nil
	case Gzip:
		if d.gzip == nil {
			d.gzip = new(gzip.Reader)
		}
		if err := d.gzip.Reset(&d.src); err != nil {
			return nil, err
		}
		return readAll(d.out, d.gzip)
	case LZ4:
		if d.lz4 == nil {
			d.lz4 = lz4.NewReader(nil)
		}
		d.lz4.Reset(&d.src)
		return readAll(d.out, d.lz4)
	case Snappy:
		if isFramed(src) {
			return decodeFramedSnappy(d.out, src[frameHeader:], decodeSnappy)
		}
		return decodeSnappyBlock(d.out[:0], src, decodeSnappy)
	case ZSTD:
		return d.decodeZstd(src)
	}
	return nil, errors.New("no such codec")
}

// readAll reads r to its end, into the capacity of buf or, if that is too small, into new memory.
func readAll(buf []byte, r io.Reader) ([]byte, error) {
	buf = buf[:0]
	for {
		if len(buf) == cap(buf) {
			buf = slices.Grow(buf, max(64<<10, len(buf)))
		}
		n, err := r.Read(buf[len(buf):cap(buf)])
		buf = buf[:len(buf)+n]
		switch {
		case len(buf) > MaxDecompressedBytes:
			return nil, ErrTooLarge
		case errors.Is(err, io.EOF):
			return buf, nil
		case err != nil:
			return nil, err
		}
	}
}

func (d *Decoder) decodeZstd(src []byte) ([]byte, error) {
	if d.zstd == nil {
		var err error
		d.zstd, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), // no goroutines
			zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxMemory(MaxDecompressedBytes))
		if err != nil {
			return nil, err
		}
	}
	out, err := d.zstd.DecodeAll(src, d.out[:0])
	if errors.Is(err, zstd.ErrDecoderSizeExceeded) || errors.Is(err, zstd.ErrWindowSizeExceeded) {
		return nil, ErrTooLarge
	}
	return out, err
}

// The Java client's snappy format has a header of 16 bytes and then blocks, each
// preceded by its length.
const frameHeader = 16

var frameMagic = []byte{0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0}

func isFramed(src []byte) bool { return len(src) >= frameHeader && bytes.HasPrefix(src, frameMagic) }

func decodeFramedSnappy(buf, src []byte, decode snappyFunc) (_ []byte, err error) {
	buf = buf[:0]
	for len(src) > 0 {
		if len(src) < 4 {
			return nil, io.ErrUnexpectedEOF
		}
		n := int64(binary.BigEndian.Uint32(src))
		if src = src[4:]; n > int64(len(src)) {
			return nil, io.ErrUnexpectedEOF
		}
		if buf, err = decodeSnappyBlock(buf, src[:n], decode); err != nil {
			return nil, err
		}
		src = src[n:]
	}
	return buf, nil
}

// decodeSnappyBlock appends the content of one snappy block to buf.
func decodeSnappyBlock(buf, src []byte, decode snappyFunc) ([]byte, error) {
	n, err := s2.DecodedLen(src)
	if err != nil {
		return nil, err
	}
	at := len(buf)
	if at+n > MaxDecompressedBytes {
		return nil, ErrTooLarge
	}
	if cap(buf)-at < n {
		buf = append(buf, make([]byte, n)...)
	}
	buf = buf[:at+n]
	_, err = decode(buf[at:at+n:at+n], src)
	return buf, err
}
