// Package share serves the members of share groups (KIP-932) on the leader of a partition, and the requests that
// describe, reset and delete a share group's offsets. Membership is not checked here: a member is fenced by its locks,
// not by its assignment.
//
//	ShareFetch ──► session ──► partition ──► sharepartition.Partition: locks, delivery counts
//	                              │
//	                              └── its goroutine ──► the share coordinator (package sharestate)
//
// A partition exists while a session uses it or it has something to store, and for one leader epoch at most. Its
// goroutine reads the state, stores every change, and ends expired locks. It has one write in flight at a time, which
// covers all acknowledgements so far. A second goroutine runs while there are dead letters to write.
//
// Reading the state fences earlier leaders (store.go). A lock is not stored. An acknowledgement changes the records at
// once, but its response waits until the share coordinator has committed the change, and only then does the start offset
// move. A write is repeated until it succeeds or the leader is fenced, so nothing is rolled back. Package sharecheck
// follows these steps in every test.
//
// Server.mu guards the sessions and the table of partitions, and is taken before a partition's mu. Neither is held
// while the log is read or a request is sent.
package share
