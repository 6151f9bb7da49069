// Package story has the helpers that the examples share: a producer of orders, a reader
// that consumes them, and a ledger that records which orders were acknowledged and
// which were read, so that it can report at the end whether any were lost.
//
// The ledger relies only on what clients observe. An order counts as acknowledged when the
// client's callback reports success, as read when a record with its id is consumed, and as a
// duplicate when its id is seen at two offsets. The checker of package history, which users get too, derives
// the verdict from these observations alone.
package story
