// Package admin has the verbs of the command that work on a running cluster: topic, produce, consume,
// group, config, reassign and status. They are ordinary Kafka clients. What the protocol has no words
// for, faults and each replica's own view, goes through the page's control door (door.go).
//
// A verb is a function of a call (call.go), which connects, reports progress and words errors. A verb
// that changes something reaches loopback addresses alone, unless it is given --remote (connect.go).
package admin
