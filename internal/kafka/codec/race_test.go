//go:build race

package codec_test

// The race detector makes pools drop what they hold, so allocation counts are meaningless.
func init() { countAllocations = false }
