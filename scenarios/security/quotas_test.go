package security

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// limitMutations lets ann create or delete 11 partitions at once.
func limitMutations(t *testing.T, c *brokertest.C) {
	resp, err := (&kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
		Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: new("ann")}},
		Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "controller_mutation_rate", Value: 1}},
	}}}).RequestWith(t.Context(), franz.Client(t, c.Operator("admin")))
	require.NoError(t, err)
	require.Zero(t, resp.Entries[0].ErrorCode)
	c.Must(clustertest.MetadataPropagated)
}

func creation(topic string, partitions int32) *kmsg.CreateTopicsRequest {
	return &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 9000, Topics: []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: partitions, ReplicationFactor: 1}}}
}

func TestMutationQuota_IsNotUsedByADeniedTopic(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		limitMutations(t, c)
		conn, got := login(t, c, c.Broker(1), "ann"), []string(nil)
		create := creation("theirs", 50)
		create.Topics = append(create.Topics, creation("mine", 1).Topics...)
		for _, topic := range do[*kmsg.CreateTopicsResponse](t, conn, create).Topics {
			got = append(got, fmt.Sprint("create ", topic.Topic, " ", topic.ErrorCode))
		}
		grow := &kmsg.CreatePartitionsRequest{Version: 3, TimeoutMillis: 9000, Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "orders", Count: 50}, {Topic: "mine", Count: 2}}}
		for _, topic := range do[*kmsg.CreatePartitionsResponse](t, conn, grow).Topics {
			got = append(got, fmt.Sprint("grow ", topic.Topic, " ", topic.ErrorCode))
		}
		require.ElementsMatch(t, []string{"create theirs 29", "create mine 0", "grow orders 29", "grow mine 0"}, got)
	}, tokens, brokersim.ACLs(brokersim.Allow("ann", "create,alter", "topic:mine")))
}

func TestMutationQuota_RevealsNoForbiddenTopic(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		limitMutations(t, c)
		resp := do[*kmsg.DeleteTopicsResponse](t, login(t, c, c.Broker(1), "ann"), &kmsg.DeleteTopicsRequest{
			Version: 6, TimeoutMillis: 9000, Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: new("mine")}, {Topic: new("orders")}, {Topic: new("missing")}},
		})
		var got []string
		for _, topic := range resp.Topics {
			got = append(got, fmt.Sprint(*topic.Topic, " ", topic.ErrorCode, " ", topic.TopicID != [16]byte{}))
		}
		require.ElementsMatch(t, []string{"mine 0 true", "orders 29 false", "missing 29 false"}, got)
	}, tokens, brokersim.Topic("mine", 20, 1), brokersim.ACLs(brokersim.Allow("ann", "delete", "topic:mine")))
}

func TestMutationQuota_ChargesWhatOnlyTheCoordinatorAllows(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		limitMutations(t, c)
		resp := sendWhileStale(t, c, c.Grant, brokersim.Allow("ann", "create", "topic:new*"), creation("new1", 30))
		require.Zero(t, resp.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode)
		require.EqualValues(t, 89, do[*kmsg.CreateTopicsResponse](t, login(t, c, c.Broker(2), "ann"), creation("new2", 1)).Topics[0].ErrorCode)
	}, tokens, brokersim.ACLs())
}

func TestDisabledDeletion_ComesBeforeRightsAndQuotas(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		limitMutations(t, c)
		req := &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: 9000, TopicNames: []string{"orders", "mine1", "mine2"}}
		var got []int16
		for _, topic := range do[*kmsg.DeleteTopicsResponse](t, login(t, c, c.Broker(1), "ann"), req).Topics {
			got = append(got, topic.ErrorCode)
		}
		require.Equal(t, []int16{73, 73, 73}, got)
	}, tokens, brokersim.Topic("mine1", 20, 1), brokersim.Topic("mine2", 1, 1), brokersim.BrokerConfig("delete.topic.enable=false"),
		brokersim.ACLs(brokersim.Allow("ann", "delete", "topic:mine*")))
}
