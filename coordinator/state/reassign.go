package state

import (
	"fmt"
	"slices"

	"github.com/brokersim/brokersim/metadata"
)

// Reassign begins, overrides or cancels moves of partitions to other replicas, each independently (KIP-455).
type Reassign struct {
	Partitions []Reassignment
	KeepFactor bool // reject changes of a partition's replication factor
}

// A Reassignment gives the target replicas of one partition, or cancels its reassignment.
type Reassignment struct {
	metadata.TopicPartition
	Cancel bool
	To     []int32 // in order of preference; unused with Cancel
}

func (c Reassign) apply(w *execution) {
	for _, r := range c.Partitions {
		w.result.Partitions = append(w.result.Partitions, r.result(c.reassign(w, r)))
	}
}

func (r Reassignment) result(err error) PartitionResult {
	return PartitionResult{Topic: r.Topic, ID: metadata.TopicIDPartition{Partition: r.Partition}, Err: err}
}

func (c Reassign) reassign(w *execution, r Reassignment) error {
	t := w.image.TopicByName(r.Topic)
	if t == nil || r.Partition < 0 || int(r.Partition) >= len(t.Partitions) {
		return fmt.Errorf("%w: %q", metadata.ErrUnknownTopicOrPartition, r.TopicPartition)
	}
	p, rules := w.partition(t, r.Partition), w.rules(t)
	if err := c.validate(w, r, p, rules); err != nil {
		return err
	}
	a := keepISRIntent(p)
	switch {
	case r.Cancel, slices.Equal(r.To, p.From) && canGoBack(p):
		a.cancels = true
	case slices.Equal(r.To, p.Target()):
		return nil
	default:
		a.target = r.To
	}
	w.change(t, r.Partition, rules, a)
	return nil
}

// canGoBack reports whether one of the replicas from before a reassignment is in sync.
func canGoBack(p metadata.Partition) bool { return len(without(p.From, p.ISR)) < len(p.From) }

// validate returns an error if the reassignment or cancellation must be rejected.
func (c Reassign) validate(w *execution, r Reassignment, p metadata.Partition, rules rules) error {
	if r.Cancel {
		return rules.validateCancel(r.TopicPartition, p)
	}
	if why := w.wrongReplicas(r.To, len(r.To)); why != "" {
		return fmt.Errorf("%w: the target of %v %s", metadata.ErrInvalidReplicaAssignment, r.TopicPartition, why)
	}
	if rf := len(p.Target()); c.KeepFactor && len(r.To) != rf {
		return fmt.Errorf("%w: %v would go from %d replicas to %d, which the request does not allow",
			metadata.ErrInvalidReplicationFactor, r.TopicPartition, rf, len(r.To))
	}
	return nil
}

// validateCancel returns an error unless a reassignment is in progress and one of the original replicas can lead.
func (r rules) validateCancel(name metadata.TopicPartition, p metadata.Partition) error {
	switch {
	case !p.Moving():
		return fmt.Errorf("%w: %v", metadata.ErrNoReassignmentInProgress, name)
	case canGoBack(p), r.unclean && slices.ContainsFunc(p.From, func(id int32) bool { return r.live[id] }):
		return nil
	}
	return fmt.Errorf("%w: %v cannot go back to %v, of which none is in sync: cancel when one is",
		metadata.ErrInvalidReplicaAssignment, name, p.From)
}

func (c Reassign) encode(e *metadata.Encoder) {
	e.Byte(tagReassign)
	e.Len(len(c.Partitions))
	for _, r := range c.Partitions {
		e.String(r.Topic)
		e.Int(int64(r.Partition))
		e.Bool(r.Cancel)
		e.Int32s(r.To)
	}
	e.Bool(c.KeepFactor)
}

func decodeReassign(d *metadata.Decoder) Reassign {
	return Reassign{
		Partitions: metadata.DecodeList(d, 4, func(d *metadata.Decoder) Reassignment {
			return Reassignment{metadata.TopicPartition{Topic: d.String(), Partition: d.Int32()}, d.Bool(), d.Int32s()}
		}),
		KeepFactor: d.Bool(),
	}
}

func (c Reassign) encodeResult(e *metadata.Encoder, r Result) {
	for i := range r.Partitions {
		encodeError(e, r.Partitions[i].Err)
	}
}

func (c Reassign) decodeResult(d *metadata.Decoder) (r Result) {
	for _, p := range c.Partitions {
		r.Partitions = append(r.Partitions, p.result(decodeError(d)))
	}
	return r
}
