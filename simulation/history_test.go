package simulation_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/simulation"
)

var orders = metadata.TopicPartition{Topic: "orders"}

// A fakeHistory is a history that a test makes up: records a, b, c, ... of one producer.
type fakeHistory struct {
	simulation.History
	sends map[string]*simulation.Send
}

func (h *fakeHistory) begin(value string) {
	h.beginAs(simulation.Send{Producer: "p", Place: orders, Value: value, Acks: -1, Idempotent: true})
}

func (h *fakeHistory) beginAs(s simulation.Send) {
	if h.sends == nil {
		h.sends = map[string]*simulation.Send{}
	}
	h.sends[s.Value] = h.Begin(s)
}

func (h *fakeHistory) acked(value string, offset int64) { h.Acked(h.sends[value], offset) }

// put sends a record that is acknowledged.
func (h *fakeHistory) put(value string, offset int64) {
	h.begin(value)
	h.acked(value, offset)
}

// reads makes a reader see values from an offset on. The final reader is called "end".
func (h *fakeHistory) reads(reader string, from int64, values ...string) {
	for i, v := range values {
		h.Saw(simulation.Read{Reader: reader, Place: orders, Offset: from + int64(i), Value: v, Final: reader == "end"})
	}
}

// update sends a record of key k in a compacted topic, a tombstone if its value ends in "!".
func (h *fakeHistory) update(value string, offset int64) {
	h.beginAs(simulation.Send{Producer: "p", Place: orders, Value: value, Key: "k", Tombstone: strings.HasSuffix(value, "!"), Acks: -1})
	if offset >= 0 {
		h.acked(value, offset)
	}
}

func (h *fakeHistory) finds(offset int64, value string) {
	h.Saw(simulation.Read{Reader: "end", Place: orders, Offset: offset, Value: value, Key: "k", Final: true})
}

// isSentAgain adds a record that is written at offset 0, and again at offset 1 by the leader of
// epoch 1, whose log started at start when it began to lead.
func (h *fakeHistory) isSentAgain(value string, start int64) {
	h.Ages(orders)
	h.begin(value)
	h.reads("early", 0, value)
	h.Starts(event.Event{Kind: event.LogStartMoved, Node: "broker-2", Topic: orders.Topic, Data: map[string]any{"to": start}})
	h.Starts(event.Event{Kind: event.EpochStarted, Node: "broker-2", Topic: orders.Topic, Data: map[string]any{"epoch": int32(1)}})
	h.Starts(event.Event{Kind: event.LogStartMoved, Node: "broker-2", Topic: orders.Topic, Data: map[string]any{"to": int64(1)}})
	h.acked(value, 1)
	h.Saw(simulation.Read{Reader: "end", Place: orders, Offset: 1, Epoch: 1, Value: value, Final: true})
}

func TestCheckFinds(t *testing.T) {
	for want, build := range map[string]func(h *fakeHistory){
		`lost: "b" of p was acknowledged at offset 1`: func(h *fakeHistory) {
			h.put("a", 0)
			h.put("b", 1)
			h.reads("end", 0, "a")
		},
		`where there is "c"`: func(h *fakeHistory) {
			h.put("a", 0)
			h.put("b", 1)
			h.begin("c")
			h.reads("end", 0, "a", "c")
		},
		// The record was read, and lost in the end.
		`lost: "a" of p`: func(h *fakeHistory) {
			h.put("a", 0)
			h.reads("early", 0, "a")
		},
		"duplicate": func(h *fakeHistory) {
			h.put("a", 0)
			h.reads("end", 0, "a", "a")
		},
		// The record was never acknowledged, yet it must not be there twice.
		`"b" of p is in orders-0 at offsets 0 and 1`: func(h *fakeHistory) {
			h.begin("b")
			h.reads("end", 0, "b", "b")
		},
		// The leader had the first copy when it began to lead. It must know the record, though the copy is deleted since.
		`"a" of p is in orders-0 at offsets 0 and 1`: func(h *fakeHistory) { h.isSentAgain("a", 0) },
		"inconsistent read": func(h *fakeHistory) {
			h.begin("a")
			h.begin("b")
			h.reads("early", 0, "a")
			h.reads("end", 0, "b")
		},
		"which no producer sent": func(h *fakeHistory) { h.reads("end", 0, "x") },
		"which was sent to bills-0": func(h *fakeHistory) {
			h.beginAs(simulation.Send{Place: metadata.TopicPartition{Topic: "bills"}, Value: "a"})
			h.reads("end", 0, "a")
		},
		"skipped offset": func(h *fakeHistory) {
			h.put("a", 0)
			h.put("b", 1)
			h.put("c", 2)
			h.reads("end", 0, "a", "b", "c")
			h.reads("early", 0, "a")
			h.reads("early", 2, "c")
		},
		"offset went back": func(h *fakeHistory) {
			h.put("a", 0)
			h.reads("end", 0, "a")
			h.reads("end", 0, "a")
		},
		`lost: "b" of p is the newest of "k"`: func(h *fakeHistory) {
			h.update("a", 0)
			h.update("b", 1)
		},
		`stale key: "a" at offset 0`: func(h *fakeHistory) {
			h.update("a", 0)
			h.update("b!", 1)
			h.finds(0, "a")
		},
		`lost: "b" of p was acknowledged at offset 1 of orders-0, where there is "c"`: func(h *fakeHistory) {
			h.update("b", 1)
			h.update("c", -1)
			h.finds(1, "c")
		},
		`not deleted: orders-0 begins at 0`: func(h *fakeHistory) {
			h.Wished(orders, 1)
			h.Granted(orders, 1)
			h.put("a", 0)
			h.reads("end", 0, "a")
		},
		`deleted too much: orders-0 begins at 2`: func(h *fakeHistory) {
			h.Wished(orders, 1)
			h.put("a", 0)
			h.put("b", 1)
			h.put("c", 2)
			h.reads("end", 2, "c")
		},
		// A new leader lacked b, and assigned an earlier offset to a later record.
		`sent after "b" of p, which is at 7`: func(h *fakeHistory) {
			h.put("b", 7)
			h.beginAs(simulation.Send{Producer: "other", Place: orders, Value: "c", Acks: -1})
			h.acked("c", 3)
		},
		`"b" of p is at offset 0 of orders-0, though it was sent after "a"`: func(h *fakeHistory) {
			h.begin("a")
			h.begin("b")
			h.acked("b", 0)
			h.acked("a", 1)
			h.reads("end", 0, "b", "a")
		},
	} {
		t.Run(want, func(t *testing.T) {
			h := new(fakeHistory)
			build(h)
			_, errs := h.Check()
			require.Contains(t, fmt.Sprint(errs), want)
		})
	}
}

func TestCheckAllows(t *testing.T) {
	for name, build := range map[string]func(h *fakeHistory){
		"nothing": func(*fakeHistory) {},
		"an unacknowledged record is in the log": func(h *fakeHistory) {
			h.begin("a")
			h.put("b", 1)
			h.reads("end", 0, "a", "b")
		},
		"an unacknowledged record is not in the log": func(h *fakeHistory) {
			h.begin("a")
			h.Unknown(h.sends["a"])
			h.put("b", 0)
			h.reads("end", 0, "b")
		},
		"concurrent producers in any order": func(h *fakeHistory) {
			h.begin("a")
			h.beginAs(simulation.Send{Producer: "other", Place: orders, Value: "b", Acks: -1, Idempotent: true})
			h.acked("a", 1)
			h.acked("b", 0)
			h.reads("end", 0, "b", "a")
		},
		"a reader that begins in the middle": func(h *fakeHistory) {
			h.put("a", 0)
			h.put("b", 1)
			h.reads("late", 1, "b")
			h.reads("end", 0, "a", "b")
		},
		"a duplicate without idempotence": func(h *fakeHistory) {
			h.beginAs(simulation.Send{Producer: "p", Place: orders, Value: "a", Acks: -1})
			h.acked("a", 1)
			h.reads("end", 0, "a", "a")
		},
		"only the newest record of a key": func(h *fakeHistory) {
			h.update("a", 0)
			h.update("b", 3)
			h.finds(3, "b")
		},
		"a key that is deleted": func(h *fakeHistory) {
			h.update("a", 0)
			h.update("b!", 1)
		},
		"a key that may be deleted": func(h *fakeHistory) {
			h.update("a", 0)
			h.update("b!", -1)
		},
		"a record that DeleteRecords has deleted": func(h *fakeHistory) {
			h.Wished(orders, 1)
			h.put("a", 0)
			h.put("b", 1)
			h.reads("end", 1, "b")
		},
		"a record that retention has deleted": func(h *fakeHistory) {
			h.Ages(orders)
			h.put("a", 0)
			h.put("b", 1)
			h.reads("end", 1, "b")
		},
		"a duplicate, because the leader's log started after the first copy": func(h *fakeHistory) { h.isSentAgain("a", 1) },
		"a lost record with acks=1": func(h *fakeHistory) {
			h.beginAs(simulation.Send{Producer: "p", Place: orders, Value: "a", Acks: 1})
			h.acked("a", 0)
			h.put("b", 0)
			h.reads("end", 0, "b")
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := new(fakeHistory)
			build(h)
			_, errs := h.Check()
			require.Empty(t, errs)
		})
	}
}
