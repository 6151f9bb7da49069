package external

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

const testPrefix = "91212121212"

func token(number int) string { return fmt.Sprintf("%s%04d", testPrefix, number) }

func scan(chunks ...string) (found []int) {
	s := newTokenScanner(testPrefix, func(number int) { found = append(found, number) })
	for _, chunk := range chunks {
		s.Write([]byte(chunk))
	}
	return found
}

func TestTokenScanner_CountsResults(t *testing.T) {
	fill := strings.NewReplacer("A", token(1), "B", token(2))
	for text, want := range map[string][]int{
		"order A: invoice A\n":          {1},
		"A\r\nA\n":                      {1, 1},
		"[A, A, B]":                     {1, 1, 2},
		"[A, B, B]\nB B":                {1, 2, 2, 2},
		"912A":                          {1},
		testPrefix + "00x1 " + token(0): nil,
		"99999999999" + "0001":          nil,
	} {
		require.Equal(t, want, scan(fill.Replace(text)), text)
	}
}

func TestTokenScanner_DoesNotDependOnTheWrites(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		parts := rapid.SliceOf(rapid.SampledFrom([]string{token(1), token(2), testPrefix, "12", "\n", " ", "0"})).Draw(t, "parts")
		text := strings.Join(parts, "")
		var chunks []string
		for rest := text; rest != ""; {
			n := rapid.IntRange(1, len(rest)).Draw(t, "length")
			chunks, rest = append(chunks, rest[:n]), rest[n:]
		}
		require.Equal(t, scan(text), scan(chunks...))
	})
}

func FuzzTokenScanner(f *testing.F) {
	f.Add("a "+token(7)+"\n"+token(8), 5)
	f.Fuzz(func(t *testing.T, text string, cut int) {
		cut = min(max(cut, 0), len(text))
		require.Equal(t, scan(text), scan(text[:cut], text[cut:]))
	})
}

func TestTokensIn_CountsARecordOnce(t *testing.T) {
	var found []int
	tokensIn(testPrefix, func(number int) { found = append(found, number) }, []byte(token(3)), []byte("{\n"+token(3)+",\n"+token(3)+"}"))
	require.Equal(t, []int{3}, found)
}

func makeRecords(n int, change func(*Options)) (records []Record) {
	o := Defaults()
	change(&o)
	m := newRecordMaker(&o, testPrefix)
	for range n {
		records = append(records, m.next())
	}
	return records
}

func TestRecordMaker_KeepsAKeyInOnePartition(t *testing.T) {
	records := makeRecords(5, func(o *Options) { o.Values = []string{"a {token} {number}", "b {token}"} })
	require.Equal(t, Record{5, token(5), 0, 2, "key-1", "a " + token(5) + " 5"}, records[4])
	require.Equal(t, Record{4, token(4), 1, 1, "key-4", "b " + token(4)}, records[3])
	for _, r := range makeRecords(3, func(o *Options) { o.Key = "same" }) {
		require.Equal(t, [2]int64{0, int64(r.Number - 1)}, [2]int64{int64(r.Partition), r.Offset})
	}
}
