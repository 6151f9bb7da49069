package brokertest

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/sim/machine"
)

// The broker is restarted after the panics, so its own count of them is zero when the test ends.
func TestPanicInAHandlerFailsTheTest(t *testing.T) {
	Virtual(t, func(t *testing.T) {
		f := run(t, func(tb TB) {
			c := Start(tb, small()...)
			// The handler of an unsupported request emits this event, so the tap panics inside the handler.
			machine.Of(c.Broker(1)).Events.Tap(func(e event.Event) {
				if e.Kind == event.ClientRefused {
					panic("planted")
				}
			})
			_, err := franz.Client(tb, c).Broker(1).Request(tb.Context(), kmsg.NewPtrDescribeACLsRequest())
			require.NoError(t, err)
			require.NoError(t, c.Broker(1).Kill())
			require.NoError(t, c.Broker(1).Start())
		})
		require.True(t, f.failed)
		require.Regexp(t, `(?s)broker 1 panicked in its handler of DescribeACLs v\d.*planted\ngoroutine .*panics_test.go:\d+`, f.output[0])
		require.Contains(t, f.output[1], "the newest events:", "the reason is printed first")
	})
}
