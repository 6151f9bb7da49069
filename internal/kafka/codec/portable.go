package codec

import (
	"encoding/binary"
	"errors"
	"io"

	"github.com/golang/snappy"
	"github.com/klauspost/compress/s2"
)

// DecompressPortable is Decompress, but also rejects data that Kafka's brokers and Java clients cannot read: lz4 frames
// whose blocks depend on each other, several lz4 frames (KIP-57), and blocks that use features of S2, the successor of snappy.
func (d *Decoder) DecompressPortable(t Type, src []byte) ([]byte, error) {
	if t == LZ4 {
		if err := checkSingleLZ4Frame(src); err != nil {
			return nil, err
		}
	}
	return d.decompressWith(t, src, decodeStrictSnappy)
}

// Parts of an lz4 frame.
const (
	lz4Magic        = 0x184D2204
	lz4Header       = 7       // bytes for magic, two flag bytes and checksum, without the optional content size
	lz4Uncompressed = 1 << 31 // in the size of a block

	// The flags.
	lz4Independent     = 1 << 5 // no block needs an earlier one
	lz4BlockChecksum   = 1 << 4
	lz4ContentSize     = 1 << 3
	lz4ContentChecksum = 1 << 2
)

// checkSingleLZ4Frame checks that src is one lz4 frame, whose blocks are independent.
func checkSingleLZ4Frame(src []byte) error {
	if len(src) < lz4Header {
		return io.ErrUnexpectedEOF
	}
	if binary.LittleEndian.Uint32(src) != lz4Magic {
		return errors.New("lz4: the data is not a frame, or is a legacy or skippable frame")
	}
	flags := src[4]
	if flags&lz4Independent == 0 {
		return errors.New("lz4: the blocks depend on each other")
	}
	at := int64(lz4Header)
	if flags&lz4ContentSize != 0 {
		at += 8
	}
	perBlock := int64(0)
	if flags&lz4BlockChecksum != 0 {
		perBlock = 4
	}
	for {
		if at+4 > int64(len(src)) {
			return io.ErrUnexpectedEOF
		}
		size := int64(binary.LittleEndian.Uint32(src[at:]) &^ lz4Uncompressed)
		at += 4
		if size == 0 {
			break
		}
		at += size + perBlock
	}
	if flags&lz4ContentChecksum != 0 {
		at += 4
	}
	if at < int64(len(src)) {
		return errors.New("lz4: bytes follow the frame")
	}
	return nil
}

var errS2 = errors.New("snappy: only S2 can read this")

// decodeStrictSnappy is s2.Decode without the features of S2. It is as fast, whereas a second pass over the block to
// look for them would double the time.
func decodeStrictSnappy(dst, src []byte) ([]byte, error) {
	out, err := snappy.Decode(dst, src)
	if err == nil {
		return out, nil
	}
	if _, err := s2.Decode(dst, src); err != nil {
		return nil, err
	}
	return nil, errS2
}
