package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/search/external"
)

func samplesIn(t *testing.T, content, tokenField string) ([]string, error) {
	path := filepath.Join(t.TempDir(), "orders.json")
	require.NoError(t, os.WriteFile(path, []byte(content), 0o666))
	return readSamples(path, tokenField, "key-{key}")
}

func TestReadSamples_ReadsFilesAsPeopleSaveThem(t *testing.T) {
	const lines = "{\"id\":7,\"item\":\"<tea>\"}\n{\"id\":\"x\"}\n"
	utf16 := "\xff\xfe" + strings.Join(strings.Split(lines, ""), "\x00") + "\x00"
	for _, content := range []string{
		lines, utf16, "\ufeff" + strings.ReplaceAll(lines, "\n", "\r\n \r\n"),
		"[\n  {\"id\": 7, \"item\": \"<tea>\"},\n  {\"id\": \"x\"}\n]",
		"{\n  \"id\": 7,\n  \"item\": \"<tea>\"\n}\n{\n  \"id\": \"x\"\n}\n",
	} {
		samples, err := samplesIn(t, content, "id")
		require.NoError(t, err, content)
		require.Equal(t, []string{`{"id":{token},"item":"<tea>"}`, `{"id":"{token}"}`}, samples, content)
	}
	for content, field := range map[string]string{
		`[{"order": {"id": {token}}}]`: "", "{\n\"order\": {\"id\": {token}}\n}": "", `{"order": {"id": -3}}`: "order.id",
	} {
		samples, err := samplesIn(t, content, field)
		require.NoError(t, err, content)
		require.Equal(t, []string{`{"order":{"id":{token}}}`}, samples, content)
	}
	samples, err := samplesIn(t, "{token},tea\n{\"id\": {token}}", "")
	require.NoError(t, err)
	require.Equal(t, []string{"{token},tea", `{"id": {token}}`}, samples)
}

func TestReadSamples_NamesTheLineAndTheRemedy(t *testing.T) {
	for _, c := range [][3]string{
		{"{token}\n\ntea", "", "line 3: the record has no token"},
		{"{\"order\": 1, \"at\": 2}", "id", `line 1: the record has no field "id" for --token-field; its fields are: at, order`},
		{"[\n{\"id\": 1},\n\n]", "id", "line 4: this is not valid JSON"},
		{"{\"id\": 1}\ntea", "id", "line 2: --token-field needs a JSON object"},
		{`[{"id": 1}, 3]`, "id", "sample 2: --token-field needs a JSON object"},
		{"[]", "id", "has no samples"},
		{"", "", "has no samples"},
		{strings.Repeat("x", maxSampleBytes+1), "", "line 1: a record can have at most 512 KiB"},
	} {
		_, err := samplesIn(t, c[0], c[1])
		require.ErrorContains(t, err, c[2])
	}
}

func TestPrintReport_KeepsAProgramsOutputText(t *testing.T) {
	var out, errs strings.Builder
	printReport(&out, &errs, external.Report{Verdict: "error", Output: []string{"\x1b]0;title\a"}})
	require.Contains(t, errs.String(), "title")
	require.NotContains(t, errs.String(), "\x1b")
}
