// Package reassign tests that partitions move between the brokers of a whole cluster without losing a
// record, whoever dies and whatever the operator asks for meanwhile.
//
// Start reading at moves_test.go.
package reassign
