package replication

// requestTick calls OnTickNeeded, at most once between two Ticks. The caller makes its change before the call, so
// either a running Tick still sees the change, or OnTickNeeded is called again.
func (r *Replica) requestTick() {
	if r.cfg.OnTickNeeded != nil && !r.tickRequested.Load() && r.tickRequested.CompareAndSwap(false, true) {
		r.cfg.OnTickNeeded()
	}
}

// NeedsTick reports whether Tick may have something to do as time passes, even if nothing else
// happens: a follower is behind or may join the ISR, or a proposal is under way. A follower that is
// out of the ISR and not eligible does not count: nothing changes for it until it fetches or its
// broker's registration changes.
func (l *Leader) NeedsTick(at EventContext) bool {
	if l.proposed.inFlight != nil || l.state.Recovering || len(l.proposed.inDoubt) > 0 || l.hw < l.logEnd {
		return true
	}
	for i := range l.followers {
		f := &l.followers[i]
		upToDate := f.logEnd == l.logEnd && f.logStart == l.logStart
		if member := l.inISR(f.broker); member && !upToDate || !member && mayJoinISR(f, at.Brokers) {
			return true
		}
	}
	return false
}
