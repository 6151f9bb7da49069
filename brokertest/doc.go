// Package brokertest starts a whole cluster for one test, checks it, and searches for the faults that break a program.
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
// # The names that a test needs
//
// With faults of your choice:
//
//   - [Start] returns a cluster, a [C], which has all methods of [brokersim.Cluster].
//   - [C.Must] waits for a condition of the cluster, and [C.Eventually] for one of your program.
//   - [C.CaughtUp] is the condition that a group has committed every record.
//   - [Virtual] runs the test in virtual time, where long timeouts pass in milliseconds.
//
// With faults that a search chooses:
//
//   - [Explore] runs a test under random faults until it fails, and reduces the failure to the faults that matter.
//   - [Run.Exec] runs the unchanged main function of a service in such a test, and [Run.Go] a program that is written for it.
//   - [Run.Calm] ends the faults before the test checks its results.
//   - [Replay] runs the test under the schedule that Explore has printed.
//
// # What it does for the test
//
//   - The methods that [C] declares fail the test instead of returning an error. Those that it inherits from the
//     cluster, such as Wait and AddBroker, return their errors.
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
// # Further reading
//
// docs/testing.md and docs/fault-search.md are the guides. To read the code, begin with start.go, or with explore.go for
// the search.
package brokertest
