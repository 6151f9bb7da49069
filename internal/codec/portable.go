package codec

import (
	"encoding/binary"
	"errors"
	"io"
)

// CheckPortable returns an error for data that a Decoder can read, but Kafka's brokers and Java clients
// cannot: lz4 frames whose blocks depend on each other, several lz4 frames (KIP-57), and blocks that
// use features of S2, the successor of snappy. It checks only the structure of the data. Decompress
// detects all other errors.
func CheckPortable(t Type, src []byte) error {
	switch {
	case t == LZ4:
		return checkSingleLZ4Frame(src)
	case t == Snappy && isFramed(src):
		return eachBlock(src[frameHeader:], rejectS2)
	case t == Snappy:
		return rejectS2(src)
	}
	return nil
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

// rejectS2 fails if a block uses S2's "repeat the previous offset" code, which snappy does not have. Each
// iteration skips one element of the block: a literal, or a copy of earlier output.
func rejectS2(src []byte) error {
	_, i := binary.Uvarint(src) // skip the decompressed length
	for i >= 0 && i+1 < len(src) {
		tag := src[i]
		switch tag & 3 {
		case 0:
			length := int(tag >> 2)
			if more := length - 59; more > 0 { // the length follows in this many extra bytes
				if i+more >= len(src) {
					return nil
				}
				length = 0
				for ; more > 0; more-- {
					length = length<<8 | int(src[i+more])
				}
				i += int(tag>>2) - 59
			}
			i += length + 2
		case 1:
			if tag>>5 == 0 && src[i+1] == 0 { // an offset of 0
				return errS2
			}
			i += 2
		case 2:
			i += 3
		case 3:
			i += 5
		}
	}
	return nil
}
