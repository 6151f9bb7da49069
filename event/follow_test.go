package event

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

// A reader of Follow misses no event, even if more events are emitted at once than the ring holds.
func TestFollow_MissesNoEvent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := NewLog(4)
		l.Emit(Event{Kind: BrokerStarted})
		all := l.Follow()
		tapped := 0
		l.Tap(func(Event) { tapped++ })
		l.Emit(make([]Event, 100)...)
		done := make(chan []uint64)
		go func() {
			var seen []uint64
			for e := range all {
				seen = append(seen, e.Seq)
			}
			done <- seen
		}()
		synctest.Wait()
		l.Emit(make([]Event, 100)...)
		l.Close()
		seen := <-done
		require.Len(t, seen, 200)
		require.Equal(t, uint64(2), seen[0])
		require.Equal(t, uint64(201), seen[199])
		require.Equal(t, 200, tapped)
	})
}

func TestFollow_ReaderMayStopEarly(t *testing.T) {
	l := NewLog(4)
	all := l.Follow()
	l.Emit(make([]Event, 10)...)
	for range all {
		break
	}
	l.Emit(make([]Event, 10)...) // not buffered, because the reader has stopped
	l.Close()
	for range all {
		t.Fatal("the reader has stopped, but still receives events")
	}
}
