package fold

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestText_IndentsWrappedLinesToTheLastColumn(t *testing.T) {
	require.Equal(t, "1 ms  broker 2 is\n      killed\n\nshort\n", Text("1 ms  broker 2 is killed\n\nshort\n", 20))
}

func FuzzTextFitsAndLosesNothing(f *testing.F) {
	f.Add("── a heading\twith averylongwordinit  and a column   \n", uint8(9))
	f.Add("   narrow", uint8(0))
	f.Fuzz(func(t *testing.T, text string, width uint8) {
		folded := Text(text, int(width))
		for line := range strings.SplitSeq(folded, "\n") {
			require.LessOrEqual(t, len([]rune(line)), max(int(width), 1))
		}
		letters := func(s string) string { return strings.Join(strings.Fields(string([]rune(s))), "") }
		require.Equal(t, letters(text), letters(folded))
	})
}
