// Package vfs is the disk of a node.
//
// Everything that a node keeps goes through an FS of about eight methods. There
// are three disks, and two wrappers that fit any disk:
//
//	Gated(WithFaults(disk, faults), gate)      what a node is given
//	  │        │       │
//	  │        │       ├─ Mem        in memory; can lose power
//	  │        │       ├─ Directory  a real directory; can simulate a power loss
//	  │        │       └─ OS         a real directory, without simulation
//	  │        └─ slow, failing or full on request
//	  └─ waits while the node is paused, fails once its incarnation has ended
//
// # Two crashes
//
// A node can go down in two ways, which lose different data. Mem and Directory exist to
// simulate that difference.
//
//	                       process crash      power loss
//	bytes written          kept               lost
//	bytes synced           kept               kept
//	names made, changed    kept               lost
//	names and SyncDir      kept               kept
//
// A process crash needs no method: a disk outlives the process that used it, and the gate
// stops operations that were still in flight. PowerLoss has the effects of the other column. Writes
// may be torn: of the bytes that were not synced, a prefix may have reached the
// disk, or the length without the content, or some sectors and not others. Mem chooses
// among these cases from its seed; a Mem whose seed is 0 loses exactly what was not
// synced. Names are safer, as on every file system with a journal: of the changes to one
// directory since its last SyncDir, the first few survive and the rest do not, and a
// rename is never half done. (A rename between two directories is two changes.)
//
// Directory simulates a power loss while the real machine keeps running: it truncates files to
// their synced length and undoes changes of names that were not synced. It always
// takes the worst case. A Sync of a Directory is a real fsync. An open file of
// a Directory holds a file descriptor only while it is used often: see package openfiles.
//
// So a file is durable once its bytes, its name and the names of the directories above
// it are synced, with Sync, SyncDir, and SyncDir of the parent. WriteFileSynced syncs
// the bytes and the name of a small file, and replaces the old content atomically.
//
// A disk's Session is an id like the kernel's boot id: it changes whenever written data may have been lost, as in a
// power loss. A starting node compares it with the id of its last run to find out whether its unsynced writes have
// survived. Comments call it the disk's boot id.
//
// # Windows and macOS
//
// A node closes a file before it renames, replaces or removes the file or its directory, because
// Windows requires that. A disk may also ignore case and reserve names: see NameRules. Mem.ImitateWindows
// enforces all of this, so that tests on any system notice a violation.
//
// # Shared memory
//
// A file of a Mem can reference a span of a slab instead of copying it, if the span may be kept (slab.Span.Permanent).
// WriteSpanAt does that, also through the wrappers; on other disks WriteSpanAt is WriteAt. Several
// disks can then share the same memory, and none of them writes to it: the file copies
// shared bytes before they are written over, zeroed or restored by a power loss.
//
// # What is missing
//
// There are no permissions, links or timestamps. Only WithFaults sleeps, and it holds no
// lock while it does, so all of this works in virtual time.
//
// Read vfs.go for the interfaces, mem.go and power.go for the disk in memory, content.go
// for how it stores the bytes of a file, directory.go and directory_power.go for the
// disk that outlasts the process, and faults.go for what can be wrong with a disk.
package vfs
