package codec_test

import (
	"bytes"
	"encoding/binary"
	"testing"

	"github.com/klauspost/compress/s2"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/kafka/codec"
	"github.com/brokersim/brokersim/partition/batchtest"
)

// framed puts blocks into the Java client's snappy format.
func framed(blocks ...[]byte) []byte {
	b := []byte{0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0, 0, 0, 0, 1, 0, 0, 0, 1}
	for _, block := range blocks {
		b = append(binary.BigEndian.AppendUint32(b, uint32(len(block))), block...)
	}
	return b
}

// A Decoder reads all of these, and Kafka only some.
func TestPortable(t *testing.T) {
	src := bytes.Repeat([]byte("one pizza, two pizzas, three pizzas; "), 3000)
	pack := func(c codec.Type) []byte {
		p, err := codec.Compress(c, src)
		require.NoError(t, err)
		return p
	}
	twice := func(b []byte) []byte { return append(bytes.Clone(b), b...) }
	skippable := append([]byte{0x50, 0x2a, 0x4d, 0x18, 1, 0, 0, 0, 'x'}, pack(codec.LZ4)...)

	for _, x := range []struct {
		name     string
		codec    codec.Type
		packed   []byte
		portable bool
	}{
		{"gzip", codec.Gzip, pack(codec.Gzip), true},
		{"gzip in two members", codec.Gzip, twice(pack(codec.Gzip)), true},
		{"zstd", codec.ZSTD, pack(codec.ZSTD), true},
		{"zstd in two frames", codec.ZSTD, twice(pack(codec.ZSTD)), true},
		{"lz4", codec.LZ4, pack(codec.LZ4), true},
		{"lz4 with linked blocks", codec.LZ4, batchtest.LinkedLZ4(src), false},
		{"lz4 in two frames", codec.LZ4, twice(pack(codec.LZ4)), false},
		{"lz4 after a skippable frame", codec.LZ4, skippable, false},
		{"snappy", codec.Snappy, pack(codec.Snappy), true},
		{"snappy in frames", codec.Snappy, framed(pack(codec.Snappy), pack(codec.Snappy)), true},
		{"incompressible snappy", codec.Snappy, s2.EncodeSnappy(nil, content(70_000)), true},
		{"S2", codec.Snappy, batchtest.S2(src), false},
		{"S2 in frames", codec.Snappy, framed(pack(codec.Snappy), batchtest.S2(src)), false},
	} {
		_, err := new(codec.Decoder).Decompress(x.codec, x.packed)
		require.NoError(t, err, x.name)
		_, err = new(codec.Decoder).DecompressPortable(x.codec, x.packed)
		require.Equal(t, x.portable, err == nil, x.name)
	}
}

// Damaged or incomplete lz4 frames, which Kafka rejects, are rejected here too.
func TestDamagedLZ4(t *testing.T) {
	whole, err := codec.Compress(codec.LZ4, content(300))
	require.NoError(t, err)
	checksum := bytes.Clone(whole)
	checksum[6] ^= 1
	legacy := append([]byte{0x02, 0x21, 0x4c, 0x18}, whole[7:]...)
	for name, packed := range map[string][]byte{
		"a wrong header checksum": checksum, "no end": whole[:len(whole)-8], "half a header": whole[:5], "nothing": nil, "trailing bytes": append(whole, 'x'), "legacy": legacy,
	} {
		_, err := new(codec.Decoder).DecompressPortable(codec.LZ4, packed)
		require.Error(t, err, name)
	}
}
