package franz

import (
	"bytes"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/internal/kafka/codec"
)

// Decompressor returns a decompressor for kgo.WithDecompressor that is safe in virtual time. [Reach] sets it.
//
// franz-go's default decompressor closes its zstd decoders in a finalizer. A finalizer runs outside the bubble that
// created the decoder, so a later garbage collection crashes the test binary with "close of synctest channel from
// outside bubble". Use each decompressor in one bubble only.
func Decompressor() kgo.Decompressor {
	return &decompressor{
		others:   kgo.DefaultDecompressor(),
		decoders: sync.Pool{New: func() any { return new(codec.Decoder) }},
	}
}

type decompressor struct {
	others   kgo.Decompressor // for every codec but zstd
	decoders sync.Pool
}

func (d *decompressor) Decompress(src []byte, with kgo.CompressionCodecType) ([]byte, error) {
	if with != kgo.CodecZstd {
		return d.others.Decompress(src, with)
	}
	decoder := d.decoders.Get().(*codec.Decoder)
	defer d.decoders.Put(decoder)
	out, err := decoder.Decompress(codec.ZSTD, src)
	return bytes.Clone(out), err // the decoder reuses its buffer
}
