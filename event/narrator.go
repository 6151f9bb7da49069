package event

import (
	"fmt"
	"io"
	"iter"
	"slices"
	"time"

	"github.com/brokersim/brokersim/internal/observe/payload"
	"github.com/brokersim/brokersim/metadata"
)

// A Narrator describes events, each with the time since Zero in front. If Zero is not set, time
// counts from the first event that the Narrator describes.
type Narrator struct {
	Zero time.Time
	// Skip lists kinds of events to leave out.
	Skip []Kind
	// Internal includes the routine events (see [Event.Everyday]) of the partitions of internal topics: leader
	// elections, ISR changes and log changes. They are left out by default because there are many such partitions
	// (50 of __consumer_offsets), and they behave like any others.
	Internal bool
}

// Line returns the line for one event, without a newline, or "" if the event is left out.
func (n *Narrator) Line(e Event) string {
	if slices.Contains(n.Skip, e.Kind) || !n.Internal && e.Everyday() {
		return ""
	}
	return n.Say(e.Time, Narrate(e))
}

// Everyday reports whether e is a routine event of an internal topic's partition, such as a clean election or an
// ISR change. Log damage, unclean elections and a change of group coordinator are not routine.
func (e Event) Everyday() bool {
	if !metadata.InternalTopic(e.Topic) {
		return false
	}
	switch e.Kind {
	case LeaderElected, LeaderLost, ISRShrunk, ISRGrown, ELRChanged,
		ReassignmentBegun, ReassignmentCompleted, ReassignmentCancelled, ReplicaRemoved,
		LogRecovered, LogTruncated, LogReset, LogStartMoved, LogCompacted, EpochStarted, HWAdvanced, CaughtUp, UnderMinISR:
		return e.Kind != LeaderElected || !payload.Of[payload.Election](e.Data).Unclean
	}
	return false
}

// Say formats text that does not come from an event like a line of narration, with the time since Zero in front.
func (n *Narrator) Say(at time.Time, words string) string {
	if n.Zero.IsZero() {
		n.Zero = at
	}
	return Elapsed(at.Sub(n.Zero)) + "  " + words
}

// Tell writes a line for each event until the sequence ends or w fails.
func (n *Narrator) Tell(w io.Writer, events iter.Seq[Event]) error {
	for e := range events {
		if line := n.Line(e); line != "" {
			if _, err := fmt.Fprintln(w, line); err != nil {
				return err
			}
		}
	}
	return nil
}

// Elapsed formats a duration, ten characters wide: in milliseconds below ten seconds,
// in seconds from there on.
func Elapsed(d time.Duration) string {
	if d.Abs() < 10*time.Second {
		return fmt.Sprintf("%7.1f ms", float64(d)/float64(time.Millisecond))
	}
	return fmt.Sprintf("%7.1f s ", d.Seconds())
}
