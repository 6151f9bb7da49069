package metadata

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestThrottledReplicas(t *testing.T) {
	for text, has := range map[string]bool{"": false, "*": true, "1:2": true, "0:0, 01:2,": true, "11:2,1:22,2:1": false} {
		list, ok := parseThrottledReplicas(text)
		require.True(t, ok, text)
		require.Equal(t, has, list.Has(1, 2), text)
	}
	for _, text := range []string{"1", "1:", "-1:2", "*,1:2", "1:2:3"} {
		require.ErrorIs(t, ValidateTopicConfig("leader.replication.throttled.replicas", text), ErrInvalidConfig, text)
	}
}

// A longer value could be written to a snapshot, but not be read from it.
func TestAListOfReplicasDoesNotGrowWithoutLimit(t *testing.T) {
	const name = "leader.replication.throttled.replicas"
	more := ResourceChange{ConfigResource{TopicScope, "orders"}, []ConfigChange{{name, AppendConfig, "1:2"}}}
	_, err := more.Alter(map[string]string{name: strings.Repeat("0:1,", maxLongConfigValue/4)})
	require.ErrorContains(t, err, "would have")
}

func FuzzThrottledReplicas(f *testing.F) {
	f.Add("0:1, 02:3,")
	f.Fuzz(func(t *testing.T, text string) {
		list, _ := parseThrottledReplicas(text)
		again, ok := parseThrottledReplicas(string(list))
		require.True(t, ok)
		require.Equal(t, list, again)
	})
}
