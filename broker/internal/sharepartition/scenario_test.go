package sharepartition

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"
)

// The files in testdata are data-driven tests of one share partition. Run the test with -rewrite to write the outcomes
// again, then read the difference: the outcomes are the specification.
//
//	partition log=(0-2,3-3x) [limit=5] [in-flight=100] [dead-letters] [units]   the batches of the log; x marks one to skip
//	fetch ann [max=2] [strict] [batch=500]
//	ack ann 0-1=accept 2-3=(release,reject)
//	close ann | sleep 30s | trim 4 | dead-letters                        a lock lasts 30s
//	store                                                               the share coordinator stores all changes
//	failover                                                            a new leader continues from what is stored
//
// Each outcome ends with the records in flight. A * marks a change that is not stored.
func TestScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		var h harness
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			return strings.TrimSpace(h.run(t, d) + "\n" + h.String())
		})
	})
}

// A harness is a share partition with its log, its stored state and a clock.
type harness struct {
	*Partition
	log   []Batch
	state State
	now   time.Time
}

func (h *harness) run(t *testing.T, d *datadriven.TestData) string {
	var arg string
	if len(d.CmdArgs) > 0 {
		arg = d.CmdArgs[0].Key
	}
	number := func(key string, def int) int64 {
		d.MaybeScanArgs(t, key, &def)
		return int64(def)
	}
	switch d.Cmd {
	case "partition":
		*h = harness{Partition: New(State{}), now: time.Unix(0, 0)}
		h.Config = Config{30 * time.Second, int16(number("limit", 5)), number("in-flight", 100), true, d.HasArg("dead-letters"), d.HasArg("units")}
		for _, b := range d.CmdArgs[0].Vals {
			first, last := parseRange(t, b)
			h.log = append(h.log, Batch{first, last, strings.HasSuffix(b, "x")})
		}
	case "fetch":
		return "got " + format(h.fetch(&Demand{Member: arg, Left: number("max", 100), Strict: d.HasArg("strict"), BatchSize: number("batch", 500)}))
	case "ack":
		return h.ack(t, arg, d.CmdArgs[1:])
	case "close":
		h.CloseSession(arg)
	case "sleep":
		pause, err := time.ParseDuration(arg)
		require.NoError(t, err)
		h.now = h.now.Add(pause)
		h.Expire(h.now)
	case "trim":
		offset, err := strconv.ParseInt(arg, 10, 64)
		require.NoError(t, err)
		h.TrimTo(offset)
	case "dead-letters":
		var letters []Range
		for _, l := range h.DeadLetters() {
			letters = append(letters, l.Range)
			h.DeadLettered(l.Range)
		}
		return "written " + format(letters)
	case "store":
		s, change := h.Unstored()
		h.state = h.state.Merge(s)
		h.Stored(change)
		return fmt.Sprintf("stored start=%d %s", h.state.Start, format(h.state.Ranges))
	case "failover":
		h.failover()
	default:
		t.Fatalf("%s: no such step: %s", d.Pos, d.Cmd)
	}
	return ""
}

func (h *harness) failover() {
	config := h.Config
	h.Partition = New(h.state)
	h.Config = config
}

func (h *harness) fetch(d *Demand) []Range {
	from, ok := h.Next()
	batches := h.log
	for len(batches) > 0 && batches[0].Last < from {
		batches = batches[1:]
	}
	if !ok {
		return nil
	}
	return h.Acquire(d, from, batches, h.now)
}

func (h *harness) ack(t *testing.T, member string, args []datadriven.CmdArg) string {
	var acks []Ack
	for _, arg := range args {
		var a Ack
		a.First, a.Last = parseRange(t, arg.Key)
		for _, name := range arg.Vals {
			a.Types = append(a.Types, map[string]int8{"accept": AckAccept, "release": AckRelease, "reject": AckReject, "renew": AckRenew, "unknown": 5}[name])
		}
		acks = append(acks, a)
	}
	err := CheckAcks(acks, true)
	if err == nil {
		_, err = h.Acknowledge(member, acks, h.now)
	}
	if err != nil {
		return err.Error()
	}
	return "ok"
}

func parseRange(t *testing.T, s string) (first, last int64) {
	_, err := fmt.Sscanf(s, "%d-%d", &first, &last)
	require.NoError(t, err, s)
	return first, last
}

func format(ranges []Range) string {
	var words []string
	for _, r := range ranges {
		words = append(words, fmt.Sprintf("%d-%d %v #%d", r.First, r.Last, r.State, r.Deliveries))
	}
	return "[" + strings.Join(words, ", ") + "]"
}

func (h *harness) String() string {
	text := fmt.Sprintf("start=%d end=%d", h.Start(), h.End())
	for _, s := range h.spans {
		text += fmt.Sprintf(" | %d-%d %v #%d", s.First, s.Last, s.State, s.Deliveries)
		if s.member != "" {
			text += " " + s.member
		}
		if s.change > h.stored {
			text += "*"
		}
	}
	return text
}
