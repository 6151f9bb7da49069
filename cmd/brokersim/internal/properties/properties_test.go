package properties

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const sample = `# a comment does not continue \
a=1

  ! another comment
b : two words  
c 3
d=x,\
   y
e\ f=C:\\dir\\
g=\u00e9\ud83d\ude00\t\=
h=\

i
`

func TestRead_AsEditorsSaveAFile(t *testing.T) {
	want := []Property{
		{"a", "1", 2}, {"b", "two words", 5}, {"c", "3", 6}, {"d", "x,y", 7}, {"e f", `C:\dir\`, 9}, {"g", "é😀\t=", 10}, {"h", "", 11}, {"i", "", 13},
	}
	for name, text := range map[string]string{
		"plain":            sample,
		"CRLF and a BOM":   "\ufeff" + strings.ReplaceAll(sample, "\n", "\r\n"),
		"CR":               strings.ReplaceAll(sample, "\n", "\r"),
		"CR and a last LF": strings.ReplaceAll(sample, "\n", "\r") + " \n",
		"LF and then CR":   strings.Replace(strings.ReplaceAll(sample, "\n", "\r"), "\r", "\n", 1),
		"stray spaces":     strings.ReplaceAll(sample, "\n", " \t\n\u00a0"),
		"no last newline":  strings.TrimSpace(sample),
		"UTF-16":           "\xff\xfe" + strings.Join(strings.Split(sample, ""), "\x00") + "\x00",
	} {
		got, err := Read("f", strings.NewReader(text))
		require.NoError(t, err, name)
		require.Equal(t, want, got, name)
	}
}

func TestRead_NamesTheLineOfAMistake(t *testing.T) {
	_, err := Read("f", strings.NewReader("a=1\r\n\r\nb=C:\\users"))
	require.ErrorContains(t, err, `f:3: \u must be followed`)
	_, err = Read("f", strings.NewReader(strings.Repeat("\n", maxFileBytes+1)))
	require.ErrorContains(t, err, "at most 1 MiB")
}

func FuzzRead(f *testing.F) {
	f.Add(sample)
	f.Add("a=\\u12")
	f.Fuzz(func(t *testing.T, text string) {
		all, err := Read("f", strings.NewReader(text))
		if err != nil {
			require.True(t, strings.HasPrefix(err.Error(), "f:"), err)
		}
		last := 0
		for _, p := range all {
			require.Greater(t, p.Line, last)
			last = p.Line
		}
	})
}
