package page

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
)

// A Recorder runs for as long as its cluster does, so it must drop old lines and their index entries.
func TestOldLinesAreForgotten(t *testing.T) {
	r := New("a long run")
	run := r.begin(emptyState())
	for seq := range uint64(maxLines * 3 / 2) {
		e := brokersim.Event{Seq: seq + 1, Kind: event.BrokerPaused, Node: "broker-1", Part: -1}
		if seq%5 == 1 {
			e = brokersim.Event{Seq: seq + 1, Kind: event.ISRGrown, Topic: "__consumer_offsets"} // an everyday event
		}
		r.add(run, e)
	}
	require.LessOrEqual(t, len(run.lines), maxLines)
	require.LessOrEqual(t, len(run.lineOfEvent), maxLines)
	require.Equal(t, run.last, run.lines[len(run.lines)-1].N)
	require.Equal(t, "paused", run.now.at("brokers", "1", "process"))
	require.Equal(t, "paused", run.start.at("brokers", "1", "process"))
}
