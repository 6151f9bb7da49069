package network

import "time"

// A Message is one Kafka request or response in flight.
type Message struct {
	From, To      string
	Key, Version  int16
	CorrelationID int32
	Response      bool
	Settled       bool   // an earlier interceptor has dropped it or supplied its response
	Frame         []byte // header and body, without the length field; only valid during the call
}

// An Action decides what happens to one message. It is called by the goroutine that writes the
// message and must not block. To hold a message, return a Verdict with Until.
type Action func(Message) Verdict

// A Verdict says what happens to a message. The zero Verdict lets the message pass. Delaying a message
// also delays all later ones on the same connection, because a connection preserves order.
type Verdict struct {
	Delay time.Duration
	Until <-chan struct{} // hold the message until this is closed

	// Drop discards the message and resets the connection.
	Drop bool
	// Answer discards a request and sends this frame (without its length) as the response, after
	// the responses that the client already waits for.
	Answer []byte
	// OnResponse decides what happens to the response to this request.
	OnResponse Action
}

// Delay makes each message arrive later by d.
func Delay(d time.Duration) Action {
	return func(Message) Verdict { return Verdict{Delay: d} }
}

// HoldRequest holds each request back until the channel is closed.
func HoldRequest(until <-chan struct{}) Action {
	return func(Message) Verdict { return Verdict{Until: until} }
}

// HoldResponse lets each request have its effect, and holds the response back until the channel is
// closed.
func HoldResponse(until <-chan struct{}) Action {
	return func(Message) Verdict {
		return Verdict{OnResponse: func(Message) Verdict { return Verdict{Until: until} }}
	}
}

// DropRequest discards the request, which therefore has no effect, and resets the connection.
func DropRequest(Message) Verdict { return Verdict{Drop: true} }

// DropResponse lets the request have its effect, but discards the response and resets the
// connection.
func DropResponse(Message) Verdict {
	return Verdict{OnResponse: func(Message) Verdict { return Verdict{Drop: true} }}
}

// Answer discards each request and, after the delay later, responds with the frame that reply returns (without the
// length field). If reply returns nil, the request passes. Answer ignores a request that another interceptor has
// already dropped or responded to.
func Answer(later time.Duration, reply func(request Message) []byte) Action {
	return func(m Message) Verdict {
		if m.Settled {
			return Verdict{}
		}
		if frame := reply(m); frame != nil {
			return Verdict{Answer: frame, Delay: later}
		}
		return Verdict{}
	}
}

// An interceptor is an Action in force on some links.
type interceptor struct {
	key int16
	do  Action
}

// An injectedResponse is a response that an interceptor has supplied. Its frame includes the length field.
type injectedResponse struct {
	frame []byte
	hold  hold
}

// holdOf returns a hold that begins now, from a verdict's Delay and Until.
func holdOf(v Verdict) hold {
	h := hold{until: v.Until}
	if v.Delay > 0 {
		h.notBefore = time.Now().Add(v.Delay)
	}
	return h
}

// writeMessagesLocked writes b message by message. It buffers each message until it is
// complete, so that the interceptors can inspect it.
func (p *pipe) writeMessagesLocked(b []byte) (n int, err error) {
	whole := len(b)
	for len(b) > 0 {
		p.mu.Unlock() // actions are not called under a lock
		out, verdict, rest := p.frames.next(b, p.intercepted)
		p.mu.Lock()
		n += len(b) - len(rest)
		b = rest
		if verdict.Drop {
			p.mu.Unlock()
			time.Sleep(p.intercepted.drops.next(time.Now()))
			p.frames.tracker.reset()
			p.mu.Lock()
			return whole, nil // as with any reset, the writer finds out on a later call
		}
		if len(out) > 0 {
			h := holdOf(verdict)
			p.watchLocked(h.until)
			if _, err := p.putLocked(out, h); err != nil {
				return n, err
			}
		}
	}
	return n, nil
}

// watchLocked starts a goroutine that wakes the reader when until is closed. The goroutine also exits
// when the reader's end of the pipe is closed.
func (p *pipe) watchLocked(until <-chan struct{}) {
	if until == nil || p.readErr != nil {
		return
	}
	if p.readerClosed == nil {
		p.readerClosed = make(chan struct{})
	}
	readerClosed := p.readerClosed
	p.link.network.wg.Go(func() {
		select {
		case <-until:
			p.wakeReaders()
		case <-readerClosed:
		}
	})
}

// inject queues an interceptor's responses between two messages of the pipe.
func (p *pipe) inject(responses []injectedResponse) {
	if len(responses) == 0 {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.injected = append(p.injected, responses...)
	if !p.writing {
		p.flushInjectedLocked()
		p.wakeReaderLocked()
	}
}

// flushInjectedLocked queues the injected responses, if no message is half written. It exceeds the
// pipe's limit rather than wait.
func (p *pipe) flushInjectedLocked() {
	if p.frames != nil && len(p.frames.due) > 0 {
		p.injected = append(p.injected, p.frames.due...)
		p.frames.due = nil
	}
	if len(p.injected) == 0 || p.writeErr != nil || p.frames != nil && !p.frames.betweenMessages() {
		return
	}
	for _, a := range p.injected {
		p.watchLocked(a.hold.until)
		p.appendLocked(a.frame, a.hold)
	}
	p.injected = nil
}
