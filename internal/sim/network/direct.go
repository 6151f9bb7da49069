package network

// On a connection without faults, a message may be sent as a direct message ("parcel" in the method names): a Go
// value instead of encoded bytes. It arrives the moment it is sent, as the bytes would, so no fault can affect it in
// flight. Skipping the encoding speeds up replication (see BenchmarkAckInTurns in bench/peers).

// Undisturbed reports whether both ends are running, and no fault or interceptor is in force between them. Idle followers
// then need fewer fetches, which makes an idle cluster cheaper (see TestAnIdleHourIsCheap in bench).
func (c *conn) Undisturbed() bool { return c.undisturbed() && c.peer.undisturbed() }

func (c *conn) undisturbed() bool {
	return c.out.link.faultState.Load() == nil && !c.gate.Paused() && !c.gate.IsShut()
}

// AcceptParcels registers accept to receive the peer's direct messages. It is called on the sender's goroutine, and
// only while a Read is waiting, so all earlier bytes have been read. accept must neither block nor use
// the connection. It may return false to make the sender write the message as bytes.
func (c *conn) AcceptParcels(acceptDirect func(message any) (ok bool)) {
	c.in.mu.Lock()
	defer c.in.mu.Unlock()
	c.in.acceptDirect = acceptDirect
}

// SendParcel sends a request as a direct message, and must be called between two messages. It never blocks. If it
// returns false, the caller has to write the request as bytes. Otherwise it must call AwaitParcel before it reads.
func (c *conn) SendParcel(message any) (ok bool) {
	p := c.out
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.acceptDirect != nil && p.readWaiting && c.canSendDirectLocked() && p.acceptDirect(message)
}

// ReturnParcel is like SendParcel, for the response to a direct request.
func (c *conn) ReturnParcel(message any) (ok bool) {
	p := c.out
	p.mu.Lock()
	defer p.mu.Unlock()
	if ok = c.canSendDirectLocked(); ok {
		p.directResponse = message
		p.readable.Signal()
	}
	return ok
}

// canSendDirectLocked reports whether bytes written now would arrive at once and be the next that the peer reads.
func (c *conn) canSendDirectLocked() bool {
	p := c.out
	return p.head == len(p.queue) && !p.writing && p.readErr == nil && p.writableLocked() == nil && c.Undisturbed()
}

// AwaitParcel waits for the response to a direct request. If it returns nil, Read returns the response or the error.
func (c *conn) AwaitParcel() (message any) {
	p := c.in
	p.mu.Lock()
	for p.directResponse == nil && p.readErr == nil && !p.readDeadline.passed && !p.arrivedLocked() {
		p.readable.Wait()
	}
	message, p.directResponse = p.directResponse, nil
	p.mu.Unlock()
	if c.gate.Pass() != nil {
		return nil
	}
	return message
}
