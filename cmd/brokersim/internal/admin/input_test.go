package admin

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
)

func read(input string) (texts []string, err error) {
	readLines(strings.NewReader(input), func(l line) bool {
		texts, err = append(texts, string(l.text)), l.err
		return true
	})
	return texts, err
}

func TestReadLines_AcceptsCommonFileFormats(t *testing.T) {
	long := strings.Repeat("x", 200_000)
	for _, form := range []string{" a\n%s\n", " a\r\n%s\r\n", "\ufeff a\n%s", "\n a\n\n%s\n\n", " a\r%s\r", " a\r\r\n%s\r\r\n"} {
		texts, err := read(fmt.Sprintf(form, long))
		require.NoError(t, err)
		require.True(t, slices.Equal([]string{" a", long}, texts), "%q", form)
	}
	texts, err := read("\xff\xfea\x00\n\x00b")
	require.Equal(t, "a", texts[0])
	require.ErrorContains(t, err, "line 2: the input is UTF-16")
}

func FuzzLinesAreShownAsText(f *testing.F) {
	f.Add("\ufeffa\r\n\x1b[2J\u009b\xff\u202e\n")
	f.Fuzz(func(t *testing.T, input string) {
		texts, _ := read(input)
		for _, text := range texts {
			if !strings.Contains(input, "\x00") && !strings.Contains(input, "\xfe") { // otherwise it may be UTF-16, which is decoded
				require.Contains(t, input, text)
			}
			require.True(t, utf8.ValidString(EscapeText(text)))
			require.False(t, strings.ContainsFunc(EscapeText(text), unicode.IsControl))
		}
	})
}
