package event

import "time"

// An Event is one thing that happened in the cluster.
type Event struct {
	Seq   uint64         `json:"seq"`
	Time  time.Time      `json:"t"`
	Kind  Kind           `json:"kind"`
	Node  string         `json:"node,omitempty"` // "broker-1", "coordinator-2", or "" for the cluster
	Topic string         `json:"topic,omitempty"`
	Part  int32          `json:"part"`            // -1 if the event concerns no partition
	Cause uint64         `json:"cause,omitempty"` // Seq of the event that caused this one
	Data  map[string]any `json:"data,omitempty"`

	// Key identifies what this event is about, so that later events can name it as their cause.
	// Because lists the keys of this event's own possible causes. Keys are not sent between nodes:
	// the emitters of cause and effect derive the same key from epochs that both already know.
	Key     Key   `json:"-"`
	Also    Key   `json:"-"` // a second key under which later events can find this one
	Because []Key `json:"-"` // in order of preference: the first key that the Log knows determines Cause

	// Once deduplicates an event that should be reported only once, however often it happens. If Once is set, a
	// Log drops the event if it has already recorded one with the same Once.
	Once Key `json:"-"`
}

// A Sink receives events. Implementations number them and find their causes. They never block and
// are safe for concurrent use.
type Sink interface {
	Emit(events ...Event)
	// EmitAt emits the events that result from the metadata log entry at offset. Every coordinator node
	// applies the entry and calls EmitAt; only the events of the first call are recorded.
	EmitAt(offset int64, events ...Event)
	// Wants reports whether any reader has asked for events of this kind. Only the emitters of frequent
	// kinds (HWAdvanced) need to call it.
	Wants(kind Kind) bool
}

// Discard is a Sink that drops all events and wants none.
var Discard Sink = discard{}

type discard struct{}

func (discard) Emit(...Event)          {}
func (discard) EmitAt(int64, ...Event) {}
func (discard) Wants(Kind) bool        { return false }
