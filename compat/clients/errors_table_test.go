package clients

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
)

// A failure is a test case in which a broker responds to one request with an injected error.
type failure struct {
	api kmsg.Key
	err *kerr.Error
	// try makes a new client send such a request, and returns the error that the application sees.
	try func(ctx context.Context, t *testing.T, addr string) error
	// retried is set if the client retries internally, so that the application sees no error.
	retried bool
}

// run injects each error into a new cluster. It requires that the client either retries successfully or returns an
// error that the function is recognizes as the injected one.
func run(t *testing.T, failures []failure, is func(error, *kerr.Error) bool) {
	for _, f := range failures {
		t.Run(f.api.Name()+" "+f.err.Message, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			c, err := brokersim.New(ctx, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic(topic, 1, 1))
			require.NoError(t, err)
			defer c.Close()
			c.Broker(1).FailNext(f.api.Int16(), f.err, 1)
			err = f.try(ctx, t, c.Addrs()[0])
			require.Empty(t, c.Snapshot().Faults, "no such request was sent")
			if f.retried {
				require.NoError(t, err)
			} else {
				require.True(t, is(err, f.err), "the client returned: %v", err)
			}
		})
	}
}
