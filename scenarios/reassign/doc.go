// Package reassign tests that partition reassignments lose no record, whichever node dies and whatever the operator
// requests meanwhile.
//
// Start reading at moves_test.go.
package reassign
