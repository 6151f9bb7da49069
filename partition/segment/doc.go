// Package segment keeps a stretch of a log: a file of batches and the indexes into it, named after
// the offset at which the stretch begins. It knows where its batches lie, how old they are, and
// whether their headers are what was written. It knows nothing of the log that it is part of:
// epochs, producers and what is committed are the concern of package partition, and so is who may
// write when.
//
// # The files
//
// The .log file is a sequence of batches, which package record draws. The other files find a place
// in it, say what was aborted, or vouch for what is there.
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
// # Milestones
//
// The checksum of a batch does not cover its base offset and its leader epoch, and a scan that
// reads headers alone, in search of an offset, a time or a producer, checks no batch's checksum.
// For this there are milestones: such a scan (scan.go) begins at one, goes on to the next, and
// compares the sum of the headers there before anything that it found is used. An open log has
// its milestones in memory. If a sum differs, nothing between the two milestones is served,
// unless the checksums show that a single batch is damaged, and the offsets are dense.
//
// Open has only the files to go by. Each entry of a .milestones file has a checksum of its own.
// So if an entry contradicts the headers, the headers have changed, with or without a snapshot.
//
// Above the newest milestone, each batch must follow from the one before it: it begins where that
// one ends, in the same epoch or in the one that leader-epoch-checkpoint says. A batch may fail to
// follow because offsets are left out before it, or because the checkpoint is damaged. Such a batch
// needs a milestone above it. That milestone is written before the batch is written and, in a log
// with gaps, synced before the batch is synced. If there is none (milestone_check.go), the batch
// was never synced or is not what was written, and is cut off.
//
// # Reading order
//
// segment.go, files.go, milestones.go with milestones_file.go, scan.go, times.go, age.go, aborted.go, cut.go;
// seal.go and recover.go with milestone_check.go and stream.go; list.go, replace.go and remove.go.
package segment
