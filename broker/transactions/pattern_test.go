package transactions

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCompilePattern_RejectsWhatIsCostlyToParse(t *testing.T) {
	_, err := compilePattern(new("(?i)" + strings.Repeat(`[B-\x{1E942}]`, 5)))
	require.ErrorContains(t, err, "ignores case")
	_, err = compilePattern(new("(?i)billing-[a-zа-я]+"))
	require.NoError(t, err)
}
