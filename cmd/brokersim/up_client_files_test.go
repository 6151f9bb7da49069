package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestClientFiles_LetEveryKindOfUserIn(t *testing.T) {
	for _, flags := range []string{
		`--mechanisms OAUTHBEARER --token-endpoint --user ann:pä"\u\`,
		"--mechanisms OAUTHBEARER --unsecured-tokens --user ann:secret",
		`--mechanisms SCRAM-SHA-256 --mtls --user ann:pä"\u\`,
	} {
		dir := t.TempDir()
		f := startFixture(t, "-n 1 -t orders:1:1 --tls "+dir+" "+flags)
		for _, file := range []string{"ann.properties", "ann.librdkafka.properties"} {
			status, out, errs := runCommand(t.Context(), "topic list --timeout 20s -b "+f.BootstrapServers+" --command-config "+filepath.Join(dir, file), "")
			require.Zero(t, status, "%s, %s: %s", flags, file, errs)
			require.Contains(t, out, "orders")
			require.Empty(t, errs)
		}
		f.end(t)
	}
}

func TestClientFiles_OfDifferentUsersDifferInMoreThanCase(t *testing.T) {
	dir := t.TempDir()
	startFixture(t, "-n 1 --mtls --user ann --user Ann --user ann.librdkafka --user .. --tls "+dir).end(t)
	files, err := os.ReadDir(dir)
	require.NoError(t, err)
	names := map[string]bool{}
	for _, file := range files {
		names[strings.ToLower(file.Name())] = true
	}
	require.Len(t, names, 2+4*3)
	require.FileExists(t, filepath.Join(dir, "ann.pem"))
	require.FileExists(t, filepath.Join(dir, "Ann@2.pem"))
}
