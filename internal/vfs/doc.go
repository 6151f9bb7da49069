// Package vfs is the disk of a node.
//
// Everything that a node keeps goes through an FS of about eight methods. There
// are three disks, and two wrappers that fit any disk:
//
//	Gated(WithFaults(disk, faults), gate)      what a node is given
//	  │        │       │
//	  │        │       ├─ Mem        in memory; can lose power
//	  │        │       ├─ Directory  one of the real machine; can lose power
//	  │        │       └─ OS         the same, as it is
//	  │        └─ slow, failing or full on request
//	  └─ waits while the node is paused, fails once its incarnation has ended
//
// # Two crashes
//
// A file system promises less than it seems to. A node can go down in two ways,
// and the difference between them is the whole point of Mem and Directory.
//
//	                       process crash      power loss
//	bytes written          kept               lost
//	bytes synced           kept               kept
//	names made, changed    kept               lost
//	names and SyncDir      kept               kept
//
// A process crash needs no method: a disk outlives the process that used it, and the gate
// stops what was still in flight. PowerLoss has the effects of the other column. The loss
// need not be neat: of the bytes that were not synced, a prefix may have reached the
// disk, or the length without the content, or some sectors and not others. Mem chooses
// among these cases from its seed; a Mem whose seed is 0 loses exactly what was not
// synced. Names are safer, as on every file system with a journal: of the changes to one
// directory since its last SyncDir, the first few survive and the rest do not, and a
// rename is never half done. (A rename between two directories is two changes.)
//
// Directory imitates a power loss on a machine that runs on: it cuts files back to
// their synced length and undoes changes of names that were not synced. It always
// takes the worst case. A Sync of a Directory is a real sync of the machine. An open file of
// a Directory takes one of the process's open files only while it is used often: see package openfiles.
//
// So a file is durable once its bytes, its name and the names of the directories above
// it are synced, with Sync, SyncDir, and SyncDir of the parent. WriteFileSynced syncs
// the bytes and the name of a small file, and replaces the old content atomically.
//
// A disk's Session identifies the period in which nothing written can have been
// lost. It tells a node that starts whether it has the disk that it left.
//
// # Windows and macOS
//
// A node closes a file before it renames, replaces or removes the file or its directory, because
// Windows requires that. A disk may also ignore case and reserve names: see NameRules. Mem.ImitateWindows
// enforces all of this, so that tests on any system notice a violation.
//
// # Shared memory
//
// A file of a Mem can share a span of a slab, if it lasts, instead of a copy of it. WriteSpanAt makes
// it do so, also through the wrappers; on other disks WriteSpanAt is WriteAt. Several
// disks can then share the same memory, and none of them writes to it: the file copies
// shared bytes before they are written over, zeroed or restored by a power loss.
//
// # What is missing
//
// There are no permissions, links or times. Only WithFaults sleeps, and nobody
// holds a lock while it does, so all of this works in virtual time.
//
// Read vfs.go for the interfaces, mem.go and power.go for the disk in memory, content.go
// for how it stores the bytes of a file, directory.go and directory_power.go for the
// disk that outlasts the process, and faults.go for what can be wrong with a disk.
package vfs
