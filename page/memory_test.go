package page

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/metadata"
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

func TestLargeLinesAreForgottenSooner(t *testing.T) {
	wide := tree{}
	for i := range 2000 {
		wide[key(i)] = int64(i)
	}
	long := strings.Repeat("x", 200_000)
	for name, l := range map[string]line{
		"members":   {Set: nest(nameList{}.replacedBy(make([]string, 2000)), "groups", "billing", "names")},
		"sharers":   {Set: nest(make([]any, 2000), "groups", "billing", "sharers", "orders-0")},
		"owners":    {Set: nest(wide, "groups", "billing", "owners")},
		"clients":   {Set: tree{"consumers": wide}},
		"long id":   {Set: nest("Ongoing", "transactions", long, "state")},
		"long text": {Say: long},
	} {
		run := New("a long run").begin(emptyState())
		for range 300 {
			run.append(l)
		}
		require.Less(t, len(run.lines), 300, name)
	}
}

func liveBytes() int {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

func TestLinesOfAGroupShareTheNames(t *testing.T) {
	const members, changes = 500, 60
	r := New("a large group")
	run := r.begin(emptyState())
	group := consumergroup.Metadata{State: consumergroup.Stable}
	for i := range members {
		group.Members = append(group.Members, consumergroup.Member{ID: fmt.Sprint("member-", i), ClientID: "worker"})
	}
	run.image = metadata.NewImage("")
	change := func(n int) {
		now := group
		now.Generation, now.Members = int32(n), group.Members[n%2:]
		run.image = run.image.Apply(int64(n), []metadata.Delta{
			metadata.GroupChanged{ID: "billing", Whole: true, Facts: consumergroup.AppendRecords(nil, consumergroup.SnapshotRecords(&now))},
		})
		r.add(run, brokersim.Event{Seq: uint64(n), Kind: event.GroupStable, Part: -1, Data: map[string]any{"group": "billing"}})
		require.Len(t, slices.Concat(run.now.at("groups", "billing", "names").(nameList)...), len(now.Members))
	}
	change(1)
	before := liveBytes()
	for n := range changes {
		change(n + 2)
	}
	require.Less(t, (liveBytes()-before)/changes/members, 12, "bytes for each name in a line")
	runtime.KeepAlive(r)
}

// While a viewer is open, steady traffic adds ten such lines a second. Their patches consist of many small maps.
func TestLinesOfTraffic_StayWithinTheDocumentedMemory(t *testing.T) {
	const lines, documented = 2000, 100 << 20
	run := New("steady traffic").begin(emptyState())
	before := liveBytes()
	for i := range int64(lines) {
		patch := tree{"producers": nest(i, "shop", "acked"), "consumers": nest(i, "ann", "at", "orders-0")}
		for broker := range 3 {
			setAt(patch, tree{"leo": i, "hw": i}, "parts", "orders-0", "logs", key(broker))
		}
		run.append(line{Set: patch, Batches: make(batchViews, 1)})
	}
	used := liveBytes() - before
	require.Less(t, used/run.weight*maxLines, documented, "the bytes of a run that is full")
}
