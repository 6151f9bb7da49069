package broker

import "sync"

// A tickQueue holds the replicas that have changed since they were last ticked. The ticker's regular rounds visit
// only these, and the high watermark and log start checkpoints are not written while there are none. So the cost of
// an idle broker does not depend on how many logs it has.
type tickQueue struct {
	mu      sync.Mutex
	list    []*hostedReplica
	version uint64 // incremented by each add, and by each take that returns replicas
}

// add adds a replica. A replica calls it once, and not again until it is ticked. add never blocks.
func (s *tickQueue) add(h *hostedReplica) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.list = append(s.list, h)
	s.version++
}

// take returns the replicas that were added since the last call.
func (s *tickQueue) take() []*hostedReplica {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := s.list
	if len(list) > 0 {
		s.list, s.version = nil, s.version+1
	}
	return list
}

// since reports whether any replica may have changed since the call that returned version, and returns the version to
// pass next time. Call it before reading the replicas' state, so that no change is missed.
func (s *tickQueue) since(version uint64) (now uint64, changed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.version, s.version != version || len(s.list) > 0
}
