package main

import (
	"io"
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
		words, err := splitWords(line)
		require.NoError(t, err, line)
		require.Equal(t, want, words, line)
	}
	for line, wantText := range map[string]string{
		`"a b`: "close the quote", `“a b`: "close the quote", `"say "hi" now"`: "close the quote",
		`{"id": 2`: "close the bracket", `k:[{"id": 2}`: "close the bracket",
	} {
		_, err := splitWords(line)
		require.ErrorContains(t, err, wantText, line)
	}
}

func TestUp_ReadsAScriptAsEditorsSaveIt(t *testing.T) {
	script := "produce orders {\"id\": 2} a #1 # three records\n# a comment\nheal # nothing\nconsume orders -f <%v>\nquit\n"
	for name, input := range map[string]string{
		"BOM and CRLF": "\ufeff" + strings.ReplaceAll(script, "\n", "\r\n"),
		"CR":           strings.ReplaceAll(script, "\n", "\r"),
		"UTF-16":       "\xff\xfe" + strings.Join(strings.Split(script, ""), "\x00") + "\x00",
	} {
		t.Run(name, func(t *testing.T) {
			s := start(t, "-n 1 --coordinators 1 -t orders:1:1")
			_, err := io.WriteString(s.in, input)
			require.NoError(t, err)
			s.out.waitFor(t, "stopping")
			s.end(t)
			require.Contains(t, s.out.String(), "\n<{\"id\": 2}><a><#1>\n")
			require.Empty(t, s.errs.String())
		})
	}
}

func TestUp_ReportsDamagedUTF16(t *testing.T) {
	s := start(t, "-n 1 --coordinators 1")
	s.send(t, "\xff\xfe\x00\xdca\x00")
	s.errs.waitFor(t, "the input is UTF-16")
	s.end(t)
}

// A search from each unclosed bracket or quote would take many minutes for each of these lines.
func TestSplitWords_TakesLinearTime(t *testing.T) {
	const n = 200_000
	for _, line := range []string{
		strings.Repeat("[", 2*n), strings.Repeat("{ ", n), strings.Repeat("[", n) + `"`, "a" + strings.Repeat(":“", n),
		strings.Repeat("a", n) + strings.Repeat("=="+`"a`, n), strings.Repeat(`"\" `, n),
	} {
		_, err := splitWords(line)
		require.NoError(t, err)
	}
}

func FuzzSplitWords(f *testing.F) {
	for _, line := range []string{`a="b c" {"d": ['}', "\""]} # e`, "k:“a\\” \x93b\x94 [[ \"", `'\`} {
		f.Add(line)
	}
	f.Fuzz(func(t *testing.T, line string) {
		words, _ := splitWords(line)
		require.LessOrEqual(t, len(strings.Join(words, " ")), len(line))
	})
}
