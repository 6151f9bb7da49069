package network

// Between two ends that are undisturbed, a message may travel as a parcel: a Go value in the place of its bytes. It
// arrives in the moment in which it is sent, as the bytes would, so no fault can meet it on its way. That takes a
// sixth off an acknowledgement from three replicas (BenchmarkAckInTurns in bench/peers).

// Undisturbed reports whether both ends run, and no fault or interceptor is in force between them. Idle followers then
// need fewer fetches, which takes a fifth off an idle hour (TestAnIdleHourIsCheap in bench).
func (c *conn) Undisturbed() bool { return c.undisturbed() && c.peer.undisturbed() }

func (c *conn) undisturbed() bool {
	return c.out.link.shape.Load() == nil && !c.gate.Paused() && !c.gate.IsShut()
}

// AcceptParcels has accept called for each parcel that the peer sends. That happens on the sender's goroutine, and
// only while a Read waits, so everything that was written before has been read. accept must neither wait nor use
// the connection. It may refuse.
func (c *conn) AcceptParcels(accept func(parcel any) (ok bool)) {
	c.in.mu.Lock()
	defer c.in.mu.Unlock()
	c.in.accept = accept
}

// SendParcel sends a request, between two messages. It never waits. If it returns false, the request has to be
// written. Otherwise the caller must call AwaitParcel before it reads.
func (c *conn) SendParcel(parcel any) (ok bool) {
	p := c.out
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.accept != nil && p.awaited && c.clearLocked() && p.accept(parcel)
}

// ReturnParcel is SendParcel for the answer to a parcel.
func (c *conn) ReturnParcel(parcel any) (ok bool) {
	p := c.out
	p.mu.Lock()
	defer p.mu.Unlock()
	if ok = c.clearLocked(); ok {
		p.returned = parcel
		p.readable.Signal()
	}
	return ok
}

// clearLocked reports whether bytes that were written now would be the next that the peer reads, and at once.
func (c *conn) clearLocked() bool {
	p := c.out
	return p.head == len(p.queue) && !p.writing && p.readErr == nil && p.writableLocked() == nil && c.Undisturbed()
}

// AwaitParcel waits for the answer to a parcel. If it returns nil, Read has the answer or the error.
func (c *conn) AwaitParcel() (parcel any) {
	p := c.in
	p.mu.Lock()
	for p.returned == nil && p.readErr == nil && !p.readDeadline.passed && !p.arrivedLocked() {
		p.readable.Wait()
	}
	parcel, p.returned = p.returned, nil
	p.mu.Unlock()
	if c.gate.Pass() != nil {
		return nil
	}
	return parcel
}
