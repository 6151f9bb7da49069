package suspects

import (
	"encoding/json"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/search/explanation"
	"github.com/brokersim/brokersim/internal/search/sequence"
	"github.com/brokersim/brokersim/internal/search/traffic"
)

// A script writes the history of billing, which has finished orders 0 to 3. Its words concern order 4.
type script struct {
	*traffic.History
	process *traffic.Process
	order   int64
}

func (s *script) log(kind traffic.StepKind, text string, e traffic.Event) {
	e.Kind, e.Text = kind, text
	e.Process = s.process
	s.Log(e)
}

func (s *script) play(words string) {
	at := traffic.Range{Topic: "orders", From: s.order, To: s.order + 1}
	value := fmt.Sprintf(`{"id": "order %d", "item": "pizza", "price": %d}`, s.order, 1000+s.order)
	bill := traffic.Event{Range: traffic.Range{Topic: "bills", From: -1}, Value: fmt.Sprint("bill for order ", s.order)}
	bill.Write = traffic.Write{Topic: "bills", Acks: -1}
	for word := range strings.FieldsSeq(words) {
		switch word {
		case "feed":
			s.Log(traffic.Event{Step: traffic.Step{Kind: traffic.Stored}, Range: at, Value: value})
		case "fetch":
			s.log(traffic.Fetched, "", traffic.Event{Range: at})
		case "call":
			s.log(traffic.SentToService, "payments", traffic.Event{Value: value})
		case "write":
			s.log(traffic.WriteSent, "", bill)
			stored := bill
			stored.From, stored.To = at.From, at.To
			s.log(traffic.Stored, "broker-1", stored)
		case "rejected":
			s.log(traffic.WriteSent, "", bill)
			s.log(traffic.WriteRejected, "INVALID_RECORD", bill)
		case "commit", "dropped-commit":
			_, file, line, _ := runtime.Caller(0) // a secret of the source
			stack := []traffic.Frame{{Function: "main.main", File: file, Line: line, Users: true}}
			s.log(traffic.CommitSent, "", traffic.Event{Range: traffic.Range{Topic: "orders", To: at.To}, Dropped: word != "commit", Stack: stack})
		case "latest":
			s.log(traffic.Began, traffic.AtLatest, traffic.Event{Range: traffic.Range{Topic: "orders", From: at.To}})
		case "early": // the next order shows the program's habit
			s.order++
			s.play("feed fetch commit call write")
		case "status-500":
			s.Log(traffic.Event{Step: traffic.Step{Kind: traffic.Responded, Process: &traffic.Process{Name: "payments"}, Text: "billing"}, Status: 500})
		case "status-200":
			s.Log(traffic.Event{Step: traffic.Step{Kind: traffic.Responded, Process: &traffic.Process{Name: "payments"}, Text: "billing"}})
		case "long-call":
			s.log(traffic.SentToService, "payments", traffic.Event{Value: strings.Repeat("x", traffic.MaxEventBytes)})
		case "start":
			s.process = s.Start("billing")
		case "other-group":
			s.process = s.Start("audit")
		case "print":
			s.log(traffic.Printed, "", traffic.Event{Value: "\x1b]0;title\a" + strings.Repeat(value, 100)})
		case "exit":
			s.End(s.process, true, nil)
		default:
			s.log(traffic.FaultInjected, word, traffic.Event{Fault: traffic.Fault{Target: "billing"}})
			if word == "crash" {
				s.process = s.Start("billing")
			}
		}
	}
}

func explain(words, failure string) *explanation.Explanation {
	s := &script{History: traffic.New(traffic.Config{Story: true})}
	s.process = s.Start("billing")
	for ; s.order < 4; s.order++ {
		s.play("feed fetch call status-200 write commit")
	}
	s.play("feed " + words)
	return sequence.Build(Find(s.Snapshot(), Failure{Text: failure, Stuck: strings.HasPrefix(failure, "waited")}))
}

func TestFind_NamesOnlyACauseThatTheHistorySupports(t *testing.T) {
	for _, c := range []struct{ words, failure, kind, cause string }{
		{"fetch commit crash early", "order 4 is missing", "lost", "commit comes before the work"},
		{"fetch commit crash early", "4 of 5 are charged", "lost", "commit comes before the work"},
		{"fetch commit crash early", "order 2 has a wrong price", "unknown", ""},
		{"fetch commit crash early", "some order was charged twice", "unknown", ""},
		{"fetch call commit crash early", "order 4 has no bill", "partial", "commit comes before the write"},
		{"fetch call rejected commit", "order 4 has no bill", "partial", "INVALID_RECORD"},
		{"fetch crash fetch commit", "order 4 is missing", "lost", "marks work as done"},
		{"fetch crash fetch call reset commit", "order 4 is missing", "partial", "an error that it ignores"},
		{"fetch crash fetch slow-disk commit", "order 4 is missing", "lost", "marks work as done"},
		{"fetch pause commit call", "order 4 is missing", "partial", "commit comes before the work"},
		{"fetch commit", "the total is wrong", "unknown", ""},
		{"fetch commit", "order 4 is missing", "lost", ""},
		{"fetch call write commit crash", "order 4 is missing", "unknown", ""},
		{"fetch call write commit crash", "the total is wrong", "unknown", ""},
		{"crash latest", "the total is wrong", "skipped", "latest offset"},
		{"commit crash latest", "order 4 is missing", "skipped", "beyond the records"},
		{"fetch call dropped-commit crash fetch call write commit", "order 4 was charged 2 times", "duplicate", "not idempotent"},
		{"fetch call crash fetch call write commit", "the total is wrong", "unknown", ""},
		{"fetch call crash fetch call write commit", "order 4 is missing", "unknown", ""},
		{"fetch call reset call write commit", "order 4 was charged twice", "duplicate", "repeated a call"},
		{"reset exit", "waited 2m for the group", "stall", "status 0"},
		{"reset exit start exit", "waited 2m for the group", "stall", ""}, // RestartAlways
		{"reset exit other-group fetch commit", "waited 2m for the group", "stall", "status 0"},
		{"fetch commit crash", "order 4 is missing", "lost", ""}, // each other order was committed after its work
		{"fetch call status-500 write commit", "order 4 is missing", "partial", "had not succeeded"},
		{"fetch commit crash early", "Error Trace: a.go:1001\nError: expected: 1002\nTest: duplicates", "lost", "before the work"},
		{"fetch commit crash early", "called 3 times, want 4", "lost", "before the work"},
		{"latest", "the total is wrong", "unknown", ""},
		{"fetch reset", "waited 2m for the group", "stall", ""},
	} {
		e := explain(c.words, c.failure)
		require.Equal(t, c.kind, e.Kind, c)
		require.Contains(t, e.Cause, c.cause, c)
		require.Equal(t, c.cause == "", e.Cause == "", "%v: %s", c, e.Cause)
		if c.kind != explanation.Unknown {
			require.EqualValues(t, 4, e.Record.Offset, c)
		}
	}
}

func TestFind_ClaimsNoArrivalForACallThatIsCutOff(t *testing.T) {
	const claim = "It has reached payments, but not bills."
	require.Contains(t, explain("fetch call commit", "order 4 has no bill").Facts, claim)
	e := explain("fetch long-call commit", "order 4 has no bill")
	require.NotContains(t, e.Facts, claim)
	require.Equal(t, traffic.Lost, e.Kind)
}

func TestFind_NamesNoSuspectInAnIncompleteHistory(t *testing.T) {
	e := explain("fetch "+strings.Repeat("commit ", traffic.MaxEvents)+"crash", "order 4 is missing")
	require.Nil(t, e.Record)
	require.Contains(t, e.Facts[0], "incomplete")
}

func TestExplanation_IsBoundedAndHasDataOnlyOnRequest(t *testing.T) {
	e := explain("fetch commit "+strings.Repeat("print crash ", 500)+"early", "order 4 is missing")
	plain, err := json.Marshal(e.WithoutData())
	require.NoError(t, err)
	whole, err := json.Marshal(e)
	require.NoError(t, err)
	for _, private := range []string{"pizza", "order 3", "title", "a secret of the source"} {
		require.Contains(t, string(whole), private)
		require.NotContains(t, string(plain), private)
	}
	require.Contains(t, string(plain), "committed the record at offset 4 of orders-0, and crashed before it called payments")
	require.NotContains(t, string(whole), `\u001b`)
	require.Less(t, len(whole), 32<<10)
	require.LessOrEqual(t, len(e.Text()), 13)
}

func FuzzIndex_FindsWhatAComparisonFinds(f *testing.F) {
	for _, text := range []string{"order 1", "order 12", "order 1.2", "(order 1).", "reorder 1", "\xffé order 1"} {
		f.Add(`{"id":"order 1","name":"Zoë"}`, text)
	}
	f.Fuzz(func(t *testing.T, value, text string) {
		r := &record{marks: partsOf(traffic.Event{Value: value})}
		require.Equal(t, r.isIn(text), len(newIndex(traffic.Events{{Value: text}}).find(r)) == 1)
	})
}

func TestContainsWhole(t *testing.T) {
	for text, want := range map[string]bool{"order 1.": true, "order 12, order 1": true, "order 12": false, "order 1.2": false, "reorder 1": false} {
		require.Equal(t, want, containsWhole(text, "order 1"), text)
	}
}
