package external

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/search/traffic"
)

func TestPass_WarnsIfOnePlaceCanHideALossInAnother(t *testing.T) {
	for _, c := range []struct {
		all     bool
		records string // the places of each
		warning string
	}{
		{false, "topic:events, topic:events check", "--all expects each record in all"},
		{false, "topic:events, topic:events", "no run had a result in the output of --check"},
		{false, "topic:events, check", ""},
		{false, "topic:events topic:failed, check", ""},
		{true, "topic:events check", ""},
	} {
		o := Defaults()
		o.Outputs, o.DeadLetters = []string{"topic:events", "check:true"}, []string{"topic:failed"}
		o.All = c.all
		s := newSearch(o, nil)
		var err error
		s.outputs, err = o.outputs()
		require.NoError(t, err)
		for places := range strings.SplitSeq(c.records, ",") {
			record := traffic.Record{Results: traffic.Results{Places: strings.Fields(places)}}
			s.count(result{history: traffic.Snapshot{Records: traffic.Records{record}}})
		}
		s.report.Faults["crash"] = 1
		require.NoError(t, s.checkCoverage())
		warnings := strings.Join(s.report.Warnings, "\n")
		require.Contains(t, warnings, c.warning, c)
		require.Equal(t, c.warning == "", warnings == "", warnings)
		require.Equal(t, !c.all, strings.Contains(strings.Join(s.untried(), "\n"), "--all"), c)
	}
}
