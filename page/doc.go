// Package page records what happens to a cluster, and produces the viewer: an HTML page that steps through it.
//
//	recorder := page.New("what my program does when a broker dies")
//	c, err := brokersim.New(ctx, recorder.Option(), ...)
//	...
//	c.Close()
//	recorder.Save("page.html")
//
// A test that fails under go test -artifacts saves such a page automatically, and package live serves the
// viewer for a running cluster.
//
// # How it works
//
// The recording of one cluster (a run) is an initial state and a list of lines. A line has an event's narration,
// the rule that explains it, the number of the line that caused it, and a patch of the state:
//
//	{"n": 44, "say": "orders-0: broker 2 leads, epoch 1 (...)", "why": "The new leader is in sync, so ...", "cause": 43,
//	 "set": {"parts": {"orders-0": {"leader": 2, "epoch": 1}}}}
//
// Events report decisions, such as elections, and fold turns them into patches. Log end offsets and committed
// offsets change without events, so the Recorder samples them from snapshots. It takes no decisions from a
// sample, so that the viewer never shows an effect before its cause. The viewer's scripts only apply patches
// and draw; they contain no Kafka logic.
//
// A producer may commit thousands of transactions a second, so consecutive successful transactions after the
// first few share one line (transactions.go).
//
// Start reading at recorder.go, then fold.go, state.go and ask.go. file.go assembles the HTML page, and
// assets/run.js documents the data that the browser receives.
package page
