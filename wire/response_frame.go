package wire

import (
	"encoding/binary"
	"net"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/slab"
)

// A responseFrame is one encoded response, held as several spans so that the records of a fetch need not be copied into
// the frame.
type responseFrame struct {
	head    []byte      // the encoded frame without the referenced records
	gaps    []gap       // the positions in head where records belong
	lent    []slab.Span // the referenced records
	spans   []slab.Span
	buffers net.Buffers // the spans, in the form that WriteBuffers takes
}

// A gap is a position in responseFrame.head where the spans lent[from:to] belong.
type gap struct{ at, from, to int }

// responseFrames pools unused response frames.
var responseFrames = sync.Pool{New: func() any { return new(responseFrame) }}

func getResponseFrame() *responseFrame { return responseFrames.Get().(*responseFrame) }

func putResponseFrame(f *responseFrame) {
	if cap(f.head) > maxKeptBuffer {
		return
	}
	clear(f.lent)
	clear(f.spans)
	clear(f.buffers)
	responseFrames.Put(f)
}

// write encodes a response into f. records is Reply.Records, which only a fetch has.
func (f *responseFrame) write(h Header, resp kmsg.Response, records [][]slab.Span) error {
	resp.SetVersion(h.Version)
	f.spans, f.buffers, f.gaps, f.lent = f.spans[:0], f.buffers[:0], f.gaps[:0], f.lent[:0]
	if fetch, ok := resp.(*kmsg.FetchResponse); ok {
		if err := f.fetch(h, fetch, records); err != nil {
			return err
		}
	} else {
		f.head = AppendResponse(f.head[:0], h.CorrelationID, resp)
	}
	at := 0
	for _, g := range f.gaps {
		f.spans = append(append(f.spans, slab.Borrow(f.head[at:g.at])), f.lent[g.from:g.to]...)
		at = g.at
	}
	f.spans = append(f.spans, slab.Borrow(f.head[at:]))
	return nil
}

// appendLength appends the length of a bytes field that has n bytes.
func appendLength(dst []byte, n int, flexible bool) []byte {
	if flexible {
		return binary.AppendUvarint(dst, uint64(n)+1)
	}
	return binary.BigEndian.AppendUint32(dst, uint32(n))
}

// A buffersWriter is a connection that takes several buffers and sends them as one message, which saves copying the
// buffers into one (BenchmarkProduce in bench).
type buffersWriter interface {
	WriteBuffers(buffers net.Buffers) error
}

// send writes the frame, with one call if the connection supports that.
func (f *responseFrame) send(nc net.Conn) error {
	defer f.release()
	if len(f.spans) > 1 {
		if nc, ok := nc.(buffersWriter); ok {
			for _, span := range f.spans {
				f.buffers = append(f.buffers, span.Bytes())
			}
			return nc.WriteBuffers(f.buffers)
		}
	}
	for _, span := range f.spans {
		if _, err := nc.Write(span.Bytes()); err != nil {
			return err
		}
	}
	return nil
}

// release releases the records after the connection has copied them.
func (f *responseFrame) release() {
	for _, span := range f.spans {
		span.GiveBack()
	}
}
