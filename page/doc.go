// Package page records what happens to a cluster, as a page to step through in a browser:
//
//	recorder := page.New("what my program does when a broker dies")
//	c, err := brokersim.New(ctx, recorder.Option(), ...)
//	...
//	c.Close()
//	recorder.Save("page.html")
//
// A test that fails under go test -artifacts leaves such a page by itself, and package live serves that of
// a running cluster.
//
// # How it works
//
// A run is a state at the beginning and a list of lines. A line has the words for an event, the rule
// behind it, the number of the line that caused it, and a patch of the state:
//
//	{"n": 44, "say": "orders-0: broker 2 leads, epoch 1 (...)", "why": "It is in sync, so ...", "cause": 43,
//	 "set": {"parts": {"orders-0": {"leader": 2, "epoch": 1}}}}
//
// Events tell what was decided, and fold makes patches of them. Where logs end and what groups have read
// changes without events, so the Recorder looks it up, and takes nothing else from such a look: no effect
// is seen before its cause. The page itself applies patches and draws. It knows no rule of Kafka.
//
// Transactions that go well may be thousands a second, so all but the first few in a row share one line
// (transactions.go).
//
// Start reading at recorder.go, then fold.go, state.go and ask.go; file.go puts the page together, and
// assets/run.js says what a browser gets.
package page
