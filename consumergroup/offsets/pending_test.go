package offsets

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
)

// Each letter is a record: c a plain commit, - a tombstone, a and b commits in two transactions, A and B
// their commit markers, X the abort of a. Every commit is of the offset at which it stands.
func TestOffsetsInTransactions(t *testing.T) {
	place := metadata.TopicPartition{Topic: "orders"}
	for log, want := range map[string]struct {
		offset   int64
		unstable bool
	}{
		"ca": {0, true}, "caA": {1, false}, "caX": {0, false}, "caaA": {2, false}, "caXA": {0, false}, "caB": {0, true},
		"acA": {1, false}, "abBA": {1, false}, "abA": {0, true}, "ca-": {-1, false}, "ca-A": {-1, false}, "a-aA": {2, false},
	} {
		var table Table
		for i, letter := range log {
			at := int64(i)
			switch r := (Record{Group: "g", TopicPartition: place, Commit: &Commit{Offset: at}}); letter {
			case 'c':
				table.Take(r, at)
			case '-':
				table.Take(Record{Group: "g", TopicPartition: place}, at)
			case 'a', 'b':
				table.Hold(r, at, int64(letter-'a'))
			case 'X':
				table.End(metadata.Marker{}, at)
			default:
				table.End(metadata.Marker{Producer: metadata.Producer{ID: int64(letter - 'A')}, Commit: true}, at)
			}
			table.Forget(at + 1)
		}
		got, ok := table.Get("g", place)
		if !ok {
			got.Offset = -1
		}
		require.Equal(t, want.offset, got.Offset, log)
		require.Equal(t, want.unstable, table.Unstable("g")[place], log)
		gone := Age{Topic: func(string) (metadata.UUID, bool) { return metadata.UUID{}, false }}
		require.Equal(t, ok && !want.unstable, len(table.Expired("g", nil, gone)) == 1, log)
	}
}
