// Package codec compresses and decompresses the records of a batch in the four ways that
// Kafka has: gzip, snappy (plain, and in the frames of the Java client), lz4 and zstd.
//
// Compression uses the compressors of kgo, so the result is what a Go client sends. Decompression
// uses the libraries below kgo's decompressor, for two reasons. First, a few hundred bytes can
// decompress to gigabytes, and kgo offers no limit. Here every codec has one, which also applies to the
// size that a header claims. Second, kgo closes its zstd decoders in finalizers. In virtual time,
// finalizers run outside the synctest bubble that created the decoder, which crashes the process.
//
// A Decoder keeps its buffers between batches. It must be used either always inside one bubble or
// always outside.
package codec
