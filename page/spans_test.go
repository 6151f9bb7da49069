package page

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestSpans_BehaveLikeASetOfOffsets(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var set spans
		model := map[int64]bool{}
		some := func() (s span, held int64) {
			s.first = rapid.Int64Range(0, 40).Draw(t, "first")
			s.next = s.first + rapid.Int64Range(1, 8).Draw(t, "length")
			for offset := s.first; offset < s.next; offset++ {
				if model[offset] {
					held++
				}
			}
			return s, held
		}
		for range 12 {
			s, held := some()
			require.Equal(t, s.next-s.first-held, set.add(s))
			for offset := s.first; offset < s.next; offset++ {
				model[offset] = true
			}
			s, held = some()
			require.Equal(t, held, set.count(s))
		}
	})
}

func TestPrintable_CutsTextBetweenCharactersAndShowsBinaryInHex(t *testing.T) {
	require.Equal(t, "order-1", printable([]byte("order-1"), 8))
	require.Equal(t, "ääää…", printable([]byte("äääää"), 9))
	require.Equal(t, "0x00ff", printable([]byte{0, 255}, 8))
	require.Equal(t, "0x80808080…", printable([]byte("\x80\x80\x80\x80\x80\x80\x80\x80\x80"), 8))
}
