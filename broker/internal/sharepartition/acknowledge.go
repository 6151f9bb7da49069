package sharepartition

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

// The types of an acknowledgement, with Kafka's numbers.
const (
	AckGap int8 = iota
	AckAccept
	AckRelease
	AckReject
	AckRenew
)

// An Ack acknowledges the offsets from First to Last, with one type for all of them or one for each.
type Ack struct {
	First, Last int64
	Types       []int8
}

// CheckAcks returns ErrInvalidRequest if the acknowledgements of one partition are malformed. renew is the request's
// IsRenewAck.
func CheckAcks(acks []Ack, renew bool) error {
	last := int64(-1)
	for _, a := range acks {
		var why string
		switch {
		case a.First < last || a.First < 0 || a.Last < a.First:
			why = "the offsets must ascend without overlap"
		case len(a.Types) == 0 || len(a.Types) > 1 && int64(len(a.Types)-1) != a.Last-a.First:
			why = "there must be one type for all offsets, or one for each"
		case slices.Min(a.Types) < AckGap || slices.Max(a.Types) > AckRenew:
			why = "a type is unknown"
		case !renew && slices.Contains(a.Types, AckRenew):
			why = "a renewal needs IsRenewAck, which is in version 2"
		default:
			last = a.Last
			continue
		}
		return fmt.Errorf("%w: acknowledgement of offsets %d to %d: %s", metadata.ErrInvalidRequest, a.First, a.Last, why)
	}
	return nil
}

// Runs divides a into acknowledgements with one type each.
func (a Ack) Runs() iter.Seq[Ack] {
	return func(yield func(Ack) bool) {
		if len(a.Types) == 1 {
			yield(a)
			return
		}
		for i, j := 0, 0; i < len(a.Types); i = j {
			for j < len(a.Types) && a.Types[j] == a.Types[i] {
				j++
			}
			if !yield(Ack{a.First + int64(i), a.First + int64(j-1), a.Types[i : i+1]}) {
				return
			}
		}
	}
}

// Acknowledge applies acknowledgements that have passed CheckAcks: all of them, or none if it returns an error. Offsets
// below the start offset are ignored. The member may be told of its success once the returned change is stored.
func (p *Partition) Acknowledge(member string, acks []Ack, now time.Time) (change uint64, err error) {
	for i, a := range acks {
		if i > 0 && a.First == acks[i-1].Last { // Kafka takes this overlap for a second acknowledgement.
			return 0, fmt.Errorf("%w: offset %d is acknowledged twice", metadata.ErrInvalidRecordState, a.First)
		}
		if err := p.checkHeld(member, a, now); err != nil {
			return 0, err
		}
	}
	change = p.trimmed
	for _, a := range acks {
		for run := range a.Runs() {
			spans := p.between(run.First, run.Last)
			for i := range spans {
				p.apply(&spans[i], run.Types[0], now)
				change = max(change, spans[i].change)
			}
		}
	}
	return change, nil
}

func (p *Partition) checkHeld(member string, a Ack, now time.Time) error {
	switch {
	case a.Last < p.start:
		return nil
	case len(p.spans) == 0:
		return fmt.Errorf("%w: no records are in flight", metadata.ErrInvalidRecordState)
	case a.Last >= p.end:
		return fmt.Errorf("%w: offset %d has not been fetched", metadata.ErrInvalidRequest, a.Last)
	case !p.Config.Renew && slices.Contains(a.Types, AckRenew):
		return fmt.Errorf("%w: the group has share.renew.acknowledge.enable=false", metadata.ErrInvalidRecordState)
	}
	for _, s := range p.spans[p.find(a.First):] {
		if s.First > a.Last {
			break
		}
		if held := s.State == Acquired && s.member == member && now.Before(s.deadline); !held && guard.AckNeedsLock.Holds() {
			return fmt.Errorf("%w: the member does not hold offset %d: its lock has expired, it was acknowledged before, or it went to another member",
				metadata.ErrInvalidRecordState, max(s.First, a.First))
		}
	}
	return nil
}

func (p *Partition) apply(s *span, kind int8, now time.Time) {
	switch kind {
	case AckGap:
		p.change(s, Archived, Gap)
	case AckAccept:
		p.change(s, Acknowledged, Accepted)
	case AckRelease:
		p.release(s, Released)
	case AckReject:
		p.archive(s, Rejected)
	case AckRenew:
		s.deadline = now.Add(p.Config.LockDuration)
		p.report(s, Renewed)
	}
}
