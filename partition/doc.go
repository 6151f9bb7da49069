// Package partition, which tests need not import, stores the log of one replica: the records of a partition, in the
// order and with the bytes that the leader gave them. The file formats are Kafka's.
//
// # What it is
//
// A Log appends batches as a leader (AppendAsLeader) or as a follower (AppendAsFollower), reads
// whole batches by offset, truncates its end where it diverges from the leader's log (Truncate),
// restarts empty (Reset), and advances its start, possibly into the middle of a batch (SetLogStart).
// It also tracks where each leader epoch begins, what each idempotent producer sent last, and which
// transactions are open or aborted. This state is derived from the stored batches, so all replicas
// that hold the same bytes have the same state.
//
// # What it is not
//
// A Log does not know which replica leads, what is committed, or that there are other replicas: the
// caller passes the upper bound of a read. It starts no goroutine, reads no clock and emits no events;
// packages replication and broker do that.
//
// # Rules
//
//  1. A batch becomes visible once write(2) has returned for it and, if flush.messages requires a
//     sync, once that sync has returned. From that moment the batch can be read, it counts in
//     LogEndOffset, and the caller that appended it may acknowledge it.
//  2. Batches are not re-encoded, so all replicas hold the same bytes. The leader patches the
//     base offset and the leader epoch, which the CRC does not cover. It recomputes the CRC for
//     LogAppendTime, a wrong maxTimestamp or a delete horizon set by a client. A batch is re-encoded
//     only if the topic's compression.type differs from the batch's, or if a compaction removes
//     some of its records or sets its delete horizon.
//  3. Neither offsets nor leader epochs ever decrease along a log. Offsets are consecutive unless a
//     compaction has removed records.
//  4. After a crash a log is a prefix of what was appended: it has at least all that was synced,
//     and no damaged record. This determines the order of writes: a segment is synced before the next
//     one begins, everything below a snapshot is durable before the snapshot is written, a truncation
//     is durable before anything is appended after it, an epoch is in the epoch checkpoint before
//     its first batch is written, and the directory and its topic id are durable before the log's first batch.
//  5. A disk that failed once is not written to again (ErrStorage). In particular, a failed sync
//     is never repeated, since the second one may report success for data that is lost.
//
// # The files
//
//	orders-0/
//	├── 00000000000000000000.log     batches, from offset 0 on
//	├── 00000000000000000000.index   finds a batch by offset
//	├── 00000000000000000000.timeindex  finds a batch by timestamp
//	├── 00000000000000000000.milestones  running checksums of the batch headers; not in Kafka
//	├── 00000000000000000000.txnindex  aborted transactions, if a marker in the segment ends one
//	├── 00000000000000004711.log     the active segment, which begins at offset 4711
//	├── 00000000000000004711.index
//	├── 00000000000000004711.timeindex
//	├── 00000000000000004711.milestones
//	├── 00000000000000004711.snapshot   producers and log state below 4711; format in snapshot.go
//	├── leader-epoch-checkpoint      "0\n2\n3 0\n5 4600\n": version, count, epoch and start
//	├── partition.metadata           "version: 0\ntopic_id: ...\n", and a checksum of the id
//	├── *.deleted                    a segment being removed, gone after the next start at the latest
//	├── *.cleaned                    a compacted segment being written, also gone after the next start
//	├── *.swap                       a compacted segment replacing others: Open finishes the swap
//	└── offset-gaps                  exists if compaction has removed offsets; not in Kafka
//
// Kafka's own tools and code read all of these files (make dump-check), and this package reads
// logs that Kafka wrote (testdata/kafka-4.1), provided that an offset-gaps file is added to
// those that Kafka has compacted. If Kafka has truncated or compacted a log that this package wrote,
// the log's .milestones files must be removed.
//
// A .log file is a sequence of batches. record/doc.go shows the layout of a batch, and segment/doc.go
// that of the indexes.
//
// # Recovery
//
// A snapshot describes the log below an offset, at a time when all of that part was durable: the size
// of each segment, the checksums of its headers and indexes, the leader epochs, and the
// producers. One is written at each roll, and by Checkpoint when a broker shuts down cleanly.
// Kafka's snapshots have only the producers; one that also has the rest is called an extended snapshot.
// The offset of the newest extended snapshot is the recovery point.
//
// Below the recovery point, Open compares each segment with the snapshot: its size, its indexes,
// its first batch, and the batches from its last index entry on, whose epochs and offsets also confirm
// all batches before them. An .index or .timeindex that has changed, and a .milestones file that
// is lost or damaged, is rebuilt from its segment. If anything else differs, Open ignores all snapshots
// and reads everything. It also does so where no snapshot describes the segments, because Kafka or an
// earlier version wrote the log. Batches above the recovery point are always read. If there are none,
// and nothing is wrong, Open neither writes nor syncs, so a thousand logs that were shut down cleanly
// open quickly. An index without entries is not even opened.
//
// Truncate and Reset durably remove the snapshots above the new end before they truncate. A compaction
// removes all snapshots before it replaces a segment, and rewrites the newest one when it is done.
// So only damage makes a segment differ from its description in a snapshot. A snapshot may lie within a
// segment, and then describes only the part below its offset.
//
// The leader epochs are taken from the snapshot and from the batches above it. The epoch checkpoint is
// compared with them, and replaced if it differs. Only the checkpoint has the epochs of a log
// without records, and those whose batches Kafka has compacted away. An epoch in which the leader has
// not appended yet is only in memory. A producer's state is kept after retention has removed its
// records, until it expires.
//
// # Damage
//
// Open checks the CRC of every batch that it reads, and truncates the log at the first invalid one.
// If nothing valid follows, that was a torn tail: an append that a crash left
// unfinished. If something valid does follow, or a segment is missing, or the log ends below its
// recovery point, the log is damaged, and Recovery.Corrupt says where. Records that this replica
// once acknowledged may then be gone, so its broker must not be treated as if it still had them
// all. Recovery.Garbled and Recovery.Missing report damage that only the broker can assess.
// Distrust makes the next Open read everything.
//
// A read checks the headers, the positions, the order of the offsets and every CRC. It
// trusts nothing that comes from a disk, so a corrupt record is never served.
//
// The CRC of a batch does not cover its base offset and its leader epoch. Header checksums (type
// segment.HeaderChecksum, in the .milestones files) protect these two fields; segment/doc.go explains how.
//
// This protection is missing where there are no header checksums:
//
//   - a segment that Kafka or an earlier version wrote: any change made before this package first
//     opened it is accepted, unless it contradicts the neighbouring segments or the epochs;
//   - a segment whose .milestones file is lost together with all snapshots, in the same way. A power
//     loss can destroy the unsynced part of that file. In a log with gaps this affects only the
//     active segment's file, until the segment is synced for the first time;
//   - an epoch checkpoint that has changed after a power loss: the newest epoch's records
//     are truncated as well, if their header checksums were not durable yet;
//   - in a log without records and without a snapshot, the last epoch in leader-epoch-checkpoint.
//
// # Compaction
//
// A Cleaner rewrites the sealed, stable segments without the records that a later one with the
// same key makes obsolete (compaction/filter.go has the rules). It merges neighbours that fit into one
// segment, and skips a segment in which nothing changes. Offsets are preserved. So are the first
// batch of each epoch and the last one of each producer and of each segment, at least as a header.
// As a result, epochs and producers can still be derived from the batches, a follower that copies the log
// reaches its end, and after a crash during a replacement the files show which old segments the new
// one replaces (segment/replace.go). Kafka keeps less, and relies on its checkpoint for epochs. Replicas
// compact independently, so their bytes may differ; the last record of each key does not.
//
// # Parts and locks
//
// A Log consists of parts, each with its state and, where there is one, its file:
//
//	part       state                                  lock needed to change it
//	directory  where the files are, whether the       none: atomics
//	           disk has failed
//	view       what readers see: start, end,          the writer's lock; appends advance the end
//	           segments, generation                   under logEnd.mu
//	logEnd     what is staged, written, synced and    logEnd.mu; for what is written, also the
//	           visible; has the locks and the tail    writer's lock
//	epochs     the leader epochs, their checkpoint    the writer's lock
//	snapshots  which snapshot files exist             the writer's lock
//	gaps       whether offsets may be missing         the writer's lock
//	producers  sequences, transactions,               logEnd.mu
//	           verification guards
//
// The writer's lock (writer.go) is held by the goroutine that writes to the files, for as long as the disk
// takes. A leader's append is staged first: the batch gets its offset and is put into the tail (stage.go,
// tail.go), under logEnd.mu, which is never held while waiting. Then the appender that finds the
// writer's lock free writes everything that is staged, with one write, and the others wait for it.
// Every other operation that changes the log takes this lock exclusively, with lockWriter: nothing
// is staged meanwhile, and what was staged before is written first.
//
// The sync lock (logEnd.lockSync) is held during a sync, so that more can be written meanwhile, and by
// operations that must not overlap with a sync: truncation and Close. The holder of the writer's lock may
// wait for the sync lock, never the other way round.
//
// Staged batches are ahead of written ones, and written ones are ahead of visible ones while a sync is
// pending; see logEnd. All operations except appends flush first, so for them everything written is
// visible. A roll syncs, which also completes any pending sync.
//
// Readers take no lock except that of the tail and, for the last stable offset of a log that has seen a
// transaction, logEnd.mu. They load what is published in the view, read, and then
// check whether view.generation has changed. If so, something was removed meanwhile and they read again.
// So a slow write blocks no reader, and nothing here stops virtual time from advancing. A
// compaction reads and writes segments without the writer's lock. It takes the lock to begin, to
// replace a segment, and to rewrite the snapshot, and aborts if the generation has changed since it began.
//
// # The tail
//
// The tail is a cache of the batches that a leader appended last, in blocks borrowed from pools. It
// serves followers, consumers that keep up, and the write to the file itself. These batches were
// validated when they were appended, and are not checked again. Older batches come from the files,
// which are never trusted. A follower's log has no tail, since it has no readers. Rest releases
// what the tail already held at the previous call, and the tails of a broker share a limited amount
// of memory (TailBudget).
//
// # Transactions
//
// A producer's first transactional batch opens a transaction, and its next marker ends it. A leader
// accepts the first batch only with a verification guard (VerificationGuard), and rejects a marker that comes too
// late (producers_check.go).
//
//	offset   0     1     2     3        4         5
//	batch    plain A     B     B aborts A commits plain
//	stable   0     1     1     1        1         5      if the high watermark is at that offset
//
// The last stable offset is not stored: it is computed from the high watermark that the caller passes
// (stable.go). So batches that are staged or not yet replicated do not affect it. A reader
// below it also needs the transactions that were aborted (WithAborted). Each is listed in the segment
// of its marker, before the marker becomes visible.
//
// A transaction causes no writes other than those of its batches, and no sync. The list is read from memory.
// Its .txnindex file is written with the other indexes, and trusted only as far as a snapshot has its
// checksum. Above the recovery point Open rebuilds the list from the markers, and if the file has changed
// below that point, from the whole log. A truncation that removes a marker reopens its transaction.
// Retention does not wait for transactions; an open one whose beginning retention has removed holds the
// last stable offset at the log start.
//
// # Reading order
//
// Package record, then segment; here log.go, append.go, stage.go, log_end.go, writer.go, tail.go,
// view.go with read.go and times.go, truncate.go, retain.go, checkpoint.go with snapshot.go and
// snapshots.go; recover.go, which names the other recover_*.go in the order in which they are
// needed; compact.go with package compaction; transactions.go; then epochs.go, producers.go,
// producers_check.go, verification_guards.go and stable.go, which do no I/O. Package batchtest builds
// batches for tests.
package partition
