package history

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/observe/consumption"
)

var testStart = time.Unix(1000, 0)

func commitAt(second int, offset int64) consumption.Move {
	return consumption.Move{Offset: offset, At: testStart.Add(time.Duration(second) * time.Second), By: consumption.Client{Name: "ann"}}
}

func resetTo(offset int64) consumption.Move {
	return consumption.Move{Offset: offset, At: testStart, Reset: true}
}

// ended returns the history of a group whose test has ended, with p as orders-0.
func ended(p consumption.Partition, processed ...int64) *Group {
	p.Topic, p.Committed = "orders", -1
	if n := len(p.Moves); n > 0 {
		p.Committed = p.Moves[n-1].Offset
	}
	if p.Records == nil {
		p.Records = []consumption.Range{{From: 0, To: 10}}
	}
	g := &Group{}
	consumption.Bind(g, func([]string, []consumption.Position) consumption.View {
		return consumption.View{Began: testStart, Final: true, Partitions: []consumption.Partition{p}}
	})
	for _, offset := range processed {
		g.Processed("orders", 0, offset)
	}
	return g
}

func messages(errs []error) (all []string) {
	for _, err := range errs {
		all = append(all, err.Error())
	}
	return all
}

func TestProcessed_Gaps(t *testing.T) {
	type moves = []consumption.Move
	crashed := commitAt(1, 4)
	crashed.By.Crash, crashed.By.Crashed = "was killed", testStart.Add(1500*time.Millisecond)
	const remedy = " (wait for CaughtUp, or call AllowBacklog if the test stops early on purpose)"
	for name, c := range map[string]struct {
		log       consumption.Partition
		processed []int64
		want      []string
	}{
		"no report, no check":           {log: consumption.Partition{Moves: moves{commitAt(1, 4)}}},
		"all processed, none committed": {processed: []int64{0, 1, 2, 3, 4, 5, 6, 7, 8, 9}},
		"a commit and a crash": {consumption.Partition{Moves: moves{crashed, commitAt(9, 10)}}, []int64{0, 4, 5, 6, 7, 8, 9}, []string{
			"unprocessed: 3 records at offsets 1 to 3 of orders-0: ann committed offset 4 at 1.000s, and was killed at 1.500s",
		}},
		"one gap, two commits and a backlog": {consumption.Partition{Moves: moves{commitAt(1, 2), commitAt(2, 7)}, Owner: crashed.By}, []int64{0}, []string{
			"unprocessed: the record at offset 1 of orders-0: ann committed offset 2 at 1.000s",
			"unprocessed: 5 records at offsets 2 to 6 of orders-0: ann committed offset 7 at 2.000s",
			"unprocessed: 3 records at offsets 7 to 9 of orders-0: the test ended with the group at offset 7; the last owner, ann, was killed at 1.500s" + remedy,
		}},
		"markers within a gap": {consumption.Partition{Records: []consumption.Range{{From: 0, To: 2}, {From: 3, To: 5}, {From: 8, To: 9}}, Moves: moves{commitAt(1, 6), commitAt(2, 9)}}, []int64{0}, []string{
			"unprocessed: 3 records at offsets 1 to 4 of orders-0: ann committed offset 6 at 1.000s",
			"unprocessed: the record at offset 8 of orders-0: ann committed offset 9 at 2.000s",
		}},
		"a late start": {log: consumption.Partition{Moves: moves{resetTo(8), commitAt(1, 10)}}, processed: []int64{8, 9}},
		"compaction":   {log: consumption.Partition{Cleaned: 8, Moves: moves{commitAt(1, 10)}}, processed: []int64{8, 9}},
		"a reset excuses only what it skips": {consumption.Partition{Moves: moves{commitAt(1, 2), resetTo(10)}}, []int64{0}, []string{
			"unprocessed: the record at offset 1 of orders-0: ann committed offset 2 at 1.000s",
		}},
		"a reset back withdraws the excuse": {consumption.Partition{Moves: moves{resetTo(9), resetTo(7), commitAt(3, 10)}}, []int64{7, 9}, []string{
			"unprocessed: the record at offset 8 of orders-0: ann committed offset 10 at 3.000s",
		}},
	} {
		t.Run(name, func(t *testing.T) { require.Equal(t, c.want, messages(ended(c.log, c.processed...).Broken())) })
	}
}

func TestProcessed_BacklogCanBeAllowed(t *testing.T) {
	g := ended(consumption.Partition{Moves: []consumption.Move{commitAt(1, 3)}}, 0, 1)
	require.Len(t, g.Broken(), 2)
	g.AllowBacklog()
	require.Len(t, g.Broken(), 1)
	require.ErrorIs(t, g.Broken()[0], ErrUnprocessed)
	at, ok := errors.AsType[*RecordError](g.Broken()[0])
	require.True(t, ok)
	require.Equal(t, "orders 0 2 ann", fmt.Sprint(at.Topic, " ", at.Partition, at.Offset, " ", at.Client))
}

func TestMustProcess_FailsAGroupThatSkippedEverything(t *testing.T) {
	g := ended(consumption.Partition{Moves: []consumption.Move{resetTo(10)}})
	require.Empty(t, g.Broken())
	g.MustProcess("orders")
	require.Equal(t, []string{"unprocessed: 10 records at offsets 0 to 9 of orders-0: the group's committed offset is 10"}, messages(g.Broken()))
}

func TestProcessed_OutputIsBounded(t *testing.T) {
	g := ended(consumption.Partition{Records: []consumption.Range{{To: 1000}}, Moves: []consumption.Move{commitAt(1, 1000)}})
	for offset := int64(0); offset < 1000; offset += 4 {
		g.Processed("orders", 0, offset)
	}
	broken := g.Broken()
	require.Len(t, broken, maxErrorsPerKind+1)
	require.EqualError(t, broken[maxErrorsPerKind], "unprocessed: and 720 more")
}

func TestProcessed_RepeatsAreCountedAndCanBeForbidden(t *testing.T) {
	g := &Group{}
	ann := g.Join("ann")
	for _, offset := range []int64{0, 1, 2, 3, 1, 2} {
		ann.Processed("orders", 0, offset)
	}
	records, repeats := g.CountProcessed()
	require.Equal(t, []int{4, 2}, []int{records, repeats})
	require.Empty(t, g.Broken())
	g.ForbidReprocessing()
	require.Equal(t, []string{"reprocessed: 2 records at offsets 1 to 2 of orders-0: processed 2 times, last by ann"}, messages(g.Broken()))
	require.ErrorIs(t, g.Broken()[0], ErrReprocessed)
}

func TestProcessed_WithoutAClusterUsesReportedCommits(t *testing.T) {
	g := &Group{}
	g.Reset("orders", 0, 5)
	ann := g.Join("ann")
	ann.Delivered("orders", 0, 5)
	ann.Delivered("orders", 0, 6)
	ann.Processed("orders", 0, 5)
	ann.Committed(0, "orders", 0, 7)
	require.Equal(t, []string{"unprocessed: the record at offset 6 of orders-0: ann committed offset 7"}, messages(g.Broken()))
}

func TestRecords_ErrorsCarryTheirPosition(t *testing.T) {
	var h Records
	shop, audit := h.Producer("shop"), h.Reader("audit")
	shop.Sending("orders", "doubled").Acked(1, 0)
	shop.Sending("orders", "lost").Acked(1, 7)
	shop.Sending("orders", "lost somewhere").Acked(1, -1)
	audit.Read("orders", 1, 0, "doubled")
	audit.Read("orders", 2, 3, "doubled")
	audit.Finished("orders")
	var places []string
	for _, err := range h.Broken() {
		if at, ok := errors.AsType[*RecordError](err); ok {
			places = append(places, fmt.Sprintf("%s-%d %d %s %v", at.Topic, at.Partition, at.Offset, at.Client, errors.Is(err, ErrLost)))
		}
	}
	require.Len(t, h.Broken(), 3)
	require.Equal(t, []string{"orders-2 3 audit false", "orders-1 7 shop true"}, places)
}
