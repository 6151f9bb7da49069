// Package brokertest starts a whole cluster for one test and closes it again.
//
//	func TestOrdersSurviveACrash(t *testing.T) {
//		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
//		shop := franz.Client(t, c) // or any client, with c.Addrs() and c.Dial
//		old := c.Leader("orders", 0)
//		old.Kill()
//		c.Must(brokersim.NewLeader("orders", 0, old.ID()))
//		...
//	}
//
// # What it does for the test
//
//   - Whatever fails ends the test, so the methods of [C] itself return no errors.
//   - Warnings of the nodes go to the test's own output, which shows with -v or on failure. So does
//     a warning for each fault that had no effect; [brokersim.RequireFaults] makes that a failure.
//   - When the test ends, every fault is healed, the invariants are checked
//     (whatever the test was about, no two logs may differ below their high
//     watermarks, and no transaction may hang or be committed in part), the cluster
//     is closed, no goroutine of it may be left, and no request handler may have panicked.
//   - The clients of a group may tell their history ([C.History]), which is checked with the
//     rest: no two live members own a partition, no commit is forgotten, no record is skipped.
//     So may producers and readers ([C.Records]): no record is lost, no transaction is read in part.
//   - A test that failed prints what is amiss in the cluster, and its last 40 events.
//     Under go test -artifacts the whole trace and the dump are kept as files.
//   - A test that hangs prints state, events and the likely cause, shortly before go test gives up.
//
// # Virtual time
//
// Inside [Virtual], time is virtual (testing/synctest): an hour passes as soon as
// every goroutine waits. Start notices that and opens no sockets there, because a
// goroutine that waits on a socket stops virtual time for ever. Clients must dial
// through Cluster.Dial. Subtests, t.Parallel and benchmarks are not possible inside.
//
// franz-go is special there in two ways. Its Close does not wait for its
// goroutines, so Virtual lets a minute pass at the end. Its group consumer holds
// locks while it waits, unless it is built with -tags synctests.
//
// Start reading at start.go. watcher.go and hang.go explain a test that hangs.
package brokertest
