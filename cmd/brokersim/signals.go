package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// duplicateSignalWindow is the time in which a further signal counts as a copy of the first one. The command "timeout",
// for example, signals both its child and the process group.
const duplicateSignalWindow = 250 * time.Millisecond

// untilSignal returns a context that ends with SIGINT, SIGTERM or SIGHUP, so that the command can leave its
// group or stop its cluster. A second SIGINT or SIGTERM ends the process at once. A second SIGHUP does not,
// since a terminal that closes causes several.
func untilSignal() (_ context.Context, stop func()) {
	// With a handler for SIGPIPE, a write to a closed pipe returns an error instead of ending the process.
	handled := make(chan os.Signal, 1)
	signal.Notify(handled, syscall.SIGPIPE)
	ending := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // nohup ignores it
		signal.Notify(handled, syscall.SIGHUP)
		ending = append(ending, syscall.SIGHUP)
	}
	ctx, release := signal.NotifyContext(context.Background(), ending...)
	context.AfterFunc(ctx, func() { time.AfterFunc(duplicateSignalWindow, release) })
	return ctx, func() {
		release()
		signal.Stop(handled)
	}
}
