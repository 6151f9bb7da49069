// Package disks tests how nodes handle disk operations that fail or are slow: disks that are full, fail at the n-th
// operation, or still have a call in progress when the node is killed.
//
// Start reading at full_test.go.
package disks
