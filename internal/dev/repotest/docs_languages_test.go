package repotest

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The Python and Java that docs/other-languages.md shows are from files that the nightly checks run.
func TestOtherLanguages_QuoteCodeThatRuns(t *testing.T) {
	_, blocks := split(document(t, "docs/other-languages.md"))
	for language, sources := range map[string]string{
		"python": document(t, "python/tests/test_failover.py"),
		"java":   document(t, "compat/junit/Brokersim.java") + document(t, "compat/junit/OrdersTest.java"),
	} {
		require.NotEmpty(t, blocks[language], language)
		for part := range strings.SplitSeq(strings.TrimSpace(blocks[language]), "\n\n\n") {
			require.Contains(t, sources, part)
		}
	}
}
