package wire

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/slab"
)

// Fetched is the answer to a fetch, in memory that is reused after GiveBack.
type Fetched struct {
	Response *kmsg.FetchResponse

	// Records has a list for each partition, in the order of the response, whose own RecordBatches must be
	// ignored. Spans that last (slab.Span.Lasts) may be kept.
	Records [][]slab.Span

	release func()
}

// GiveBack lets the memory be reused, and empties f. Calling it is optional.
func (f *Fetched) GiveBack() {
	for _, records := range f.Records {
		for _, s := range records {
			s.GiveBack()
		}
	}
	if f.release != nil {
		f.release()
	}
	*f = Fetched{}
}

// Fetch is DoWithin for a fetch; 0 is no limit. If the answer comes as a parcel, the records are the very memory
// that the server's handler gave.
func (c *Client) Fetch(ctx context.Context, req *kmsg.FetchRequest, within time.Duration) (Fetched, error) {
	reply, err := c.borrow(ctx, req, within)
	if err != nil {
		return Fetched{}, err
	}
	f := Fetched{reply.Response.(*kmsg.FetchResponse), reply.Records, reply.Release}
	if f.Records == nil {
		for p := range partitionsOf(f.Response) {
			f.Records = append(f.Records, []slab.Span{slab.Borrow(p.RecordBatches)})
		}
	}
	return f, nil
}
