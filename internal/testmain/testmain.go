// Package testmain keeps the tests quick: it tunes the runtime for them, and lets the long ones run
// a sample of their cases unless all are asked for.
package testmain

import (
	"flag"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"testing"
)

// Run runs the tests of a package, for its TestMain. It lets their heap grow to five times what is
// in use before it is collected: collecting a few MiB over and over would take up to half of the
// time. Benchmarks run with the usual setting.
func Run(m *testing.M) {
	if flag.Parse(); !given("test.bench") {
		debug.SetGCPercent(400)
	}
	m.Run()
}

// RunVirtual is Run for a package whose tests are in virtual time. There nearly always one goroutine
// runs, and waking a second processor for the next one costs more than it gains, so a plain run gets
// one processor. A run that looks for rare interleavings keeps all: one that is Whole, repeated, or
// under the race detector.
func RunVirtual(m *testing.M) {
	flag.Parse()
	if !Whole() && !raced() && !slices.ContainsFunc([]string{"test.count", "test.bench", "test.fuzz"}, given) && os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(1)
	}
	Run(m)
}

// given reports whether a flag differs from its default.
func given(name string) bool {
	f := flag.Lookup(name)
	return f.Value.String() != f.DefValue
}

func raced() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}
