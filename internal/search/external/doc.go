// Package external is the fault search for programs that run as processes of the operating system, in real time. It
// implements "brokersim explore", on the schedules, faults and shrinking of package explore.
//
// Every run has the same story. It starts a cluster and the program's instances, feeds records with unique tokens into
// a topic, waits, and looks for the tokens in the program's results.
//
//	             ┌──────── one for each instance ────────┐
//	feeder ─► cluster ◄─ explore.Process ◄─ relay ◄─ the program ─► stdout, a file, a topic, a check ─► tally
//	                      (points, faults)    └─► traffic: positions, commits, members, likely causes
//
// These parts are pure:
//
//   - options.go has the settings, tokens.go the records and the scanner for their tokens, and plan.go the schedules.
//   - ending.go decides when a run is over, tally.go whether it has failed, and causes.go what the likely cause is.
//   - traffic.go follows the program's requests, and addresses.go makes the responses name the relay.
//
// These parts drive one run:
//
//   - run.go sets it up, story.go feeds and waits, results.go reads the results, and verdict.go turns them into a finding.
//   - instance.go starts the program again and again, directory.go gives it its files, and relay.go serves its connections.
//   - groups.go gives the program's groups a position, stall.go says why a program makes no progress, and
//     known_stalls.go recognizes the bugs of clients that cause that.
//   - kinds.go adds signals to the faults, and timeouts.go shortens the waits that follow them.
//   - child.go runs one command with its descendants, and cleanup.go removes what remains if this process dies.
//
// search.go runs the plan, pool.go runs schedules side by side, and report.go has the result.
package external
