// Package partition keeps the log of one replica: the records of a partition, in the order and
// with the bytes that its leader gave them. The file formats are Kafka's.
//
// # What it is
//
// A Log appends batches as a leader (AppendAsLeader) or as a follower (AppendAsFollower), reads
// whole batches by offset, cuts off its end where it diverges from the leader's log (Truncate),
// begins anew (Reset), and moves its start, possibly into the middle of a batch (SetLogStart). It
// also knows where each leader epoch begins, what each idempotent producer sent last, and which
// transactions are open or aborted. These are functions of the bytes, so all replicas that hold the
// same bytes know the same.
//
// # What it is not
//
// It does not know who leads, what is committed, or that there are other replicas: the upper
// bound of a read is an argument. It starts no goroutine, reads no clock and emits no events;
// packages replication and broker do that.
//
// # Rules
//
//  1. A batch is shown once write(2) has returned for it and, if flush.messages asks for a sync,
//     once that sync has returned. From that moment the batch can be read, it counts in
//     LogEndOffset, and whoever appended it may acknowledge it.
//  2. Batches are not re-encoded, so all replicas hold the same bytes. The leader patches the
//     base offset and the leader epoch, which the checksum does not cover; LogAppendTime, a wrong
//     maxTimestamp and a delete horizon from a client cost a new checksum. A batch is encoded anew
//     only if the topic's compression.type differs from the batch's, or if a compaction leaves out
//     some of its records or sets its delete horizon.
//  3. Neither offsets nor leader epochs ever decrease along a log. Offsets are dense unless a
//     compaction has left records out.
//  4. After a crash a log is a prefix of what was appended: it has at least all that was synced,
//     and no damaged record. Hence the order of things: a segment is synced before the next one
//     begins, everything below a snapshot is durable before the snapshot is written, a cut is
//     durable before anything is appended in its place, and an epoch is in its checkpoint before
//     its first batch is written.
//  5. A disk that failed once is not written to again (ErrStorage). In particular, a failed sync
//     is never repeated, since the second one may report success for data that is lost.
//
// # The files
//
//	orders-0/
//	├── 00000000000000000000.log     batches, from offset 0 on
//	├── 00000000000000000000.index   finds a batch by offset
//	├── 00000000000000000000.timeindex  finds a batch by timestamp
//	├── 00000000000000000000.milestones  running checksums of the batch headers; not Kafka's
//	├── 00000000000000000000.txnindex  aborted transactions, if a marker in the segment ends one
//	├── 00000000000000004711.log     the active segment, which begins at offset 4711
//	├── 00000000000000004711.index
//	├── 00000000000000004711.timeindex
//	├── 00000000000000004711.milestones
//	├── 00000000000000004711.snapshot   producers, and what is below 4711; snapshot.go draws it
//	├── leader-epoch-checkpoint      "0\n2\n3 0\n5 4600\n": version, count, epoch and start
//	├── partition.metadata           "version: 0\ntopic_id: ...\n", and a checksum of the id
//	├── *.deleted                    a segment being removed, gone after the next start at the latest
//	├── *.cleaned                    a compacted segment being written, gone likewise
//	├── *.swap                       a compacted segment replacing others: Open finishes the swap
//	└── offset-gaps                  there if compaction has left out offsets; not Kafka's
//
// Kafka's own tools and code read all of these files (make dump-check), and this package reads
// logs that Kafka wrote (testdata/kafka-4.1), provided that an offset-gaps file is put beside
// those that Kafka has compacted. If Kafka has cut or compacted a log of ours, the log's
// .milestones files must be removed.
//
// A .log file is a sequence of batches, which record/doc.go draws; segment/doc.go draws the
// indexes.
//
// # Recovery
//
// A snapshot describes the log below an offset, at a time when all of that was durable: the size
// of each segment, the checksums of its headers and indexes, the leader epochs, and the
// producers. One is written at each roll, and by Checkpoint when a broker stops in good order.
// The offset of the newest one is the recovery point.
//
// Below the recovery point, Open compares each segment with the snapshot: its size, its indexes,
// its first batch, and the batches from its last index entry on, whose epochs and offsets vouch
// for all batches before them. An .index or .timeindex that has changed, and a .milestones file that
// is lost or damaged, is rebuilt from its segment. If anything else differs, Open believes no snapshot
// and reads everything. It also does so where no snapshot describes the segments, because Kafka or an
// earlier version wrote the log. What lies above the recovery point is always read. If nothing does,
// and nothing is amiss, Open neither writes nor syncs: a thousand logs that were stopped in good order
// open in a moment. An index without entries is not even opened.
//
// Truncate and Reset durably remove the snapshots above the cut before they cut. A compaction
// removes all snapshots before it replaces a segment, and writes the newest anew when it is done.
// So only damage makes a segment differ from what a snapshot says of it. A snapshot may lie within a
// segment, and then describes only the part below its offset.
//
// The leader epochs are taken from the snapshot and from the batches above it. Their checkpoint is
// compared with them, and replaced if it differs. Only the checkpoint knows the epochs of a log
// without records, and those whose batches Kafka has compacted away. An epoch that a leader has begun
// without a record is only in memory. A producer is remembered after retention has removed its
// records, until it expires.
//
// # Damage
//
// Open checks the checksum of every batch that it reads, and cuts the log off at the first one
// that is not good. If nothing valid follows, that was a torn tail: an append that a crash left
// unfinished. If something valid does follow, or a segment is missing, or the log ends below its
// recovery point, the log is damaged, and Recovery.Corrupt says where. Records that this replica
// once acknowledged may then be gone, so its broker must not pass for one that still has them
// all. Recovery.Garbled and Recovery.Missing report damage that only the broker can judge.
// Distrust makes the next Open read everything.
//
// A read checks the headers, the positions, the order of the offsets and every checksum. It
// trusts nothing that comes from a disk, so a corrupt record is never served.
//
// The checksum of a batch does not cover its base offset and its leader epoch. For these there are
// milestones; segment/doc.go says how they protect the headers.
//
// What has no milestones is not protected like this:
//
//   - a segment that Kafka or an earlier version wrote: whatever had changed in it when it was
//     first opened here is taken as it was found (unless its neighbours or the epochs give it
//     away);
//   - a segment whose .milestones file is lost together with all snapshots, likewise. A power
//     loss can take what was never synced of that file. In a log with gaps this is only the
//     active segment's file, until the segment is synced for the first time;
//   - a checkpoint of the epochs that has changed after a power loss: the newest epoch's records
//     are cut off as well, if their milestones were not durable yet;
//   - in a log without records and without a snapshot, what leader-epoch-checkpoint says of the
//     last epoch.
//
// # Compaction
//
// A Cleaner rewrites the sealed, stable segments without the records that a later one with the
// same key makes obsolete (compaction/filter.go has the rules). It merges neighbours that fit into one
// segment, and leaves alone a segment in which nothing changes. Offsets stay. So do the first
// batch of each epoch and the last one of each producer and of each segment, if only as a header.
// Hence epochs and producers remain functions of the bytes, a follower that copies the log gets
// to its end, and a crash in the middle of a replacement does not forget which old segments the new
// one replaces (segment/replace.go). Kafka keeps less: for epochs it believes its checkpoint. Replicas
// compact on their own, so their bytes may differ; the last record of each key does not.
//
// # Who owns what, and who holds which lock
//
// A Log consists of parts, each with its state and, where there is one, its file:
//
//	part       what it knows                          changed by who holds
//	directory  where the files lie, whether the       nothing: atomics
//	           disk has failed
//	view       what readers see: start, end,          the writer's lock; appends move the end up
//	           segments, cuts                         under logEnd.mu
//	logEnd     what is staged, written, synced and    logEnd.mu; what is written only with the
//	           shown; has the locks and the tail      writer's lock, too
//	epochs     the leader epochs, their checkpoint    the writer's lock
//	snapshots  which there are                        the writer's lock
//	gaps       whether offsets may be missing         the writer's lock
//	producers  sequences, transactions, tickets       logEnd.mu
//
// The writer's lock (writer.go) is held by whoever writes to the files, for as long as the disk takes.
// A leader's append is staged first: the batch gets its offset and is put into the tail (stage.go,
// tail.go), under logEnd.mu, which is never held while waiting. Then the appender that finds the
// writer's lock free writes everything that is staged, with one write, and the others wait for it.
// Every other operation that changes the log takes this lock with lockWriter, which closes it: nothing
// is staged meanwhile, and what was staged before is written first.
//
// The sync lock (logEnd.lockSync) is held during a sync, so that more can be written meanwhile, and by
// operations that no sync may run beside: a cut, and Close. The holder of the writer's lock may wait
// for the sync lock, never the other way round.
//
// Staged batches are ahead of written ones, and these are ahead of shown ones while a sync is
// owed; see logEnd. All operations but appends flush first, so they find nothing written that is not
// shown. A roll syncs, and so pays what is owed.
//
// Readers take no lock but that of the tail and, for the last stable offset of a log that has seen a
// transaction, logEnd.mu. They load what is published in the view, read, and then
// check whether view.cuts has changed: if so, something was cut off meanwhile and they read again. So
// a slow disk holds up nobody who only reads, and nothing here keeps virtual time from moving. A
// compaction reads and writes segments without the writer's lock. It takes the lock to begin, to
// replace a segment, and to write the snapshot anew, and gives up if cuts has changed since it began.
//
// # The tail
//
// The batches that a leader appended last stay in memory, in blocks borrowed from pools, and are
// read from there: by followers, by consumers that keep up, and by the write itself. They were
// checked when they were appended, and are not checked again. Older batches come from the files,
// which are never trusted. A follower's log has no tail, since nobody reads it. Rest gives back
// what the tail already held at the call before, and the tails of a broker share a limited amount
// of memory (Tails).
//
// # Transactions
//
// A producer's first transactional batch opens a transaction, and its next marker ends it. A leader
// takes the first batch only with a Ticket, and no marker that comes too late (producers_check.go).
//
//	offset   0     1     2     3        4         5
//	batch    plain A     B     B aborts A commits plain
//	stable   0     1     1     1        1         5      if the high watermark is at that offset
//
// The last stable offset is not stored: it follows from the high watermark that the caller names
// (stable.go). So batches that are staged or not yet replicated make no difference to it. A reader
// below it also needs the transactions that were aborted (WithAborted). Each is listed in the segment
// of its marker, before the marker is shown.
//
// A transaction costs no write but those of its batches, and no sync. The list is read from memory.
// Its .txnindex file is written with the other indexes, and believed only as far as a snapshot has its
// checksum: above the recovery point Open learns from the markers, and if the file has changed below,
// from the whole log. A cut that takes a marker opens its transaction again. Retention does not wait
// for transactions; one whose beginning it has removed holds the last stable offset at the log start.
//
// # Reading order
//
// Package record, then segment; here log.go, append.go, stage.go, log_end.go, writer.go, tail.go,
// view.go with read.go and times.go, truncate.go, retain.go, checkpoint.go with snapshot.go and
// snapshots.go; recover.go, which names the other recover_*.go in the order in which they are
// needed; compact.go with package compaction; transactions.go; then epochs.go, producers.go,
// producers_check.go, tickets.go and stable.go, which are pure. Package batchtest builds batches for
// tests.
package partition
