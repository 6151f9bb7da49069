package nodes

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// An injected fetch error reaches the consumer, with and without fetch sessions. The consumer keeps fetching
// afterwards, so the session has survived.
func TestAFailedFetchReachesTheProgram(t *testing.T) {
	for name, opts := range map[string][]kgo.Opt{"with a session": nil, "without": {kgo.DisableFetchSessions()}} {
		t.Run(name, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
				consumer := clustertest.Client(t, c, append(opts, kgo.ConsumeTopics("orders"), kgo.KeepRetryableFetchErrors(),
					kgo.ConsumeResetOffset(kgo.NoResetOffset()), kgo.ConsumeStartOffset(kgo.NewOffset().At(0)))...)
				producer := clustertest.Producer(t, c)
				for _, value := range []string{"a", "b"} {
					clustertest.Produce(t, producer, value)
					require.Equal(t, value, string(nextFetches(t, consumer).Records()[0].Value))
				}
				for _, failure := range []*kerr.Error{kerr.NotLeaderForPartition, kerr.KafkaStorageError, kerr.OffsetOutOfRange} {
					c.Leader("orders", 0).FailNext(kmsg.Fetch.Int16(), failure, 1)
					require.ErrorIs(t, nextFetches(t, consumer).Err(), failure)
					require.Empty(t, c.Snapshot().Faults)
				}
			})
		})
	}
}

// nextFetches returns the next fetches that have records or errors.
func nextFetches(t *testing.T, consumer *kgo.Client) kgo.Fetches {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	return consumer.PollFetches(ctx)
}

// A Metadata response lists the brokers even if a topic has an error. Otherwise clients would forget them.
func TestAFailedMetadataRequestKeepsTheBrokers(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 2, 3))
		client := clustertest.Client(t, c)
		ask := func(topics ...string) *kmsg.MetadataResponse {
			req := kmsg.NewPtrMetadataRequest()
			req.Topics = []kmsg.MetadataRequestTopic{}
			for _, name := range topics {
				req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &name})
			}
			resp, err := client.Broker(1).Request(t.Context(), req)
			require.NoError(t, err)
			require.Len(t, resp.(*kmsg.MetadataResponse).Brokers, 3)
			return resp.(*kmsg.MetadataResponse)
		}
		c.Broker(1).FailNext(kmsg.Metadata.Int16(), kerr.TopicAuthorizationFailed, 1)
		ask() // without a topic, the response has no field for the error
		topic := ask("orders").Topics[0]
		require.Equal(t, kerr.TopicAuthorizationFailed.Code, topic.ErrorCode)
		require.Empty(t, topic.Partitions)

		c.Broker(1).FailNext(kmsg.Metadata.Int16(), kerr.LeaderNotAvailable, 1)
		topic = ask("orders").Topics[0]
		require.Zero(t, topic.ErrorCode)
		require.Len(t, topic.Partitions, 2)
		for _, p := range topic.Partitions {
			require.Equal(t, kerr.LeaderNotAvailable.Code, p.ErrorCode)
			require.EqualValues(t, -1, p.Leader)
		}
		require.Zero(t, ask("orders").Topics[0].Partitions[0].ErrorCode)
	})
}

// Virtual time advances however long fetches fail, and the cluster recovers when the fault is healed. This matters
// because some clients retry some errors without a backoff.
func TestPersistentFetchErrors_DoNotStopVirtualTime(t *testing.T) {
	for _, failure := range []*kerr.Error{kerr.KafkaStorageError, kerr.OffsetOutOfRange, kerr.FetchSessionIDNotFound} {
		t.Run(failure.Message, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
				consumer := clustertest.Client(t, c, kgo.ConsumeTopics("orders"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
				producer := clustertest.Producer(t, c)
				clustertest.Produce(t, producer, "a")
				require.Equal(t, 1, nextFetches(t, consumer).NumRecords())
				all := []brokersim.End{brokersim.Clients, brokersim.B(1), brokersim.B(2), brokersim.B(3)}
				leader := brokersim.B(c.Leader("orders", 0).ID())
				others := slices.DeleteFunc(all, func(e brokersim.End) bool { return e == leader })
				f := c.Net().Intercept(others, []brokersim.End{leader}, kmsg.Fetch.Int16(), brokersim.Answer(failure))
				time.Sleep(5 * time.Second)
				f.Heal()
				c.Must(brokersim.FullISR())
				clustertest.Produce(t, producer, "b")
				for last := ""; last != "b"; {
					require.NoError(t, t.Context().Err())
					nextFetches(t, consumer).EachRecord(func(r *kgo.Record) { last = string(r.Value) })
				}
			})
		})
	}
}
