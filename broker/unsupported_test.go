package broker

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/testmain"
	"github.com/brokersim/brokersim/metadata"
)

// rejectedFeatures returns what each ClientRefused event says was rejected, in order.
func (c *testCluster) rejectedFeatures() (what []string) {
	for _, e := range c.events.Newest(4096) {
		if e.Kind == event.ClientRefused {
			what = append(what, e.Data["what"].(string))
		}
	}
	return what
}

// turnOff downgrades a feature to level 0, and waits until every broker knows that.
func (c *testCluster) turnOff(feature string) {
	req := kmsg.NewPtrUpdateFeaturesRequest()
	req.Version, req.FeatureUpdates = 2, []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: feature, UpgradeType: metadata.SafeDowngrade}}
	require.Zero(c.t, mustRequest[*kmsg.UpdateFeaturesResponse](c.t, c.client(1), req).ErrorCode)
	synctest.Wait()
}

// Each unsupported feature is reported once, however often and on whichever broker the client retries.
func TestUnsupportedFeatures_ReportedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 2)
		c.turnOff("group.version")
		c.turnOff("share.version")
		group, share := kmsg.NewPtrConsumerGroupHeartbeatRequest(), kmsg.NewPtrShareGroupHeartbeatRequest()
		share.Version = 1
		for range 3 {
			for _, id := range []int32{1, 2} {
				client := c.client(id)
				mustRequest[*kmsg.SASLHandshakeResponse](t, client, kmsg.NewPtrSASLHandshakeRequest())
				require.Equal(t, kerr.UnsupportedVersion.Code, mustRequest[*kmsg.ConsumerGroupHeartbeatResponse](t, client, group).ErrorCode)
				require.Equal(t, kerr.UnsupportedVersion.Code, mustRequest[*kmsg.ShareGroupHeartbeatResponse](t, client, share).ErrorCode)
				_, err := client.Do(context.Background(), kmsg.NewPtrVoteRequest())
				require.Error(t, err)
			}
		}
		require.Equal(t, []string{"SASL", "a consumer group's heartbeat", "a share group's heartbeat", "Vote"}, c.rejectedFeatures())
	})
}

// With Strict, a client's connection is closed after ten idle minutes. A response counts as activity, like a request.
func TestStrictClosesIdleConnections(t *testing.T) {
	for _, strict := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			c := startCluster(t, 1)
			c.brokers[1].configs.Load().Strict = strict
			conn, err := c.net.Host("clients").DialContext(context.Background(), "tcp", "broker-1:9092")
			require.NoError(t, err)
			defer conn.Close()
			for range testmain.Amount(1, 4) {
				time.Sleep(9 * time.Minute)
				_, err = conn.Write(appendFrame(1, apiVersionsRequest(0)))
				require.NoError(t, err)
				readFrame(t, conn)
			}
			time.Sleep(11 * time.Minute)
			conn.SetReadDeadline(time.Now().Add(time.Second))
			_, err = conn.Read(make([]byte, 1))
			if strict {
				require.EqualError(t, err, "EOF")
			} else {
				require.ErrorContains(t, err, "timeout")
			}
		})
	}
}
