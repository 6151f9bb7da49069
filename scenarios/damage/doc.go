// Package damage tests how nodes handle corrupt files: flipped bits, and files that are truncated, emptied or removed. A
// node must detect the damage unless it is harmless. No corrupt data is served, and no record is lost that another
// broker still has.
//
// Start reading at brokers_test.go, which damages every kind of file in every way.
package damage
