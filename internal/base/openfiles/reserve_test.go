package openfiles

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPreallocate_DoesNotGrowTheFile(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "log"))
	require.NoError(t, err)
	defer file.Close()
	_, err = file.WriteString("a batch")
	require.NoError(t, err)
	preallocate(file, 2, 1<<20)
	content, err := os.ReadFile(file.Name())
	require.NoError(t, err)
	require.Equal(t, "a batch", string(content))
}
