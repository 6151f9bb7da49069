package simulation

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/search/explore"
	"github.com/brokersim/brokersim/internal/sim/machine"
)

func TestPanicInAHandlerFailsTheRun(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		r := newRun(t, Plan{}, explore.Schedule{})
		r.driver.Execute(func() {
			s := clusterTB{r.driver}
			c := brokertest.Start(s, brokersim.Brokers(1), brokersim.Coordinators(1))
			// The handler of an unsupported request emits this event, so the tap panics inside the handler.
			machine.Of(c.Broker(1)).Events.Tap(func(e event.Event) {
				if e.Kind == event.ClientRefused {
					panic("planted")
				}
			})
			franz.Client(s, c).Broker(1).Request(t.Context(), kmsg.NewPtrDescribeACLsRequest())
		})
		require.Regexp(t, `(?s)broker 1 panicked.*planted\ngoroutine `, fmt.Sprint(r.errs))
	})
}
