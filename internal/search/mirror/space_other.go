//go:build !linux && !darwin

package mirror

import "math"

func freeBytes(string) int64 { return math.MaxInt64 }
