package repotest

import (
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
)

// Each row of docs/limits.md gives a limit and the config or constant that sets it. The documented value must match
// the code.
func TestDocumentedLimits(t *testing.T) {
	defaults := map[string]string{}
	for _, def := range metadata.ConfigDefs() {
		defaults[def.Name] = def.Default
	}
	units := map[string]int64{"MiB": 1 << 20, "GiB": 1 << 30, "minute": 60, "minutes": 60}
	checked := 0
	for line := range strings.Lines(document(t, "docs/limits.md")) {
		cells := strings.Split(strings.TrimSuffix(line, " |\n"), " | ")
		if len(cells) < 3 || !strings.HasPrefix(cells[2], "`") {
			require.NotRegexp(t, `^\| [^|]+ \| [0-9]`, line, "the row names no config or constant")
			continue
		}
		number, unit, _ := strings.Cut(cells[1], " ")
		value, err := strconv.ParseInt(strings.ReplaceAll(number, ",", ""), 10, 64)
		require.NoError(t, err, line)
		value *= max(units[unit], 1)

		setBy := strings.Trim(cells[2], "`")
		file, name, inCode := strings.Cut(setBy, ": ")
		want := defaults[setBy]
		if inCode {
			want = valueOf(t, file, name)
		} else if strings.HasSuffix(setBy, ".ms") {
			value *= 1000
		}
		require.Equal(t, want, strconv.FormatInt(value, 10), line)
		checked++
	}
	require.Greater(t, checked, 20)
}

// valueOf returns the value of a constant; a time is in seconds.
func valueOf(t *testing.T, file, name string) string {
	t.Helper()
	source := document(t, file)
	parsed, err := parser.ParseFile(token.NewFileSet(), file, source, parser.SkipObjectResolution)
	require.NoError(t, err)
	value := ""
	ast.Inspect(parsed, func(n ast.Node) bool {
		if spec, ok := n.(*ast.ValueSpec); ok && spec.Names[0].Name == name && len(spec.Values) == 1 {
			value = source[spec.Values[0].Pos()-1 : spec.Values[0].End()-1]
		}
		return true
	})
	value = strings.NewReplacer("time.Second", "1", "time.Minute", "60", "math.MaxInt16", "32767").Replace(value)
	result, err := types.Eval(token.NewFileSet(), nil, token.NoPos, value)
	require.NoError(t, err, "%s: %s", file, name)
	require.Equal(t, constant.Int, result.Value.Kind())
	return result.Value.ExactString()
}
