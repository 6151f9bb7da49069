package sharecheck

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Each case follows the same beginning: Ann has locked offsets 0 to 3, and her accept of 2 is stored and confirmed.
func TestChecker(t *testing.T) {
	deadline := time.Unix(30, 0)
	deliver := func(epoch int32, member string, first, last int64) Step {
		return Step{Kind: Delivered, LeaderEpoch: epoch, Member: member, First: first, Last: last, Deliveries: 1, Limit: 5, Deadline: deadline, HighWatermark: 10}
	}
	successor := Step{Kind: Loaded, LeaderEpoch: 1}
	for name, c := range map[string]struct {
		steps []Step
		want  string
	}{
		"a new leader delivers locked records": {[]Step{successor, deliver(1, "bob", 0, 1)}, ""},
		"the start passes final records":       {[]Step{{Kind: Rejected, Member: "ann", Last: 1}, {Kind: Written, First: 3}}, ""},
		"two lock holders":                     {[]Step{deliver(0, "bob", 3, 4)}, "Q1"},
		"a released record is skipped":         {[]Step{{Kind: Released, Member: "ann", Last: 1, Deliveries: 1, Limit: 5}, {Kind: Written, First: 3}}, "Q2"},
		"an accepted record comes again":       {[]Step{successor, deliver(1, "bob", 0, 3)}, "Q3"},
		"a late acknowledgement":               {[]Step{{Kind: Accepted, Member: "ann", Time: deadline}}, "Q4"},
		"another member's acknowledgement":     {[]Step{{Kind: Accepted, Member: "bob"}}, "Q4"},
		"beyond the high watermark":            {[]Step{deliver(0, "bob", 4, 10)}, "Q5"},
		"the start goes back":                  {[]Step{{Kind: Skipped, Last: 1}, {Kind: Written, First: 2}, successor}, "Q5"},
		"an old leader writes":                 {[]Step{successor, {Kind: Writing}, {Kind: Written}}, "Q6"},
		"a last attempt in company":            {[]Step{{Kind: Delivered, First: 4, Last: 4, Deliveries: 5, Limit: 5, Together: 2, HighWatermark: 10}}, "Q7"},
	} {
		t.Run(name, func(t *testing.T) {
			var checker Checker
			beginning := []Step{{Kind: Loaded}, deliver(0, "ann", 0, 3), {Kind: Accepted, Member: "ann", First: 2, Last: 2}, {Kind: Confirmed, First: 2, Last: 2}}
			for _, s := range append(beginning, c.steps...) {
				checker.ShareStep(s)
			}
			if c.want == "" {
				require.Empty(t, checker.Violations())
				return
			}
			require.Len(t, checker.Violations(), 1)
			require.ErrorContains(t, checker.Violations()[0], c.want)
		})
	}
}
