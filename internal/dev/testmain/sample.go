package testmain

import (
	"hash/fnv"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
)

// FullRun reports whether this is a full run, in which BROKERSIM_WHOLE requests every case of every test (`make test-full`).
func FullRun() bool { return os.Getenv("BROKERSIM_WHOLE") != "" }

// Amount returns whole in a full run (see FullRun), and sample otherwise.
func Amount[T any](sample, whole T) T {
	if FullRun() {
		return whole
	}
	return sample
}

// thinning returns by how much a run reduces its sample. The merge gate sets BROKERSIM_FEWER under the race detector,
// where a case takes five times as long. The nightly script runs the usual sample there.
func thinning() uint32 {
	if os.Getenv("BROKERSIM_FEWER") != "" {
		return 3
	}
	return 1
}

// Seeds is Amount for the number of seeds of a test, which BROKERSIM_FEWER reduces.
func Seeds(sample, whole uint64) uint64 { return Amount(max(1, sample/uint64(thinning())), whole) }

// Rand returns a random source for a test that picks its cases. Like the property tests, it takes its seed
// from RAPID_SEED, which the merge gate sets. Without that variable it logs the fresh seed that it uses.
func Rand(t *testing.T) *rand.Rand {
	seed, err := strconv.ParseUint(os.Getenv("RAPID_SEED"), 0, 64)
	if err != nil {
		seed = rand.Uint64()
		t.Logf("RAPID_SEED=%d", seed)
	}
	return rand.New(rand.NewPCG(seed, 0))
}

// OneIn skips all but about one in n of the cases that call it, chosen by a hash of their names. It skips
// none in a full run (see FullRun), or if tests are selected with -run.
func OneIn(t *testing.T, n uint32) {
	t.Helper()
	name := fnv.New32a()
	name.Write([]byte(t.Name()))
	if name.Sum32()>>8%(n*thinning()) != 0 { // the lowest bits of FNV are badly mixed
		OnlyFullRun(t)
	}
}

// OnlyFullRun skips a test, unless this is a full run (see FullRun) or tests are selected with -run.
func OnlyFullRun(t *testing.T) {
	t.Helper()
	if !FullRun() && !flagChanged("test.run") {
		t.Skip("not in the sample: `make test-full` runs it")
	}
}
