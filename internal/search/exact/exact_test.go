package exact

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCompare(t *testing.T) {
	run := Report{Steps: 7, Digest: 1}
	for _, c := range []struct {
		first, second Report
		want          string
	}{
		{Report{}, Report{}, `not exact: the seed decides the order of goroutines only under "brokersim test"`},
		{run, run, "was exact: both runs took the same 7 steps"},
		{run, Report{Steps: 7, Digest: 1, Disturbances: 1}, "the same 7 steps, but the next one may not: something outside"},
		{Report{Steps: 7, Digest: 2, Disturbances: 1}, run, "not exact: something outside"},
		{run, Report{Steps: 7, Digest: 2}, "not exact (7 steps, then 7): the test depends on something other than its seed"},
		{run, Report{Steps: 9, Digest: 1}, "not exact (7 steps, then 9)"},
	} {
		require.Contains(t, Compare(c.first, c.second), c.want)
	}
}
