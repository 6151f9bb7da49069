package logspipeline

import (
	"fmt"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
)

var levels = []string{"INFO", "WARN", "ERROR"}

// totals count lines by topic and level. They model a database that updates a count and the
// partition's offset atomically.
type totals struct {
	mu    sync.Mutex
	lines map[cell]int
	next  map[brokersim.TopicPartition]int64 // the first offset that is not counted
}

type cell struct{ topic, level string }

func newTotals() *totals {
	return &totals{lines: map[cell]int{}, next: map[brokersim.TopicPartition]int64{}}
}

// count adds a line, unless it has been counted.
func (t *totals) count(r *kgo.Record) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if p := (brokersim.TopicPartition{Topic: r.Topic, Partition: r.Partition}); r.Offset >= t.next[p] {
		level, _, _ := strings.Cut(string(r.Value), " ")
		t.lines[cell{r.Topic, level}]++
		t.next[p] = r.Offset + 1
	}
}

func (t *totals) of(topic, level string) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.lines[cell{topic, level}]
}

// A verdict summarizes the example's results.
type verdict struct {
	Written, Counted int // lines
	Wrong            int // totals
}

func (v verdict) OK() bool { return v.Written > 0 && v.Wrong == 0 }

func (v verdict) String() string {
	return fmt.Sprintf("verdict: written=%d counted=%d wrong-totals=%d", v.Written, v.Counted, v.Wrong)
}

// compare returns a table of the counted and the written totals, and the verdict on them.
func compare(written, counted *totals) (table string, v verdict) {
	var rows []string
	for _, topic := range topics {
		row := fmt.Sprintf("  %-14s", topic)
		for _, level := range levels {
			want, got := written.of(topic, level), counted.of(topic, level)
			row += fmt.Sprintf("   %s %3d of %3d", level, got, want)
			v.Written += want
			v.Counted += got
			if got != want {
				v.Wrong++
			}
		}
		rows = append(rows, row)
	}
	return strings.Join(rows, "\n"), v
}
