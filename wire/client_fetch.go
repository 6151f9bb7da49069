package wire

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/slab"
)

// PooledFetchResponse is a fetch response whose memory is reused after GiveBack.
type PooledFetchResponse struct {
	Response *kmsg.FetchResponse

	// Records has one list for each partition, in the order of the response. The response's own RecordBatches must
	// be ignored. A span for which slab.Span.Permanent is true may be kept.
	Records [][]slab.Span

	release func()
}

// GiveBack releases the memory for reuse, and clears f. Calling it is optional.
func (f *PooledFetchResponse) GiveBack() {
	for _, records := range f.Records {
		for _, s := range records {
			s.GiveBack()
		}
	}
	if f.release != nil {
		f.release()
	}
	*f = PooledFetchResponse{}
}

// Fetch is like DoWithin for a fetch; a timeout of 0 means no limit. If the response is a direct message, the
// records share the memory that the server's handler returned.
func (c *Client) Fetch(ctx context.Context, req *kmsg.FetchRequest, within time.Duration) (PooledFetchResponse, error) {
	reply, err := c.doBorrowed(ctx, req, within)
	if err != nil {
		return PooledFetchResponse{}, err
	}
	f := PooledFetchResponse{reply.Response.(*kmsg.FetchResponse), reply.Records, reply.Release}
	if f.Records == nil {
		for p := range partitionsOf(f.Response) {
			f.Records = append(f.Records, []slab.Span{slab.Borrow(p.RecordBatches)})
		}
	}
	return f, nil
}
