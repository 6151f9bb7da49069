package slab_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/base/slab"
)

func TestSpansOfOneSlabJoinWhereTheyTouch(t *testing.T) {
	s := slab.New(8)
	copy(s.Memory(), "abcdef")
	a, b, c := s.Span(0, 2), s.Span(2, 5), s.Span(5, 6)
	joined, ok := a.Join(b)
	require.True(t, ok)
	require.Equal(t, "abcde", string(joined.Bytes()))
	require.True(t, joined.Shared())
	_, ok = a.Join(c)
	require.False(t, ok, "there is something between")
	_, ok = b.Join(a)
	require.False(t, ok, "the wrong way round")
	other := slab.CopyOf([]byte("abcdef"))
	_, ok = a.Join(other.Span(2, 5))
	require.False(t, ok, "another slab")
	cut := joined.Cut(1, 5)
	require.Equal(t, "bcde", string(cut.Bytes()))
	joined, ok = cut.Join(c)
	require.True(t, ok)
	require.Equal(t, "bcdef", string(joined.Bytes()))
}

func TestBorrowedBytesAreNeverTakenForShared(t *testing.T) {
	b := []byte("abcd")
	first, second := slab.Borrow(b[:2]), slab.Borrow(b[2:])
	require.False(t, first.Shared())
	require.False(t, first.Cut(0, 1).Shared())
	_, ok := first.Join(second)
	require.False(t, ok)
	_, ok = slab.Span{}.Join(slab.Span{})
	require.False(t, ok)
}

// An append to the bytes of a span must not write into what follows them.
func TestSpan_HasNoSpareCapacity(t *testing.T) {
	s := slab.CopyOf([]byte("abcd"))
	_ = append(s.Span(0, 2).Bytes(), 'X')
	b := []byte("abcd")
	_ = append(slab.Borrow(b[:2]).Bytes(), 'X')
	require.Equal(t, "abcd", string(s.Span(0, 4).Bytes()))
	require.Equal(t, "abcd", string(b))
}

func TestOf_HasNoSpareCapacity(t *testing.T) {
	for n := range 100 {
		m := slab.CopyOf(make([]byte, n)).Memory()
		require.Equal(t, [2]int{n, n}, [2]int{len(m), cap(m)})
	}
}

func TestSpansAddUp(t *testing.T) {
	s := slab.CopyOf([]byte("abcd"))
	spans := []slab.Span{s.Span(0, 1), slab.Borrow([]byte("xy")), s.Span(2, 4), {}}
	require.Equal(t, 5, slab.Size(spans))
	require.Equal(t, ">axycd", string(slab.AppendTo([]byte(">"), spans)))
}

// A reused slab is free when its creator and all owners of its spans have released it, in whatever
// order and however the spans were cut and joined on their way.
func TestSlab_ReusedAfterLastRelease(t *testing.T) {
	free := 0
	s := slab.NewReusable(100, func() { free++ })
	for round := range 3 {
		first, second := s.Span(0, 60), s.Span(60, 100)
		require.True(t, first.Shared())
		require.False(t, first.Permanent())
		joined, ok := first.Cut(20, 60).Join(second)
		require.True(t, ok)
		first.Cut(0, 20).GiveBack()
		s.Span(5, 5).GiveBack()
		if round == 0 {
			s.Retire()
			require.Zero(t, free)
			joined.GiveBack()
		} else {
			joined.GiveBack()
			require.Equal(t, round, free)
			s.Retire()
		}
		require.Equal(t, round+1, free)
		s.Renew()
	}
	a := s.Span(0, 10)
	s.Retire()
	a.GiveBack()
	require.Panics(t, func() { a.GiveBack() }, "the memory may have been reused by now")

	lasting := slab.New(10).Span(0, 10)
	require.True(t, lasting.Permanent())
	lasting.GiveBack()
	lasting.GiveBack() // of no consequence
	slab.Borrow([]byte("abc")).GiveBack()
	require.False(t, slab.Borrow([]byte("abc")).Permanent())
}

func TestUnclearedMemoryIsWritableToItsEnd(t *testing.T) {
	for n := range 100 {
		b := slab.Uncleared(n << 5)
		require.Len(t, b, n<<5)
		for i := range b {
			b[i] = byte(i)
		}
		for i := range b {
			require.Equal(t, byte(i), b[i])
		}
	}
}
