package simulation

import (
	"encoding/binary"
	"sync"
	"time"
)

// A tap observes one connection of a client. It reports the requests, and the responses to group
// requests, because kgo does not report which heartbeats succeeded.
type tap struct {
	onRequest  func(key int16)
	onResponse func(key, code int16, sent time.Time)

	mu       sync.Mutex // a leaf lock
	inFlight map[int32]sentRequest
	bytes    []byte // the incomplete response that is being received
}

type sentRequest struct {
	key, version int16
	sent         time.Time
}

// The keys of the APIs that a member uses to talk to its group coordinator.
const (
	offsetCommitKey int16 = 8
	offsetFetchKey  int16 = 9
	joinKey         int16 = 11
	heartbeatKey    int16 = 12
	syncKey         int16 = 14
)

// firstFlexibleVersion maps the APIs whose responses a tap reports to the first version with tagged fields
// in the response header. These responses begin with the throttle time and an error code.
var firstFlexibleVersion = map[int16]int16{joinKey: 6, heartbeatKey: 4, syncKey: 4}

// wrote handles one whole request, because kgo writes each request with one call.
func (t *tap) wrote(frame []byte) {
	if len(frame) < 12 {
		return
	}
	q := sentRequest{int16(binary.BigEndian.Uint16(frame[4:])), int16(binary.BigEndian.Uint16(frame[6:])), time.Now()}
	t.mu.Lock()
	if t.inFlight == nil {
		t.inFlight = map[int32]sentRequest{}
	}
	t.inFlight[int32(binary.BigEndian.Uint32(frame[8:]))] = q
	t.mu.Unlock()
	t.onRequest(q.key)
}

// read handles a piece of the incoming bytes.
func (t *tap) read(piece []byte) {
	t.mu.Lock()
	t.bytes = append(t.bytes, piece...)
	for len(t.bytes) >= 8 {
		size := 4 + int(binary.BigEndian.Uint32(t.bytes))
		if len(t.bytes) < size {
			break
		}
		frame := t.bytes[:size]
		t.bytes = t.bytes[size:]
		id := int32(binary.BigEndian.Uint32(frame[4:]))
		q := t.inFlight[id]
		delete(t.inFlight, id)
		if from, ok := firstFlexibleVersion[q.key]; ok {
			body := frame[8:]
			if q.version >= from {
				body = body[1:]
			}
			t.mu.Unlock()
			t.onResponse(q.key, int16(binary.BigEndian.Uint16(body[4:])), q.sent)
			t.mu.Lock()
		}
	}
	if len(t.bytes) == 0 {
		t.bytes = nil
	}
	t.mu.Unlock()
}
