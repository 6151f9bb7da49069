package browser

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
)

func TestMembersOfAShareGroupShowTheirLocks(t *testing.T) {
	c, s, _ := serve(t, brokersim.Topic("jobs", 1, 3), brokersim.BrokerConfig("group.share.heartbeat.interval.ms=100"))
	client := func(name string, opts ...kgo.Opt) *kgo.Client {
		cl, err := kgo.NewClient(append(opts, kgo.SeedBrokers(c.Addrs()...), kgo.ClientID(name))...)
		require.NoError(t, err)
		t.Cleanup(cl.Close)
		return cl
	}
	p := open(t, s.URL(), screens[1])
	member := []kgo.Opt{kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs"), kgo.FetchMaxWait(50 * time.Millisecond)}
	ann := client("ann", member...)
	require.NoError(t, c.Wait(t.Context(), brokersim.ShareStartOffset("workers", "jobs", 0, 0)))
	require.NoError(t, client("boss").ProduceSync(t.Context(), &kgo.Record{Topic: "jobs"}).FirstErr())
	job := ann.PollFetches(t.Context()).Records()[0]
	client("bob", member...)

	p.waitFor(".consumer[data-name=bob]", "jobs-0 .*locks 0")
	p.waitFor(".consumer[data-name=ann]", "jobs-0 start offset 0 locks 1")
	p.waitFor("#brokers", "ann #1")
	p.requireLegible(screens[1], "locked")

	job.Ack(kgo.AckAccept)
	require.NoError(t, ann.FlushAcks(t.Context()))
	p.waitFor(".consumer[data-name=ann]", "jobs-0 start offset 1 locks 0")
}
