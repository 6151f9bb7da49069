//go:build !unix

package bench

import (
	"runtime"
	"runtime/metrics"
	"time"
)

// cpuTime returns the CPU time that the process has used, excluding the garbage collector. The runtime updates
// these metrics only during a collection, so cpuTime forces one.
func cpuTime() time.Duration {
	runtime.GC()
	names := []string{"/cpu/classes/total:cpu-seconds", "/cpu/classes/idle:cpu-seconds", "/cpu/classes/gc/total:cpu-seconds"}
	s := make([]metrics.Sample, len(names))
	for i := range s {
		s[i].Name = names[i]
	}
	metrics.Read(s)
	return time.Duration((s[0].Value.Float64() - s[1].Value.Float64() - s[2].Value.Float64()) * float64(time.Second))
}
