package logdir

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
)

func TestDeleteDirName(t *testing.T) {
	for _, tp := range []metadata.TopicPartition{{Topic: "orders", Partition: 0}, {Topic: "a.b-1", Partition: 2}, {Topic: strings.Repeat("x", 249), Partition: 12345}} {
		dir := deleteDirName(tp)
		require.True(t, isDeleteDir(dir), dir)
		require.LessOrEqual(t, len(dir), 255)
		_, isLog := parseLogDir(dir)
		require.False(t, isLog, dir)
	}
	for _, dir := range []string{"orders-0", "orders-delete", "-delete", "my.files-delete", "x-delete-0"} {
		require.False(t, isDeleteDir(dir), dir)
	}
}
