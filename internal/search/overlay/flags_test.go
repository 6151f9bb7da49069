package overlay

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCut(t *testing.T) {
	for _, c := range []struct{ args, goflags, value, rest string }{
		{"./... -v", "", "", "./... -v"},
		{"-tags a,b ./...", "", "a,b", "./..."},
		{"./... --tags=a -v -tags b", "-tags=c", "b", "./... -v"},
		{"-v", `-race '-tags=a b' "-ldflags=-s -tags=c"`, "a b", "-v"},
		{"-tags=", "-tags=a", "", ""},
		{"-tagsfile x -args -tags a", "", "", "-tagsfile x -args -tags a"},
		{"-v -tags", "", "", "-v -tags"}, // go test reports the missing value
	} {
		value, rest := testArgs(strings.Fields(c.args)).cut("tags", c.goflags)
		require.Equal(t, c.value, value, c.args)
		require.Equal(t, c.rest, strings.Join(rest, " "), c.args)
	}
}

func TestAddTag(t *testing.T) {
	for tags, want := range map[string]string{"": "x", "a,b": "a,b,x", "a b": "a,b,x", "x,a": "x,a"} {
		require.Equal(t, want, addTag(tags, "x"))
	}
}

func TestQuoteGoFlag(t *testing.T) {
	for _, flag := range []string{"-overlay=/a/b", `-overlay=C:\Users\Ann Lee\o.json`, "-overlay=/o'brien's files"} {
		require.Equal(t, testArgs{"-v", flag}, splitGoFlags("-v "+quoteGoFlag(flag)))
	}
}

func FuzzCut(f *testing.F) {
	f.Add("-C dir -tags a --tags=b -args -tags", `'-tags=a b' "`)
	f.Fuzz(func(t *testing.T, line, goflags string) {
		dirFlag, _, args := testArgs(strings.Fields(line)).splitDir()
		require.Len(t, strings.Fields(line), len(dirFlag)+len(args))
		_, rest := args.cut("tags", goflags)
		at, _, _ := rest.next("tags", 0)
		require.Equal(t, -1, at)
	})
}
