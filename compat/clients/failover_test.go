package clients

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
)

// A send writes a record and waits for its ack. It may be called by several goroutines at once.
type send func(value string) error

var codecs = []string{"none", "gzip", "snappy", "lz4", "zstd"}

// The leader of a partition dies while each client writes with every codec and two members read.
// Everything that was acknowledged is read, and only a producer that is not idempotent may have
// written a record twice.
func TestFailover_AckedRecordsAreRead(t *testing.T) {
	for client, c := range map[string]struct {
		open       func(t *testing.T, addrs []string, codec string) send
		join       join
		idempotent bool
	}{
		"franz-go": {openFranz, joins["franz-go, cooperative"], true},
		"sarama":   {openSarama, joins["sarama, its default"], true},
		"kafka-go": {openKafkaGo, joins["kafka-go"], false},
	} {
		t.Run(client, func(t *testing.T) {
			t.Parallel()
			h := newFixture(t, c.join)
			h.addMember("a")
			h.addMember("b")
			h.awaitShared("a", "b")
			l := startLoad(t, h, c.open)

			old := h.c.Leader(topic, 0)
			l.awaitProgress()
			require.NoError(t, old.Kill())
			require.NoError(t, h.c.Wait(t.Context(), brokersim.NewLeader(topic, 0, old.ID())))
			l.awaitProgress()
			require.NoError(t, old.Start())
			require.NoError(t, h.c.Wait(t.Context(), brokersim.FullISR()))
			l.awaitProgress()
			l.stop()

			h.until("all is read", func() (bool, any) { unread := l.unread(); return len(unread) == 0, unread })
			duplicates := h.countDuplicates()
			t.Logf("acked=%v lost=0 doubled=%d", l.counts(), duplicates)
			if c.idempotent {
				require.Zero(t, duplicates)
			}
		})
	}
}

// countDuplicates returns how many records of the topic repeat an earlier one.
func (f *fixture) countDuplicates() (n int) {
	stored := int64(0)
	for _, p := range f.c.Snapshot().Partitions {
		if p.Topic == topic {
			stored += p.HighWatermark
		}
	}
	cl, err := kgo.NewClient(kgo.SeedBrokers(f.c.Addrs()...), kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	require.NoError(f.t, err)
	defer cl.Close()
	values := map[string]bool{}
	for read := int64(0); read < stored; {
		fetches := cl.PollFetches(f.t.Context())
		require.NoError(f.t, fetches.Err())
		for _, r := range fetches.Records() {
			read++
			if values[string(r.Value)] {
				n++
			}
			values[string(r.Value)] = true
		}
	}
	return n
}

// A load is a client that writes, with a producer for each codec, until it is stopped.
type load struct {
	h    *fixture
	once sync.Once
	end  chan struct{}
	done sync.WaitGroup

	mu    sync.Mutex
	acked map[string][]string // values by codec
}

func startLoad(t *testing.T, h *fixture, open func(t *testing.T, addrs []string, codec string) send) *load {
	l := &load{h: h, end: make(chan struct{}), acked: map[string][]string{}}
	for _, codec := range codecs {
		send := open(t, h.c.Addrs(), codec)
		for writer := range 4 {
			l.done.Go(func() { l.write(codec, fmt.Sprintf("%s %d", codec, writer), send) })
		}
	}
	t.Cleanup(l.stop)
	return l
}

func (l *load) write(codec, name string, send send) {
	for i := 0; ; i++ {
		value := fmt.Sprint(name, " ", i, strings.Repeat(" pizza", 50)) // worth compressing
		if err := send(value); err == nil {
			l.mu.Lock()
			l.acked[codec] = append(l.acked[codec], value)
			l.mu.Unlock()
		}
		select {
		case <-l.end:
			return
		case <-time.After(5 * time.Millisecond): // the load is light
		}
	}
}

func (l *load) stop() {
	l.once.Do(func() { close(l.end) })
	l.done.Wait()
}

// awaitProgress waits until 50 more records with each codec are acknowledged.
func (l *load) awaitProgress() {
	l.h.t.Helper()
	before := l.counts()
	l.h.until("the load goes on", func() (bool, any) {
		now := l.counts()
		return !slices.ContainsFunc(codecs, func(c string) bool { return now[c] < before[c]+50 }), now
	})
}

func (l *load) counts() map[string]int {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := map[string]int{}
	for codec, values := range l.acked {
		n[codec] = len(values)
	}
	return n
}

// unread returns the values that were acknowledged and that no member was given.
func (l *load) unread() (values []string) {
	l.h.mu.Lock()
	defer l.h.mu.Unlock()
	for _, codec := range codecs {
		for _, value := range l.acked[codec] {
			if l.h.seen[value] == 0 {
				values = append(values, value)
			}
		}
	}
	return values
}
