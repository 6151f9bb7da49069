package shell

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSplitWords(t *testing.T) {
	for line, want := range map[string][]string{
		"a  b\u00a0c":                        {"a", "b", "c"},
		`{"id": 2} {"id":  3}`:               {`{"id": 2}`, `{"id":  3}`},
		`{ "a": ["}", {"b": "\" # ]"}] } c`:  {`{ "a": ["}", {"b": "\" # ]"}] }`, "c"},
		`[1, 2] {'a': '}'} {it's: 1}`:        {"[1, 2]", "{'a': '}'}", "{it's: 1}"},
		`ann:{"id": 2} --key={"a": "b=c"}`:   {`ann:{"id": 2}`, `--key={"a": "b=c"}`},
		`ann:"one pizza" k="a b" '' --k='a'`: {`ann:"one pizza"`, "k=a b", "", "--k=a"},
		`:-[ { a`:                            {":-[", "{", "a"},
		`a {"broken":`:                       {"a", `{"broken":`},
		`it's Bob's 5" 6"`:                   {"it's", "Bob's", `5"`, `6"`},
		`"say \"hi\"" "a \" b" 'it\'s'`:      {`say "hi"`, `a " b`, "it's"},
		`"C:\dir\" "%v\n" "a\\b"`:            {`C:\dir\`, `%v\n`, `a\\b`},
		"“a b” ‘c d’ „e f“ “g \"h\"” \x93i j\x94": {"a b", "c d", "e f", `g "h"`, "i j"},
		`“a b"`:                              {"a b"},
		`a #1 b# "#" "c # d" # it's "a note`: {"a", "#1", "b#", "#", "c # d"},
		`{"a": 1} #`:                         {`{"a": 1}`},
		"  # kill 2":                         nil,
		"#kill 2":                            nil,
	} {
		words, err := SplitWords(line)
		require.NoError(t, err, line)
		require.Equal(t, want, words, line)
	}
	for line, wantText := range map[string]string{
		`"a b`: "close the quote", `“a b`: "close the quote", `"say "hi" now"`: "close the quote",
		`{"id": 2`: "close the bracket", `k:[{"id": 2}`: "close the bracket",
	} {
		_, err := SplitWords(line)
		require.ErrorContains(t, err, wantText, line)
	}
}

// A search from each unclosed bracket or quote would take many minutes for each of these lines.
func TestSplitWords_TakesLinearTime(t *testing.T) {
	const n = 200_000
	for _, line := range []string{
		strings.Repeat("[", 2*n), strings.Repeat("{ ", n), strings.Repeat("[", n) + `"`, "a" + strings.Repeat(":“", n),
		strings.Repeat("a", n) + strings.Repeat("=="+`"a`, n), strings.Repeat(`"\" `, n),
	} {
		_, err := SplitWords(line)
		require.NoError(t, err)
	}
}

func FuzzSplitWords(f *testing.F) {
	for _, line := range []string{`a="b c" {"d": ['}', "\""]} # e`, "k:“a\\” \x93b\x94 [[ \"", `'\`} {
		f.Add(line)
	}
	f.Fuzz(func(t *testing.T, line string) {
		words, _ := SplitWords(line)
		require.LessOrEqual(t, len(strings.Join(words, " ")), len(line))
	})
}

func FuzzQuotedTextStaysAsTyped(f *testing.F) {
	f.Add(`{"a": "b  c"}`)
	f.Add("")
	f.Add("it's")
	f.Fuzz(func(t *testing.T, text string) {
		words, err := SplitWords(` {"a":1}  '` + text + `' --key="a b"`)
		if !strings.Contains(text, "'") {
			require.NoError(t, err)
			require.Equal(t, []string{`{"a":1}`, text, "--key=a b"}, words)
		}
	})
}
