//go:build race

package partition_test

// The race detector makes pools drop their content, so allocation counts are meaningless. It also
// makes the compaction model much slower without finding anything new there, so fewer cases are run.
func init() {
	countAllocations, bitStepFactor = false, 17
	compactionChecksDivisor = 5
}
