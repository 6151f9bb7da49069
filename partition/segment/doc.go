// Package segment, which tests need not import, implements a log segment: a file of batches and the indexes into it,
// named after the offset at which the segment begins. It tracks where its batches are, how old they are, and whether
// their headers are intact. It does not depend on the log that it is part of: package partition handles epochs,
// producers, what is committed, and the locking of writes.
//
// # The files
//
// The .log file is a sequence of batches, whose layout package record shows. The other files locate
// batches in it, list aborted transactions, or hold checksums of the batch headers.
//
// An .index file consists of entries of eight bytes, one for the first batch after every
// index.interval.bytes:
//
//	 0             4              8
//	┌─────────────┬──────────────┐  last offset of a batch, relative to the segment's
//	│ offset      │ position     │  base offset; where that batch begins in the .log
//	└─────────────┴──────────────┘
//
// A .timeindex file consists of entries of twelve bytes: one with each .index entry, if a newer
// timestamp has come since the entry before, and one when the segment is rolled or the log is
// closed:
//
//	 0                         8              12
//	┌─────────────────────────┬──────────────┐  the newest timestamp so far; last offset of
//	│ timestamp in ms         │ offset       │  the first batch that has it, relative to the
//	└─────────────────────────┴──────────────┘  segment's base offset
//
// A .txnindex file consists of entries of 34 bytes, one for each marker in the segment that aborts a
// transaction with batches. A segment that never had such a marker has no such file:
//
//	 0   2           10          18          26          34
//	┌───┬───────────┬───────────┬───────────┬───────────┐  offsets are absolute; decided: no
//	│ 0 │ producer  │ first     │ marker's  │ decided   │  transaction that begins below it
//	│   │ id        │ offset    │ offset    │           │  has a later marker, so a search
//	└───┴───────────┴───────────┴───────────┴───────────┘  may end here
//
// These three files are written when the log is synced, rolled or closed, and made durable before a
// snapshot is written.
//
// A .milestones file consists of entries of twelve bytes: one for the beginning of the segment,
// one for about every index.interval.bytes, and one for the end:
//
//	 0             4             8             12
//	┌─────────────┬─────────────┬─────────────┐  sum: CRC-32C of the segment's base offset
//	│ position    │ sum         │ CRC-32C     │  and of all headers before the position;
//	└─────────────┴─────────────┴─────────────┘  last, the CRC-32C of the first eight bytes
//
// # Header checksums
//
// The CRC of a batch does not cover its base offset and its leader epoch, and a scan that
// reads only headers, in search of an offset, a time or a producer, checks no CRC at all.
// Header checksums (type HeaderChecksum) close this gap. Such a scan (scan.go) begins at one header checksum,
// continues to the next, and compares it before any result is used. An open log has its header
// checksums in memory. If one differs, nothing between the two positions is served,
// unless the CRCs show that a single batch is damaged, and the offsets are consecutive.
//
// Open can rely only on the files. Each entry of a .milestones file has its own CRC. So if a valid
// entry contradicts the headers, the headers have changed, whether or not there is a snapshot.
//
// Above the newest header checksum, each batch must follow from the one before it: it begins where that
// one ends, in the same epoch or in the one that leader-epoch-checkpoint gives. A batch may fail to
// follow because offsets are missing before it, or because the checkpoint is damaged. Such a batch
// needs a header checksum above it. That checksum is written before the batch is written and, in a log
// with gaps, synced before the batch is synced. If there is none (header_checksums_check.go), the batch
// was never synced or has been altered, and recovery truncates it.
//
// # Reading order
//
// segment.go, files.go, header_checksums.go with header_checksums_file.go, scan.go, times.go, age.go,
// aborted.go, truncate.go; checkpoint.go and recover.go with header_checksums_check.go and stream.go; list.go,
// replace.go and remove.go.
package segment
