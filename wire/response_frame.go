package wire

import (
	"encoding/binary"
	"net"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/slab"
)

// A responseFrame is a response as it is sent: one frame, in pieces. So the records of a fetch need
// not be copied once more, into the frame between the fields of their response.
type responseFrame struct {
	head    []byte      // the frame without what was left out of it
	gaps    []gap       // where that belongs
	lent    []slab.Span // what belongs there
	pieces  []slab.Span
	buffers net.Buffers // the pieces, as a connection takes them
}

// A gap is a place in a frame whose bytes are missing: they are in the spans [from, to).
type gap struct{ at, from, to int }

// responseFrames holds those that are not in use.
var responseFrames = sync.Pool{New: func() any { return new(responseFrame) }}

func takeResponseFrame() *responseFrame { return responseFrames.Get().(*responseFrame) }

func giveResponseFrame(f *responseFrame) {
	if cap(f.head) > keptBuffer {
		return
	}
	clear(f.lent)
	clear(f.pieces)
	clear(f.buffers)
	responseFrames.Put(f)
}

// write makes f the frame of a response. records is Reply.Records; only a fetch has them.
func (f *responseFrame) write(h Header, resp kmsg.Response, records [][]slab.Span) error {
	resp.SetVersion(h.Version)
	f.pieces, f.buffers, f.gaps, f.lent = f.pieces[:0], f.buffers[:0], f.gaps[:0], f.lent[:0]
	if fetch, ok := resp.(*kmsg.FetchResponse); ok {
		if err := f.fetch(h, fetch, records); err != nil {
			return err
		}
	} else {
		f.head = AppendResponse(f.head[:0], h.CorrelationID, resp)
	}
	at := 0
	for _, g := range f.gaps {
		f.pieces = append(append(f.pieces, slab.Borrow(f.head[at:g.at])), f.lent[g.from:g.to]...)
		at = g.at
	}
	f.pieces = append(f.pieces, slab.Borrow(f.head[at:]))
	return nil
}

// appendLength appends the length of a bytes field that has n bytes.
func appendLength(dst []byte, n int, flexible bool) []byte {
	if flexible {
		return binary.AppendUvarint(dst, uint64(n)+1)
	}
	return binary.BigEndian.AppendUint32(dst, uint32(n))
}

// A buffersWriter is a connection that takes a message in pieces and sends it as one. Copying the
// pieces together would cost up to 17 % (BenchmarkProduce in bench).
type buffersWriter interface {
	WriteBuffers(pieces net.Buffers) error
}

// send writes the frame, with one call if the connection supports that.
func (f *responseFrame) send(nc net.Conn) error {
	defer f.giveBack()
	if len(f.pieces) > 1 {
		if nc, ok := nc.(buffersWriter); ok {
			for _, piece := range f.pieces {
				f.buffers = append(f.buffers, piece.Bytes())
			}
			return nc.WriteBuffers(f.buffers)
		}
	}
	for _, piece := range f.pieces {
		if _, err := nc.Write(piece.Bytes()); err != nil {
			return err
		}
	}
	return nil
}

// giveBack gives back the records, after they were copied into the connection.
func (f *responseFrame) giveBack() {
	for _, piece := range f.pieces {
		piece.GiveBack()
	}
}
