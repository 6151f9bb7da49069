package bench

import "runtime"

// liveHeap returns how many bytes are in use after a collection. It is signed, so that a difference cannot underflow.
func liveHeap() int64 {
	runtime.GC()
	runtime.GC() // frees what the first one finalized
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}
