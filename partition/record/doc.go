// Package record knows what a batch of records looks like in Kafka's message format 2, and which
// batches may enter a log. It reads and writes no files, and knows nothing of logs.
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
// A Batch is those bytes. A Validator checks what a client sends, CheckFetched what a follower
// fetches. KeyValues and BatchOf are for those who keep a table in a log, Iterate and what is in
// compacted.go for a compaction. transactions.go makes and reads markers: the control batches, of one
// record each, that end a transaction.
package record
