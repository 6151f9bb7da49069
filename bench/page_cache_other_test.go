//go:build !linux

package bench

import "testing"

// dropFromPageCache skips the benchmark: there is no portable way to drop a file from the cache.
func dropFromPageCache(b *testing.B, _ string) { b.Skip("needs posix_fadvise") }
