// Package event provides a single stream of everything that happens in a cluster.
//
// The examples narrate the stream, the trace is written from it, waiting conditions are rechecked on each
// event, the invariant checks read it, and a failed test prints its last events. Every event has a kind, a
// sequence number and a time, and identifies the earlier event that caused it:
//
//	41 broker.killed     broker-2
//	42 broker.gone       broker 2, epoch 7         because of 41
//	43 broker.fenced     broker 2, epoch 7         because of 42
//	44 leader.elected    orders-0, broker 3        because of 43
//	45 log.truncated     broker-1, orders-0        because of 44
//
// The stream is only for observers. Nodes are restored from the metadata log, not from this stream, and no
// node reads the stream to make a decision.
//
// # Rules
//
//   - A Sink never blocks its caller. Log keeps the newest events in a ring buffer; a reader that falls
//     behind receives a Lost event with the number of events that it missed.
//   - Nodes do not send causes to each other. An event carries a Key, built from epochs that all
//     nodes involved already know. An event that results from it lists that key in Because, and Log
//     links the two.
//   - Every node of the coordinator (Kafka's controller) applies each entry of the metadata log, so the
//     resulting events go through EmitAt. It records the events of the first node that applied an entry
//     and ignores the duplicates from the other nodes.
//   - Code that emits a frequent kind calls Wants first, so that these events cost nothing unless a
//     reader has asked for them.
//   - An event and the contents of its Data are never changed after Emit.
//
// # Reading it
//
// [Log.Since] yields events in order and then waits for more. [Log.Changed] is for readers
// that only want to check some state again whenever anything has happened. [Narrate]
// describes an event in plain words. [Narrator] adds the time since a chosen moment, and
// leaves out the fifty partitions of an internal topic unless it is asked for them. [Trace]
// writes one JSON object per line.
//
// Start reading at event.go (what an event is), then kind.go (the kinds of events and what their
// Data holds), key.go, log.go, narrate.go, narrator.go.
package event
