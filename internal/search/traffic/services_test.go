package traffic

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCheck_ExpectsARequestInAllPlacesOrNone(t *testing.T) {
	for _, c := range []struct {
		accepted     bool
		places, kind string
	}{
		{true, "table topic", ""}, {true, "table", Lost}, {true, "", Lost},
		{false, "table topic", ""}, {false, "topic", Lost}, {false, "", ""},
		{true, "dead", ""}, {true, "table dead", ""}, {false, "table topic topic", Duplicate},
	} {
		h := New(Config{All: []string{"table", "topic"}, DeadLetters: []string{"dead"}})
		h.Feed(Input{Number: 1, Request: true})
		if c.accepted {
			h.NoteRecords(Accepted, nil, "", 1)
		}
		for place := range strings.FieldsSeq(c.places) {
			h.AddResult(place, place, 1)
		}
		kind, _ := h.Snapshot().Records.Check(Once)
		require.Equal(t, c.kind, kind, c)
	}
}

func TestExplain_NamesTheProgramThatLastHadTheRecord(t *testing.T) {
	h := New(Config{Pipeline: true})
	h.Feed(Input{Number: 1, Request: true})
	shop, relay := h.Start("shop"), h.Start("relay")
	h.NoteRecords(Requested, shop, "", 1)
	h.NoteRecords(SentToService, shop, "db", 1)
	h.NoteRecords(ReadFromService, relay, "db", 1)
	h.NoteRecords(Accepted, shop, "", 1)
	actor{h, relay}.end("crash")
	s := h.Snapshot()
	program, action := s.Records[0].Holder()
	require.Equal(t, "relay got it from db", program+" "+action)
	_, cause := s.Explain(Lost, s.Records[0], Habits{})
	require.Contains(t, cause, "relay took the record from db")
}

func TestCheck_TakesNoDeadLetterForADuplicate(t *testing.T) {
	h := New(Config{DeadLetters: []string{"dead"}})
	h.Feed(Input{Number: 1})
	h.AddResult("table", "table", 1)
	h.AddResult("dead", "dead", 1)
	kind, _ := h.Snapshot().Records.Check(Once)
	require.Empty(t, kind)
}

func TestHolder_IsTheReaderThatHasEnded(t *testing.T) {
	h := New(Config{Input: "orders", Pipeline: true})
	h.Feed(Input{Number: 1})
	actor{h, h.Start("mailer")}.fetch(0).commit().end("crash")
	actor{h, h.Start("audit")}.fetch(0).commit()
	s := h.Snapshot()
	_, cause := s.Explain(Lost, s.Records[0], Habits{})
	require.Contains(t, cause, "mailer ended while it had the record")
}

func TestSteps_OfOneKindDoNotDisplaceOthers(t *testing.T) {
	h := New(Config{Input: "orders", Pipeline: true})
	h.Feed(Input{Number: 1})
	audit := h.Start("audit")
	for range 1000 {
		h.NoteRecords(CalledService, audit, "db", 1)
	}
	actor{h, h.Start("mailer")}.fetch(0).commit().end("crash")
	actor{h, audit}.fetch(0).commit()
	s := h.Snapshot()
	_, cause := s.Explain(Lost, s.Records[0], Habits{})
	require.Contains(t, cause, "mailer ended while it had the record")
	require.Less(t, len(s.Records[0].Steps), 2*maxRecordSteps)
}
