package history_test

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/history"
)

// parseHistory builds a history from steps like "ann sends a 0", on partition 0 of the topics "out" and "in". A
// send with an offset is acknowledged at once.
func parseHistory(t *testing.T, steps string) *history.Records {
	type client struct {
		*history.Producer
		*history.Reader
		tx    *history.Transaction
		sends map[string]*history.Send
	}
	h, clients := &history.Records{}, map[string]*client{}
	for step := range strings.SplitSeq(steps, ",") {
		w := strings.Fields(step)
		if clients[w[0]] == nil {
			clients[w[0]] = &client{Producer: h.Producer(w[0]), Reader: h.Reader(w[0]), sends: map[string]*history.Send{}}
		}
		c := clients[w[0]]
		offset, noOffset := strconv.ParseInt(w[len(w)-1], 10, 64)
		switch w[1] {
		case "sends":
			if c.tx != nil {
				c.sends[w[2]] = c.tx.Sending("out", w[2])
			} else {
				c.sends[w[2]] = c.Sending("out", w[2])
			}
			if noOffset == nil {
				c.sends[w[2]].Acked(0, offset)
			}
		case "acked":
			c.sends[w[2]].Acked(0, offset)
		case "spares":
			c.sends[w[2]].Expendable()
		case "orders":
			c.Sending("in", w[2]).Acked(0, offset)
		case "begins":
			c.tx = c.Begin()
		case "consumes":
			c.tx.Consumed(w[2], "in", 0, offset)
		case "asks":
			c.tx.Committing()
		case "commits":
			c.tx.Committed()
		case "aborts":
			c.tx.Aborted()
		case "reads":
			c.Read("out", 0, offset, w[2])
		case "finishes":
			c.Finished("out")
		default:
			t.Fatalf("no such step: %q", step)
		}
	}
	return h
}

// These histories are valid, and so is every prefix of them.
func TestRecords_ValidHistoriesPass(t *testing.T) {
	for name, steps := range map[string]string{
		"read again":                  "ann sends a 0, eve reads a 0, eve reads a 0, bob reads a 0, eve finishes",
		"read before the ack":         "ann sends a, eve reads a 0, ann acked a 0, eve finishes",
		"no answer, there or not":     "ann sends a, ann sends b, eve reads b 0, eve finishes",
		"acks without offsets":        "ann sends a -1, ann sends b -1, eve reads a 0, eve reads b 1, eve finishes",
		"sent after the finish":       "eve finishes, ann sends a 0, bob reads a 0",
		"compacted away":              "ann sends a 0, ann spares a, bob reads a 0, eve finishes",
		"producers race":              "ann sends a, bob sends b 0, ann acked a 1",
		"no producer reports":         "eve reads a 0, eve finishes",
		"unknown, and all":            "ann begins, ann sends a 0, ann sends b 1, ann asks, eve reads a 0, eve reads b 1, eve finishes",
		"unknown, and nothing":        "ann begins, ann sends a 0, ann sends b 1, ann asks, eve finishes",
		"part is compacted away":      "ann begins, ann sends a 0, ann spares a, ann sends b 1, ann commits, eve reads b 1, eve finishes",
		"again after an abort":        "ann begins, ann sends a 0, ann aborts, ann begins, ann sends a 2, ann commits, eve reads a 2, eve finishes",
		"again, offsets not told":     "ann begins, ann sends a -1, ann sends b -1, ann asks, bob begins, bob sends a -1, bob commits, eve reads a 3, eve finishes",
		"a deferred abort":            "ann begins, ann sends a 0, ann commits, ann aborts, eve reads a 0",
		"input again after a death":   "ann begins, ann consumes g 0, ann asks, bob begins, bob consumes g 0, bob commits",
		"input goes on after it":      "ann begins, ann consumes g 0, ann asks, bob begins, bob consumes g 1, bob commits",
		"input has markers":           "joe orders 0, joe orders 2, ann begins, ann consumes g 0, ann consumes g 2, ann commits",
		"input is begun in mid-log":   "joe orders 0, joe orders 1, joe orders 2, ann begins, ann consumes g 1, ann commits",
		"input serves several groups": "ann begins, ann consumes g 0, ann commits, bob begins, bob consumes h 0, bob commits",
	} {
		all := strings.Split(steps, ",")
		for n := range all {
			require.Empty(t, parseHistory(t, strings.Join(all[:n+1], ",")).Broken(), "%s, after %q", name, all[n])
		}
	}
}

func TestRecords_ViolationsAreFound(t *testing.T) {
	for _, c := range [][2]string{
		{"ann sends a 0, eve finishes, bob finishes",
			`lost: "a" of ann was acknowledged at offset 0 of out-0, and eve has read to the end without it`},
		{"ann sends a -1, eve finishes",
			`lost: "a" of ann was acknowledged at some offset of out-0, and eve has read to the end without it`},
		{"ann sends a 0, ann sends b 0, eve reads b 0",
			`lost: "a" of ann was acknowledged at offset 0 of out-0, where eve read "b"`},
		{"eve reads a 0, bob reads b 0", `lost: eve read "a" at offset 0 of out-0, where bob later read "b"`},
		{"ann sends a, bob reads a 0, eve finishes", `lost: bob read "a" at offset 0 of out-0, and eve has read to the end without it`},
		{"ann begins, ann sends a 0, ann commits, eve finishes",
			`lost: "a" of transaction 1 of ann was acknowledged at offset 0 of out-0, and eve has read to the end without it`},
		{"ann sends a 1, eve reads a 0, bob reads a 1", `doubled: "a" is at offset 0 of out-0 and again at offset 1 of out-0`},
		{"ann sends a, ann sends b 0, ann acked a 1", `reordered: "b" of ann is at offset 0 of out-0, though it was sent after "a" of ann, which is at 1`},
		{"ann sends a 1, bob sends b 0", `reordered: "b" of bob is at offset 0 of out-0, though it was sent after "a" of ann, which is at 1`},
		{"ann sends a 0, eve reads \x1b 1", `phantom: eve read "\x1b" at offset 1 of out-0, which no producer sent`},
		{"ann begins, ann sends a 0, eve reads a 0, ann commits, eve finishes",
			`dirty read: eve read "a" at offset 0 of out-0, though transaction 1 of ann had not asked to commit`},
		{"ann begins, ann sends a, ann asks, ann aborts, ann begins, ann sends a 2, ann commits, eve reads a 0, eve reads a 2",
			`dirty read: eve read "a" at offset 0 of out-0, though transaction 1 of ann was aborted`},
		{"ann begins, ann sends a 0, ann sends b 1, ann asks, eve reads a 0, eve finishes",
			`half transaction: of transaction 1 of ann, "a" is at offset 0 of out-0, but eve found no "b" at offset 1 of out-0`},
		{"ann begins, ann consumes g 0, ann sends a 0, ann asks, bob begins, bob consumes g 0, bob commits, eve reads a 0",
			`repeated input: group g consumed offset 0 of in-0 in transaction 1 of ann and again in transaction 1 of bob`},
		{"ann begins, ann consumes g 0, ann aborts, ann begins, ann consumes g 1, ann commits",
			`skipped input: group g has moved past offset 0 of in-0, which no committed transaction consumed`},
		{"ann begins, ann consumes g 0, ann sends a 0, ann asks, bob begins, bob consumes g 1, bob commits, eve finishes",
			`skipped input: group g has moved past offset 0 of in-0, which no committed transaction consumed`},
		{"joe orders 1, ann begins, ann consumes g 0, ann consumes g 2, ann commits",
			`skipped input: group g has moved past offset 1 of in-0, which no committed transaction consumed`},
	} {
		require.EqualError(t, errors.Join(parseHistory(t, c[0]).Broken()...), c[1], c[0])
	}
}

func TestCounts(t *testing.T) {
	h := parseHistory(t, `joe orders 0, ann begins, ann sends a 0, ann aborts, ann begins, ann consumes g 0, ann sends b 2, ann sends c 3, ann commits,
		bob begins, bob consumes g 0, bob sends b 5, bob asks, eve reads a 0, eve reads b 2, eve reads b 5, eve finishes`)
	require.Equal(t, history.Counts{Sent: 1, Acked: 1, Committed: 1, Unknown: 1, RepeatedInputs: 1}, h.Count("in"))
	require.Equal(t, history.Counts{
		Sent: 3, Acked: 2, Read: 1, Committed: 1, Aborted: 1, Unknown: 1, Lost: 1, Doubled: 1, DirtyReads: 1, HalfTransactions: 1,
	}, h.Count("out"))
	require.Equal(t, h.Count("in", "out"), h.Count())
	require.Zero(t, h.Count("other"))
}

func TestLost_NamesEveryLostRecordOfATopic(t *testing.T) {
	var h history.Records
	ann, eve := h.Producer("ann"), h.Reader("eve")
	var want []string
	for i := range int64(30) { // more than Broken lists
		want = append(want, fmt.Sprintf("order-%02d", i))
		ann.Sending("out", want[i]).Acked(0, i)
	}
	eve.Read("out", 0, 0, want[0])
	require.Empty(t, h.Lost("out"), "eve may still read them")
	eve.Finished("out")
	require.Equal(t, want[1:], h.Lost("out"))
	require.Empty(t, h.Lost("in"))
}

func TestBroken_TruncatesAndOmitsAllowedErrors(t *testing.T) {
	var h history.Records
	eve := h.Reader("eve")
	for offset := range int64(26) {
		eve.Read("out", 0, offset, "a")
	}
	broken := h.Broken()
	require.Len(t, broken, 11)
	require.ErrorIs(t, broken[0], history.ErrDoubled)
	require.EqualError(t, broken[10], "doubled: and 15 more")
	h.Allow(history.ErrDoubled)
	require.Empty(t, h.Broken())
	require.Equal(t, 25, h.Count().Doubled)
}

// work reports four times for each record of a partition, ten records to a transaction.
func work(h *history.Records, eve *history.Reader, partition int32, records int64) {
	p := h.Producer(fmt.Sprint("worker ", partition))
	for from := int64(0); from < records; from += 10 {
		tx := p.Begin()
		for o := from; o < from+10; o++ {
			tx.Consumed("g", "in", partition, o)
			tx.Sending("out", fmt.Sprint(partition, "/", o)).Acked(partition, o)
		}
		tx.Committing()
		for o := from; o < from+10; o++ {
			eve.Read("out", partition, o, fmt.Sprint(partition, "/", o))
		}
		tx.Committed()
	}
}

func TestRecords_CheckedDuringConcurrentReports(t *testing.T) {
	var h history.Records
	var all sync.WaitGroup
	eve := h.Reader("eve")
	for p := range int32(4) {
		all.Go(func() { work(&h, eve, p, 500) })
		require.Empty(t, h.Broken())
	}
	all.Wait()
	eve.Finished("out")
	require.Equal(t, history.Counts{Sent: 2000, Acked: 2000, Read: 2000, Committed: 200}, h.Count())
}

func BenchmarkMillionReports(b *testing.B) {
	for b.Loop() {
		var h history.Records
		eve := h.Reader("eve")
		work(&h, eve, 0, 250_000)
		eve.Finished("out")
		require.Equal(b, history.Counts{Sent: 250_000, Acked: 250_000, Read: 250_000, Committed: 25_000}, h.Count())
	}
}
