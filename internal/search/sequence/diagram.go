package sequence

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/internal/base/wording"
	"github.com/brokersim/brokersim/internal/search/explanation"
	"github.com/brokersim/brokersim/internal/search/traffic"
)

const (
	kafka      = "Kafka" // the lane of the cluster
	maxRepeats = 3       // how often the diagram shows the same step
	maxMarks   = 9
)

type step = explanation.Step

// A diagram collects the steps.
type diagram struct {
	Case
	steps    []step
	marked   traffic.Events // by mark, from 1
	seen     map[string]int
	previous traffic.Event // of the newest step
}

// again counts something, and reports whether it was counted before.
func (d *diagram) again(parts ...string) bool {
	key := strings.Join(parts, "\n")
	d.seen[key]++
	return d.seen[key] > 1
}

func (d *diagram) add(e traffic.Event) {
	s := d.stepOf(e)
	routine := e.Is(traffic.HeardService, traffic.CalledService) && s.Minor && !e.Dropped
	sameRebalance := e.Is(traffic.Joined) && d.previous.Is(traffic.Joined) && d.previous.Process == e.Process
	if s.Text == "" || routine || sameRebalance || d.mergeIntoWrite(e) {
		return
	}
	s.Seconds, s.Dropped = d.seconds(e.At), e.Dropped
	switch {
	case e.Dropped:
		s = interrupted(s)
	case e.Error != "":
		s.Note, s.Tone = "rejected with "+e.Error, toneIf(!d.again("rejection"))
	case e.Uncertain:
		s.Note = "perhaps for another record"
		s.Minor = len(d.marked) == 0
	}
	if d.mergeRepeat(s) {
		return
	}
	if s.Tone != "" && len(d.marked) < maxMarks {
		d.marked = append(d.marked, e)
		s.Mark = len(d.marked)
	}
	d.steps, d.previous = append(d.steps, s), e
}

// interrupted rewords a step that a fault has prevented, and that the diagram shows after that fault.
func interrupted(s step) step {
	verb, rest, _ := strings.Cut(s.Text, " ")
	verb = strings.TrimSuffix(strings.Replace(verb, "does", "do", 1), "s")
	s.Text = strings.TrimSpace("was about to " + verb + " " + rest)
	s.Note, s.Tone = "", ""
	if s.To != "" {
		s.Note = "that never arrives"
	}
	s.Minor = false
	return s
}

// mergeIntoWrite makes the success of a write a note of its step, if nothing has come between.
func (d *diagram) mergeIntoWrite(e traffic.Event) bool {
	before := d.previous
	same := before.Process == e.Process && before.Write == e.Write && before.Record == e.Record
	if !same || !before.Is(traffic.WriteSent, traffic.WrittenElsewhere) || before.Dropped || e.Dropped {
		return false
	}
	last := &d.steps[len(d.steps)-1]
	switch e.Kind {
	case traffic.Stored:
		last.Note = fmt.Sprintf("stored by %s at offset %d", e.Text, e.From)
	case traffic.WriteAcknowledged, traffic.StoredElsewhere:
		last.Note = strings.TrimPrefix(last.Note+", and acknowledged", ", and ")
	default:
		return false
	}
	return true
}

// mergeRepeat counts a step in the note of its last copy, if the diagram has enough of them.
func (d *diagram) mergeRepeat(s step) bool {
	if s.Tone == explanation.Fault || s.Dropped {
		return false
	}
	key := s.From + " " + s.Text
	d.seen[key]++
	more := d.seen[key] - maxRepeats
	for i, other := range slices.Backward(d.steps) {
		if more > 0 && other.From == s.From && other.Text == s.Text && !other.Dropped {
			d.steps[i].Note = fmt.Sprintf("and at least %s, until %.1f s", wording.Plural(more, "more time"), s.Seconds)
			return true
		}
	}
	return false
}
