package patterns

import (
	"regexp"
	"regexp/syntax"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
)

// Each expression ends in a syntax error, so another message shows that the parser has not run.
func TestCompile_RejectsCostlyExpressionsBeforeParsing(t *testing.T) {
	for regex, want := range map[string]string{
		strings.Repeat("a", maxBytes):                                "bytes",
		strings.Repeat(`\pL`, 60) + strings.Repeat(`\PL`, 60):        "Unicode classes",
		"[" + strings.Repeat(`\p{Lu}`, 101) + "]":                    "Unicode classes",
		"(?i)" + strings.Repeat(`[B-\x{1E942}]`, 3):                  "ignores case",
		"(?si:" + strings.Repeat(`[B-\x{0000001E942}]`, 3):           "ignores case",
		"(?i-s)[" + strings.Repeat("B-\U0001E942", 3) + "]":          "ignores case",
		"(?i)" + strings.Repeat(`[--\x{FFFF}]`, 4):                   "ignores case",
		"(?i)[" + strings.Repeat(`A-\777A-\xFF`, 1000) + "]":         "ignores case",
		strings.Repeat("(?:", 500) + strings.Repeat("a|bc)", 500):    "nested groups",
		strings.Repeat(`(?s:[)]\)`, 500) + strings.Repeat(".)", 500): "nested groups",
	} {
		_, err := CompileSubscription(regex + "(")
		require.ErrorIs(t, err, metadata.ErrInvalidRegularExpression)
		require.ErrorContains(t, err, want)
	}
}

func TestCompile_AcceptsOrdinaryExpressions(t *testing.T) {
	for _, regex := range []string{
		`(?i)ORDERS-\d+`, `\pL+-\p{Nd}`, `(?i)[a-zа-я]+-[\x00-\x{10FFFF}]`, `[^.]+`, `\Qorders-1`, `\Qorders\E-1|x\\Q`,
		"(?i)" + strings.Repeat(`bills-\d-|`, 3000) + "orders-1", strings.Repeat(`(?:bills-[a-z]\d)|`, 1000) + "orders-1",
	} {
		re, err := CompileSubscription(regex)
		require.NoError(t, err)
		require.True(t, re.MatchString("orders-1"), regex)
		require.False(t, re.MatchString("old.orders-1.dlq"), regex)
	}
}

func FuzzCompile(f *testing.F) {
	for _, seed := range []string{`a|ab`, `\Qa\`, `\\Q`, `\Q\\E`, `\Qa\E\Q)`, `a)|(b`, `(?i)[a-\x{`, `(?m)a$`, `(?i)-`, `a|`} {
		f.Add(seed, "a")
		f.Add(seed, "ab")
	}
	f.Fuzz(func(t *testing.T, regex, name string) {
		re, err := CompileSubscription(regex)
		if len(regex) > maxBytes || CheckCost(regex) != nil {
			require.Error(t, err)
			return
		}
		parsed, invalid := syntax.Parse(regex, syntax.Perl)
		if invalid != nil || countTerms(parsed) > maxTerms {
			require.Error(t, err)
			return
		}
		if len(regex) > 500 { // The anchors may take it beyond the parser's limit of nesting.
			return
		}
		require.NoError(t, err)
		plain := regexp.MustCompile(regex)
		plain.Longest()
		at := plain.FindStringIndex(name)
		require.Equal(t, at != nil && at[0] == 0 && at[1] == len(name), re.MatchString(name))
	})
}
