package state

import (
	"maps"
	"sync/atomic"

	"github.com/brokersim/brokersim/metadata"
)

// State is the state that every coordinator node has after applying the same commands.
type State struct {
	image    atomic.Pointer[metadata.Image]
	outcomes outcomes
	config   *metadata.BrokerConfig // the configs in effect in image
	index    index                  // of the topics in image
}

// New returns the state before the first command. founding holds the configs with which the cluster was first
// started; they decide the commands before the first RecordOptions, and nothing after it. They must be the same on
// every coordinator node and at every start.
func New(clusterID string, founding *metadata.BrokerConfig) *State {
	return newState(Snapshot{image: metadata.NewImage(clusterID), outcomes: outcomes{}}, founding)
}

func newState(from Snapshot, founding *metadata.BrokerConfig) *State {
	s := &State{outcomes: from.outcomes, config: founding.In(from.image, metadata.AnyBroker), index: newIndex(from.image)}
	s.image.Store(from.image)
	return s
}

// Image returns the newest image. It is safe for use concurrently with Apply.
func (s *State) Image() *metadata.Image { return s.image.Load() }

// Apply makes the change that c asks for. offset is the Raft index of its entry and higher than
// every one before. Apply is deterministic: equal states that are given equal commands stay equal,
// byte for byte. Only one goroutine at a time may call it.
func (s *State) Apply(offset int64, c Command) Result {
	w := newExecution(s, offset)
	c.apply(w)
	if len(w.result.Deltas) > 0 {
		next := w.currentImage()
		s.index.update(w.image, w.result.Deltas)
		s.config = s.config.In(next, metadata.AnyBroker)
		s.image.Store(next)
	}
	return w.result
}

// Snapshot returns the state as it is now. Only the goroutine that calls Apply may call it.
func (s *State) Snapshot() Snapshot { return Snapshot{s.Image(), maps.Clone(s.outcomes)} }
