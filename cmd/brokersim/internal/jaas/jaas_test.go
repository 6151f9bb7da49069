package jaas

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParse(t *testing.T) {
	for options, password := range map[string]string{
		`password="a b";`:                         "a b",
		`password = 'a"b'`:                        `a"b`,
		`password=a/b{c};`:                        "a/b{c}",
		`password="new" /* password="old" */;`:    "new",
		`password=new/* password=old */;`:         "new",
		`password="new"; // password="old"`:       "new",
		"// password=old\npassword=new;":          "new",
		`password="/* a // b; password=c";`:       "/* a // b; password=c",
		`password="\"\\\t\q\101\400" other="b" ;`: "\"\\\tqA 0",
	} {
		entries, err := Parse("a.Module REQUIRED " + options)
		require.NoError(t, err, options)
		require.Len(t, entries, 1, options)
		require.Equal(t, password, entries[0].Options["password"], options)
	}
}

func TestParse_ErrorsHaveNoPassword(t *testing.T) {
	for text, want := range map[string]string{
		`M required password="tulip`:     "quote is not closed",
		`M required password=a tulip;`:   "option 2",
		`M required password=tulip==;`:   `contains "="`,
		`M required password=“tulip”;`:   "typographic",
		`M required /* password=tulip;`:  "comment",
		`M password=tulip;`:              "required",
		`'M required password="tulip";'`: "around the whole",
	} {
		_, err := Parse(text)
		require.ErrorContains(t, err, want, text)
		require.NotContains(t, err.Error(), "tulip")
	}
}

func TestParseFile(t *testing.T) {
	entries, err := ParseFile("\ufeffKafkaServer {\r\n  M required // the users\r\n  user_ann=\"a\";\r\n};\r\nClient{ N optional; };")
	require.NoError(t, err)
	require.Equal(t, []Entry{{"KafkaServer", "M", map[string]string{"user_ann": "a"}}, {"Client", "N", map[string]string{}}}, entries)
}

func TestParse_EveryLineEndingEndsAComment(t *testing.T) {
	for _, ending := range []string{"\n", "\r\n", "\r"} {
		entries, err := Parse("M required // the users" + ending + "user_ann=a;\n")
		require.NoError(t, err, "%q", ending)
		require.Equal(t, []Entry{{"", "M", map[string]string{"user_ann": "a"}}}, entries, "%q", ending)
	}
}

func FuzzParse(f *testing.F) {
	for _, seed := range []string{`S { M required a="b\1" /* c */ d='e'; };`, "\\\"\n\xff", "a=//"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = Parse(text)
		_, _ = ParseFile(text)
		entries, err := Parse("M required password=" + Quote(text) + ";")
		require.NoError(t, err)
		require.Equal(t, text, entries[0].Options["password"])
	})
}
