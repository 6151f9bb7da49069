package page

import (
	"bytes"
	"io/fs"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

// With CRLF in the page, a browser would compute other hashes than the policy has, and block the scripts.
func TestAssemble_GivesTheSamePageFromACheckoutWithCRLF(t *testing.T) {
	names, err := fs.Glob(assets, "assets/*")
	require.NoError(t, err)
	converted := fstest.MapFS{}
	for _, name := range names {
		text, err := fs.ReadFile(assets, name)
		require.NoError(t, err)
		text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
		converted[name] = &fstest.MapFile{Data: bytes.ReplaceAll(text, []byte("\n"), []byte("\r\n"))}
	}
	want, err := assemble(assets, []byte("{}"))
	require.NoError(t, err)
	got, err := assemble(converted, []byte("{}"))
	require.NoError(t, err)
	require.NotContains(t, string(got), "\r")
	require.Equal(t, want, got)
}
