package exact

import "testing"

// processHooks are further methods that the overlay adds to testing.T. The overlay of an older command lacks them.
type processHooks interface {
	ExactProcess(system any, isolated bool) any
	ExactSwapProcess(process any) (previous any)
	ExactOwn(pointer any)
	ExactSystem() any
}

var processes, _ = any((*testing.T)(nil)).(processHooks)

// HasProcesses reports whether the test binary was built with an overlay that can simulate processes. The other functions of
// this file need one, except for Leave and System.
func HasProcesses() bool { return processes != nil }

// A Process is a group of goroutines in a bubble that has a seed. A goroutine belongs to the process of the goroutine or
// timer that has started it.
type Process interface {
	// Start makes the calling goroutine the first one of the process.
	Start()
	// Pause keeps the goroutines of an isolated process from running, until Resume has been called as often.
	Pause()
	Resume()
	// End stops them for good. They run no deferred call.
	End()
}

// NewProcess returns a process whose calls of the packages net, os and os/signal go to the methods of system, as far as it
// has them; the files in internal/search/overlay/added declare the interfaces.
//
// An isolated process also has its own flags, loggers, default HTTP mux and HTTP connections. Those are package-level
// variables that change whenever another goroutine runs, so only one bubble of the test binary may have such processes.
func NewProcess(system any, isolated bool) Process {
	return processes.ExactProcess(system, isolated).(Process)
}

// Own gives the caller's isolated process its own copy of the variable that pointer points to.
func Own(pointer any) { processes.ExactOwn(pointer) }

// System returns the system of the caller's process, or nil.
func System() any {
	if processes == nil {
		return nil
	}
	return processes.ExactSystem()
}

// Leave takes the calling goroutine out of its process until reenter is called, as a system call does. A crash then stops
// it neither while it holds a lock of the simulation, nor does it stop the goroutines and timers that it starts meanwhile.
// reenter waits while the process is paused, and for ever if it has ended.
func Leave() (reenter func()) {
	if processes == nil {
		return func() {}
	}
	process := processes.ExactSwapProcess(nil)
	return func() { processes.ExactSwapProcess(process) }
}
