// Package growth tests clusters that an operator changes while clients are at work: brokers are added,
// restarted in turn, replaced and decommissioned, in memory and in a data directory.
//
// Start reading at load_test.go.
package growth
