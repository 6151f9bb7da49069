package brokertest

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/internal/search/explore"
)

func TestExplanation_NamesTargetsAndParametersOnAClusterWithSASL(t *testing.T) {
	p := newPlayer(t, func(r *Run) {
		c := r.Start(brokersim.Topic("orders", 1, 3), brokersim.SASL(), brokersim.User("ann", "secret"))
		login := scram.Auth{User: "ann", Pass: "secret"}.AsSha256Mechanism()
		<-r.Go("shop", func(ctx context.Context, p *Program) error {
			client, err := kgo.NewClient(franz.Reach(p, kgo.SASL(login), kgo.DefaultProduceTopic("orders"))...)
			if err != nil {
				return err
			}
			defer client.Close()
			for i := range 4 {
				client.ProduceSync(ctx, kgo.StringRecord(fmt.Sprint("order ", i)))
			}
			return nil
		})
		r.Calm()
		assert.Len(r, franz.ReadAll(r, c.Operator("audit"), "orders"), 4)
	})
	s, err := explore.Parse(`
		when shop sends Produce #1: fail-tokens for 2s
		when shop sends Produce #2: latency broker-1 5ms for 2s
		when shop sends Produce #3: reject-write shop`, explore.Kinds)
	require.NoError(t, err)
	e := p.play(s, time.Minute, t.TempDir()).Explanation
	require.NotNil(t, e)
	require.Contains(t, e.Cause, "UNKNOWN_SERVER_ERROR")
	require.Contains(t, fmt.Sprint(e.Steps), "the cluster gets the fault fail-tokens for 2s")
	require.Contains(t, fmt.Sprint(e.Steps), "broker-1 gets the fault latency 5ms for 2s")
}
