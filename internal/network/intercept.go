package network

import "time"

// A Message is one Kafka request or response on its way.
type Message struct {
	From, To      string
	Key, Version  int16
	CorrelationID int32
	Response      bool
	Settled       bool   // an earlier interceptor has dropped or answered it
	Frame         []byte // header and body, without the length field; only valid during the call
}

// An Action decides what happens to one message. It is called by the goroutine that writes the
// message and must not block. To hold a message, return a Verdict with Until.
type Action func(Message) Verdict

// A Verdict says what happens to a message. The zero Verdict lets the message pass. Everything that
// follows a late message on the same connection is late too, because a connection keeps its order.
type Verdict struct {
	Delay time.Duration
	Until <-chan struct{} // hold the message until this is closed

	// Drop swallows the message and resets the connection.
	Drop bool
	// Answer swallows a request and sends this frame (without its length) as the response, after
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

// DropRequest swallows the request, which therefore has no effect, and resets the connection.
func DropRequest(Message) Verdict { return Verdict{Drop: true} }

// DropResponse lets the request have its effect, but swallows the response and resets the
// connection.
func DropResponse(Message) Verdict {
	return Verdict{OnResponse: func(Message) Verdict { return Verdict{Drop: true} }}
}

// Answer swallows each request and answers, so much later, with the frame that reply returns for it,
// without its length. If that is nil, the request passes. A request that another interceptor has
// dropped or answered is left alone.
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

// An answer is a response that an interceptor made up: a frame with its length.
type answer struct {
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

// writeMessagesLocked writes b message by message. It keeps a message back until the message is
// whole, so that the interceptors can judge it.
func (p *pipe) writeMessagesLocked(b []byte) (n int, err error) {
	whole := len(b)
	for len(b) > 0 {
		p.mu.Unlock() // actions are not called under a lock
		piece, verdict, rest := p.frames.next(b, p.link)
		p.mu.Lock()
		n += len(b) - len(rest)
		b = rest
		if verdict.Drop {
			p.mu.Unlock()
			time.Sleep(p.link.drops.next(time.Now()))
			p.frames.exchange.reset()
			p.mu.Lock()
			return whole, nil // the writer learns of the reset later, as of any other
		}
		if len(piece) > 0 {
			h := holdOf(verdict)
			p.watchLocked(h.until)
			if _, err := p.putLocked(piece, h); err != nil {
				return n, err
			}
		}
	}
	return n, nil
}

// watchLocked begins a goroutine that wakes the reader when until is closed. The goroutine ends
// with the reader's end at the latest.
func (p *pipe) watchLocked(until <-chan struct{}) {
	if until == nil || p.readErr != nil {
		return
	}
	if p.gone == nil {
		p.gone = make(chan struct{})
	}
	gone := p.gone
	p.link.network.wg.Go(func() {
		select {
		case <-until:
			p.wakeReaders()
		case <-gone:
		}
	})
}

// inject queues answers between two messages of the pipe.
func (p *pipe) inject(answers []answer) {
	if len(answers) == 0 {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.injected = append(p.injected, answers...)
	if !p.writing {
		p.flushInjectedLocked()
		p.announceLocked()
	}
}

// flushInjectedLocked queues the waiting answers, if no message is half written. It exceeds the
// pipe's limit rather than wait.
func (p *pipe) flushInjectedLocked() {
	if p.frames != nil && len(p.frames.due) > 0 {
		p.injected = append(p.injected, p.frames.due...)
		p.frames.due = nil
	}
	if len(p.injected) == 0 || p.writeErr != nil || p.frames != nil && !p.frames.between() {
		return
	}
	for _, a := range p.injected {
		p.watchLocked(a.hold.until)
		p.appendLocked(a.frame, a.hold)
	}
	p.injected = nil
}
