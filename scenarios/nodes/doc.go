// Package nodes tests clusters whose brokers and coordinator nodes (Kafka's controllers) are killed, cut off, paused,
// shut down or sent invalid input, one at a time or several at once, while clients are running. It also tests the root
// package's API on running clusters: options, listeners, network faults, conditions and snapshots.
//
// Start reading at brokers_test.go.
package nodes
