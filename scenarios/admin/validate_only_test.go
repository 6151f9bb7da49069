package admin

import (
	"encoding/json"
	"reflect"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// validatableRequests returns one request of every type that has ValidateOnly. Each request changes something. If its
// items can fail individually, it also has an invalid item.
func validatableRequests() []kmsg.Request {
	const topic = kmsg.ConfigResourceTypeTopic
	quota := func(client string, rate float64) kmsg.AlterClientQuotasRequestEntry {
		return kmsg.AlterClientQuotasRequestEntry{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "client-id", Name: &client}},
			Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: rate}},
		}
	}
	return []kmsg.Request{
		&kmsg.CreateTopicsRequest{TimeoutMillis: 5000, Topics: []kmsg.CreateTopicsRequestTopic{
			{Topic: "bills", NumPartitions: 2, ReplicationFactor: 1}, {Topic: "wide", NumPartitions: 1, ReplicationFactor: 9},
		}},
		&kmsg.CreatePartitionsRequest{TimeoutMillis: 5000, Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "orders", Count: 2}, {Topic: "bills", Count: 1}}},
		&kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{
			{ResourceType: topic, ResourceName: "orders", Configs: []kmsg.AlterConfigsRequestResourceConfig{{Name: "segment.ms", Value: new("9000")}}},
			{ResourceType: topic, ResourceName: "nothing"},
		}},
		&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{
			{ResourceType: topic, ResourceName: "orders", Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "flush.ms", Value: new("9")}}},
			{ResourceType: topic, ResourceName: "bills", Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "flush.ms", Value: new("soon")}}},
		}},
		&kmsg.UpdateFeaturesRequest{TimeoutMillis: 5000, FeatureUpdates: []kmsg.UpdateFeaturesRequestFeatureUpdate{
			{Feature: "transaction.version", MaxVersionLevel: 1, UpgradeType: 2},
		}},
		&kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{quota("ann", 1000), quota("bob", -1)}},
	}
}

// A request with ValidateOnly gets the same response as the real request, and changes nothing.
func TestKAFKA13861_ValidateOnly(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("orders", 1, 1))
		broker := clustertest.Client(t, c).Broker(1)
		randomIDs := regexp.MustCompile(`"TopicID":\[.*?\]`)
		ask := func(req kmsg.Request, validate bool) (answer string, changed bool) {
			before := c.Snapshot().Offset
			validateOnly(req).SetBool(validate)
			resp, err := broker.Request(t.Context(), req)
			require.NoError(t, err)
			text, err := json.Marshal(resp)
			require.NoError(t, err)
			return randomIDs.ReplaceAllString(string(text), ""), c.Snapshot().Offset != before
		}
		asked := map[int16]bool{}
		for _, req := range validatableRequests() {
			asked[req.Key()] = true
			predicted, changed := ask(req, true)
			require.False(t, changed, "%T", req)
			answer, changed := ask(req, false)
			require.True(t, changed, "%T: %s", req, answer)
			require.Equal(t, answer, predicted, "%T", req)
		}
		for key := range int16(kmsg.MaxKey + 1) {
			if req := kmsg.RequestForKey(key); req != nil {
				require.Equal(t, validateOnly(req).IsValid(), asked[key], "%T", req)
			}
		}
	})
}

func validateOnly(req kmsg.Request) reflect.Value {
	return reflect.ValueOf(req).Elem().FieldByName("ValidateOnly")
}
