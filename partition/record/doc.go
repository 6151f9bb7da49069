// Package record, which tests need not import, implements record batches in Kafka's message format 2, and validates the
// batches that are appended to a log. It reads and writes no files, and does not depend on the log.
//
// A batch is the unit of a log, on disk and on the wire. All numbers are big-endian:
//
//	 0        8    12   16 17   21 23   27       35       43       51 53   57   61
//	┌────────┬────┬────┬─┬────┬──┬────┬────────┬────────┬────────┬──┬────┬────┬───────┐
//	│ base   │size│lead│2│CRC │at│last│ base   │ max    │producer│pe│base│    │records│
//	│ offset │-12 │epo.│ │-32C│tr│off.│ timest.│ timest.│ id     │  │seq.│cnt │ ...   │
//	└────────┴────┴────┴─┴────┴──┴────┴────────┴────────┴────────┴──┴────┴────┴───────┘
//	 patched       patched    └──────────── what the checksum covers ────────────────┘
//
// The last offset is relative to the base offset, and pe is the producer's epoch. The attributes
// are: bits 0 to 2 the codec, 3 LogAppendTime, 4 transactional, 5 control, 6 that the base
// timestamp is a delete horizon. The records are compressed together. Each is
//
//	length │ attributes │ timestamp │ offset │ key │ value │ headers
//	varint │ int8 = 0   │ varint    │ varint │ varint length (-1 null) and bytes, ...
//
// with its timestamp and offset relative to the batch's base timestamp and base offset.
//
// A Batch is those bytes. A Validator checks what a client sends, and CheckFetched checks what a follower
// fetches. KeyValues and BatchOf are for code that stores a key-value table in a log. Iterate and the functions
// in compacted.go are for compaction. transactions.go builds and parses markers: the control batches, of one
// record each, that end a transaction.
package record
