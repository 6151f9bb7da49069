// Package bubble recognizes a test that is used inside a synctest bubble to which it does not belong.
package bubble

import "time"

// OuterTest is the message for a caller for which [IsOuterTest] is true.
const OuterTest = "this call runs in virtual time, but has got the *testing.T from outside it; " +
	"in a story pass r, and under Virtual pass the t that Virtual gives to its function"

// IsOuterTest reports whether the caller runs in a synctest bubble, although tb is a test from outside it. That test's cleanups
// would use the bubble's channels after it has ended, which is a fatal error of the process.
func IsOuterTest(tb any) (outer bool) {
	t, ok := tb.(interface{ Deadline() (time.Time, bool) })
	if now := time.Now(); !ok || now != now.Round(0) { //nolint:staticcheck // only == sees the monotonic reading, which a bubble's clock lacks
		return false
	}
	defer func() { _ = recover() }()
	t.Deadline() // panics in the test of a bubble
	return true
}
