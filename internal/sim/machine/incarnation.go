package machine

import (
	"context"
	"log/slog"
	"net"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/gate"
	"github.com/brokersim/brokersim/internal/observe/observer"
	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// An Incarnation holds the resources for one run of a node. They all go through one gate, so that the run has no
// further effect once its gate is shut.
type Incarnation struct {
	Gate     *gate.Gate
	FS       vfs.FS
	Observer observer.Hooks
	Logger   *slog.Logger
	Dial     func(ctx context.Context, network, addr string) (net.Conn, error)
	Failed   func(error) // to be called when the node cannot go on
}

func (m *Machine) newIncarnation(g *gate.Gate, failed func(error)) Incarnation {
	hooks := m.Checks
	hooks.Events, hooks.Trace = gatedSink{m.Events, g}, m.Trace.Tap(g)
	return Incarnation{
		Gate:     g,
		FS:       vfs.Gated(vfs.WithFaults(m.Disk, &m.Faults), g),
		Observer: hooks,
		Logger:   slog.New(gatedHandler{m.Log, func() bool { return g.IsShut() || m.Context.Err() != nil }}),
		Dial:     m.Host.DialContext,
		Failed:   failed,
	}
}

// A gatedSink drops the events of an incarnation that has ended.
type gatedSink struct {
	event.Sink
	gate *gate.Gate
}

func (s gatedSink) Emit(events ...event.Event) {
	if !s.gate.IsShut() {
		s.Sink.Emit(events...)
	}
}

func (s gatedSink) EmitAt(offset int64, events ...event.Event) {
	if !s.gate.IsShut() {
		s.Sink.EmitAt(offset, events...)
	}
}

// A gatedHandler drops log records once its node has ended, because errors during teardown are only noise.
type gatedHandler struct {
	slog.Handler
	ended func() bool
}

func (h gatedHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return !h.ended() && h.Handler.Enabled(ctx, level)
}

func (h gatedHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return gatedHandler{h.Handler.WithAttrs(attrs), h.ended}
}

func (h gatedHandler) WithGroup(name string) slog.Handler {
	return gatedHandler{h.Handler.WithGroup(name), h.ended}
}
