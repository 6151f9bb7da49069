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
//   - The methods of [C] itself return no errors: they fail the test instead.
//   - Warnings of the nodes go to the test's own output, which shows with -v or on failure. So does a warning for
//     each fault that had no effect; [brokersim.RequireFaults] makes that a failure.
//   - When the test ends, every fault is healed, the invariants are checked, and the cluster is closed. No two logs
//     may differ below their high watermarks, no transaction may hang or be partly committed, no goroutine of the
//     cluster may be left, and no request handler may have panicked.
//   - The clients of a group may report to a history ([C.History]), which is also checked: no two live members own
//     a partition, no commit is lost, and no record is skipped. Producers and readers may report to [C.Records],
//     which checks that no record is lost and no transaction is partly read.
//   - A failed test prints the unhealthy parts of the cluster and its last 40 events. With go test -artifacts, the
//     full trace and dump are saved as files.
//   - A hanging test prints the state, the events and the likely cause shortly before go test times out.
//
// # Virtual time
//
// Inside [Virtual], time is virtual (testing/synctest): an hour passes as soon as
// every goroutine waits. Start notices that and opens no sockets there, because a
// goroutine that waits on a socket stops virtual time for ever. Clients must dial
// through Cluster.Dial. Subtests, t.Parallel and benchmarks are not possible inside.
//
// franz-go needs care in virtual time for two reasons. Its Close does not wait for its goroutines, so Virtual lets
// a minute pass at the end. Its group consumer holds locks while it waits, unless it is built with -tags synctests.
// Under "brokersim test" the tag is not needed, and a seed repeats a failed test exactly.
//
// # Fault search
//
// [Explore] runs a test under random faults until it fails, and reduces the failure to the faults that matter. [Replay] runs
// it under the schedule that Explore has printed. [Run.Exec] runs the unchanged main function of a service in such a test.
//
// Start reading at start.go, or at explore.go for the search. watcher.go, watchdog.go and hang.go explain a test that hangs.
package brokertest
