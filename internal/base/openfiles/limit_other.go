//go:build !unix

package openfiles

import "math"

// Limit returns how many files the process may open, which is unlimited on this system.
func Limit() int { return math.MaxInt32 }
