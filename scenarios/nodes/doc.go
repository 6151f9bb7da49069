// Package nodes tests clusters whose brokers and coordinator nodes (Kafka's controllers) are killed, cut off, paused,
// shut down or sent invalid input, one at a time or several at once, while clients are running.
//
// Start reading at brokers_test.go.
package nodes
