package broker

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

func createRequest(version int16, name string, partitions int32, rf int16, change ...func(*kmsg.CreateTopicsRequestTopic)) *kmsg.CreateTopicsRequest {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Version, req.TimeoutMillis = version, 10000
	req.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: name, NumPartitions: partitions, ReplicationFactor: rf}}
	for _, f := range change {
		f(&req.Topics[0])
	}
	return req
}

func createOne(t *testing.T, client *wire.Client, req *kmsg.CreateTopicsRequest) kmsg.CreateTopicsResponseTopic {
	t.Helper()
	resp := mustRequest[*kmsg.CreateTopicsResponse](t, client, req)
	require.Len(t, resp.Topics, len(req.Topics))
	return resp.Topics[0]
}

// A broker responds only once it knows the new topic, so the next request to that broker finds the topic.
func TestCreateTopicsInEveryVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 2)
		for version := int16(2); version <= 7; version++ {
			name := "v" + string('0'+rune(version))
			client := c.client(2)
			a := createOne(t, client, createRequest(version, name, 3, 2))
			require.Zero(t, a.ErrorCode, "%v", a.ErrorMessage)
			topic := c.brokers[2].Image().TopicByName(name)
			require.NotNil(t, topic)
			require.Len(t, topic.Partitions, 3)
			if version >= 7 {
				require.Equal(t, [16]byte(topic.ID), a.TopicID)
			}
			if version >= 5 {
				require.EqualValues(t, 3, a.NumPartitions)
				require.EqualValues(t, 2, a.ReplicationFactor)
			}
			a = createOne(t, client, createRequest(version, name, 3, 2))
			require.Equal(t, kerr.TopicAlreadyExists.Code, a.ErrorCode)
			require.Contains(t, *a.ErrorMessage, name)
		}
	})
}

// Clients fail on null configs and on a config without a source, although the topic was created.
func TestG4_G5_CreatedConfigs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 1)
		value := "2000"
		for version := int16(5); version <= 7; version++ {
			a := createOne(t, c.client(1), createRequest(version, "v"+string('0'+rune(version)), 1, 1, func(t *kmsg.CreateTopicsRequestTopic) {
				t.Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: "max.message.bytes", Value: &value}}
			}))
			require.NotEmpty(t, a.Configs)
			for _, config := range a.Configs {
				require.NotNil(t, config.Value)
				if config.Name == "max.message.bytes" {
					require.Equal(t, []any{"2000", int8(1)}, []any{*config.Value, config.Source})
				} else {
					require.EqualValues(t, 5, config.Source, config.Name)
				}
			}
			a = createOne(t, c.client(1), createRequest(version, "bad name", 1, 1))
			require.NotNil(t, a.Configs, "configs are not null in an error response either")
			require.EqualValues(t, -1, a.NumPartitions)
		}
	})
}

func TestCreateTopicsBadInput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 2)
		c.createTopic("a.b", [][]int32{{1}})
		assign := func(replicas ...[]int32) func(*kmsg.CreateTopicsRequestTopic) {
			return func(t *kmsg.CreateTopicsRequestTopic) {
				t.NumPartitions, t.ReplicationFactor = -1, -1
				for i, r := range replicas {
					t.ReplicaAssignment = append(t.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(i), Replicas: r})
				}
			}
		}
		config := func(name, value string) func(*kmsg.CreateTopicsRequestTopic) {
			return func(t *kmsg.CreateTopicsRequestTopic) {
				t.Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: name, Value: &value}}
			}
		}
		for what, x := range map[string]struct {
			req  *kmsg.CreateTopicsRequest
			code int16
			says string
		}{
			"no name":             {createRequest(7, "", 1, 1), kerr.InvalidTopicException.Code, ""},
			"dots":                {createRequest(7, "..", 1, 1), kerr.InvalidTopicException.Code, ""},
			"a space":             {createRequest(7, "a b", 1, 1), kerr.InvalidTopicException.Code, "a b"},
			"too long":            {createRequest(7, strings.Repeat("x", 250), 1, 1), kerr.InvalidTopicException.Code, ""},
			"collides":            {createRequest(7, "a_b", 1, 1), kerr.InvalidTopicException.Code, "a.b"},
			"no partitions":       {createRequest(7, "x", 0, 1), kerr.InvalidPartitions.Code, ""},
			"negative partitions": {createRequest(7, "x", -5, 1), kerr.InvalidPartitions.Code, ""},
			"no replicas":         {createRequest(7, "x", 1, 0), kerr.InvalidReplicationFactor.Code, ""},
			"too many replicas":   {createRequest(7, "x", 1, 3), kerr.InvalidReplicationFactor.Code, "3"},
			"unknown replica":     {createRequest(7, "x", 0, 0, assign([]int32{1, 9})), kerr.InvalidReplicaAssignment.Code, "9"},
			"replica twice":       {createRequest(7, "x", 0, 0, assign([]int32{1, 1})), kerr.InvalidReplicaAssignment.Code, ""},
			"uneven replicas":     {createRequest(7, "x", 0, 0, assign([]int32{1, 2}, []int32{1})), kerr.InvalidReplicaAssignment.Code, ""},
			"unknown config":      {createRequest(7, "x", 1, 1, config("no.such.config", "1")), kerr.InvalidConfig.Code, "no.such.config"},
			"config is no number": {createRequest(7, "x", 1, 1, config("segment.bytes", "soon")), kerr.InvalidConfig.Code, "segment.bytes"},
			"config out of range": {createRequest(7, "x", 1, 1, config("min.insync.replicas", "0")), kerr.InvalidConfig.Code, "min.insync.replicas"},
		} {
			a := createOne(t, c.client(1), x.req)
			require.Equal(t, x.code, a.ErrorCode, "%s: %v", what, kerr.ErrorForCode(a.ErrorCode))
			require.NotNil(t, a.ErrorMessage, what)
			require.Contains(t, *a.ErrorMessage, x.says, what)
		}
		twice := createRequest(7, "x", 1, 1)
		twice.Topics = append(twice.Topics, twice.Topics[0], createRequest(7, "y", 1, 1).Topics[0])
		resp := mustRequest[*kmsg.CreateTopicsResponse](t, c.client(1), twice)
		require.Equal(t, kerr.InvalidRequest.Code, resp.Topics[0].ErrorCode)
		require.Zero(t, resp.Topics[1].ErrorCode, "the others are created")

		only := createRequest(7, "z", 1, 1)
		only.ValidateOnly = true
		require.Zero(t, createOne(t, c.client(1), only).ErrorCode)
		require.Equal(t, 2, c.brokers[1].Image().TopicCount(), "a.b and y")
	})
}

// A broker whose image still has a deleted topic does not mistake it for a new topic with the same name.
func TestATopicIsKnownByItsID(t *testing.T) {
	im := metadata.NewImage("c").Apply(1, []metadata.Delta{metadata.TopicCreated{Topic: metadata.Topic{ID: metadata.UUID{1}, Name: "orders"}}})
	made := kmsg.CreateTopicsResponseTopic{Topic: "orders", TopicID: metadata.UUID{2}}
	resp := &kmsg.CreateTopicsResponse{Topics: []kmsg.CreateTopicsResponseTopic{made}}
	require.False(t, hasCreated(im, resp))
	resp.Topics[0].TopicID = metadata.UUID{1}
	require.True(t, hasCreated(im, resp))
	resp.Topics[0] = kmsg.CreateTopicsResponseTopic{Topic: "orders", ErrorCode: kerr.TopicAlreadyExists.Code}
	require.True(t, hasCreated(im, resp), "any topic with that name counts")
}

func TestDeleteTopicsInEveryVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 2)
		for version := int16(1); version <= 6; version++ {
			topic := c.createTopic("orders", [][]int32{{1, 2}})
			req := kmsg.NewPtrDeleteTopicsRequest()
			req.Version, req.TimeoutMillis = version, 5000
			req.TopicNames = []string{"orders", "ghosts"}
			names := []string{"orders", "ghosts"}
			req.Topics = []kmsg.DeleteTopicsRequestTopic{{Topic: &names[0]}, {Topic: &names[1]}}
			resp := mustRequest[*kmsg.DeleteTopicsResponse](t, c.client(2), req)
			require.Len(t, resp.Topics, 2)
			require.Zero(t, resp.Topics[0].ErrorCode)
			require.Equal(t, "orders", *resp.Topics[0].Topic)
			require.Equal(t, kerr.UnknownTopicOrPartition.Code, resp.Topics[1].ErrorCode)
			require.Nil(t, c.brokers[2].Image().TopicByID(topic.ID), "the responding broker has applied the change")
		}
		topic := c.createTopic("orders", [][]int32{{1, 2}})
		req := kmsg.NewPtrDeleteTopicsRequest()
		req.Version, req.TimeoutMillis = 6, 5000
		req.Topics = []kmsg.DeleteTopicsRequestTopic{{TopicID: topic.ID}, {TopicID: [16]byte{4}}}
		resp := mustRequest[*kmsg.DeleteTopicsResponse](t, c.client(2), req)
		require.Zero(t, resp.Topics[0].ErrorCode)
		require.Equal(t, "orders", *resp.Topics[0].Topic)
		require.Equal(t, kerr.UnknownTopicID.Code, resp.Topics[1].ErrorCode)
	})
}

// An admin request that reaches no coordinator fails in time.
func TestAdminWithoutCoordinator(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 1)
		c.createTopic("orders", [][]int32{{1}})
		heal := c.net.Cut([]string{"broker-1"}, []string{"coordinator-1"})
		defer heal()
		begin := time.Now()
		req := createRequest(7, "x", 1, 1)
		req.TimeoutMillis = 3000
		a := createOne(t, c.client(1), req)
		require.NotZero(t, a.ErrorCode)
		require.NotNil(t, a.Configs)
		require.LessOrEqual(t, time.Since(begin), 4*time.Second)
	})
}

func TestElectLeadersInEveryVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 2)
		c.createTopic("orders", [][]int32{{2, 1}, {1, 2}})
		for version := range int16(3) {
			c.brokers[2].kill()
			c.await(c.brokers[1], "broker 1 leads", func(im *metadata.Image) bool { return im.TopicByName("orders").Partitions[0].Leader == 1 })
			c.brokers[2].start()
			c.await(c.brokers[1], "the ISR is full", func(im *metadata.Image) bool {
				return len(im.TopicByName("orders").Partitions[0].ISR) == 2 && len(im.TopicByName("orders").Partitions[1].ISR) == 2
			})
			req := kmsg.NewPtrElectLeadersRequest()
			req.Version, req.TimeoutMillis = version, 5000
			req.Topics = []kmsg.ElectLeadersRequestTopic{{Topic: "orders", Partitions: []int32{0, 1}}, {Topic: "ghosts", Partitions: []int32{0}}}
			resp := mustRequest[*kmsg.ElectLeadersResponse](t, c.client(1), req)
			require.Zero(t, resp.ErrorCode)
			codes := map[string]map[int32]int16{}
			for _, topic := range resp.Topics {
				codes[topic.Topic] = map[int32]int16{}
				for _, p := range topic.Partitions {
					codes[topic.Topic][p.Partition] = p.ErrorCode
				}
			}
			require.Equal(t, map[string]map[int32]int16{
				"orders": {0: 0, 1: kerr.ElectionNotNeeded.Code},
				"ghosts": {0: kerr.UnknownTopicOrPartition.Code},
			}, codes)
			require.EqualValues(t, 2, c.brokers[1].Image().TopicByName("orders").Partitions[0].Leader, "the responding broker has applied the change")
		}
		all := kmsg.NewPtrElectLeadersRequest()
		all.Version = 2
		require.Empty(t, mustRequest[*kmsg.ElectLeadersResponse](t, c.client(1), all).Topics, "nothing to do anywhere")
		all.ElectionType = 7
		require.Equal(t, kerr.InvalidRequest.Code, mustRequest[*kmsg.ElectLeadersResponse](t, c.client(1), all).ErrorCode)
	})
}

func TestDescribeConfigsInEveryVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 2, "message.max.bytes=5000", "num.partitions=7")
		c.createTopic("orders", [][]int32{{1}}, "flush.messages=1000")
		for version := range int16(5) {
			req := kmsg.NewPtrDescribeConfigsRequest()
			req.Version, req.IncludeSynonyms, req.IncludeDocumentation = version, true, true
			req.Resources = []kmsg.DescribeConfigsRequestResource{
				{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "orders"},
				{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "orders", ConfigNames: []string{"flush.messages", "nonsense"}},
				{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "ghosts"},
				{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "a b"},
				{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: "1"},
				{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: "2"},
				{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: ""},
				{ResourceType: kmsg.ConfigResourceTypeBrokerLogger, ResourceName: "7"},
			}
			resp := mustRequest[*kmsg.DescribeConfigsResponse](t, c.client(1), req)
			require.Len(t, resp.Resources, len(req.Resources))
			var codes []int16
			for i, r := range resp.Resources {
				codes = append(codes, r.ErrorCode)
				require.Equal(t, req.Resources[i].ResourceName, r.ResourceName)
			}
			bad := kerr.InvalidRequest.Code
			require.Equal(t, []int16{0, 0, kerr.UnknownTopicOrPartition.Code, kerr.InvalidTopicException.Code, 0, bad, 0, bad}, codes)
			require.Len(t, resp.Resources[1].Configs, 1)
			require.Empty(t, resp.Resources[6].Configs)

			retention := resp.Resources[1].Configs[0]
			require.Equal(t, []any{"flush.messages", "1000", false}, []any{retention.Name, *retention.Value, retention.IsDefault})
			find := func(resource int, name string) kmsg.DescribeConfigsResponseResourceConfig {
				for _, c := range resp.Resources[resource].Configs {
					if c.Name == name {
						return c
					}
				}
				t.Fatalf("no %s", name)
				panic("")
			}
			limit, partitions := find(0, "max.message.bytes"), find(4, "num.partitions")
			require.Equal(t, "5000", *limit.Value)
			require.Equal(t, "7", *partitions.Value)
			if version >= 1 {
				require.EqualValues(t, 1, retention.Source)
				require.NotEmpty(t, retention.ConfigSynonyms)
				require.EqualValues(t, 4, partitions.Source)
				for _, c := range resp.Resources[0].Configs {
					require.Positive(t, int8(c.Source), c.Name)
				}
			}
			if version >= 3 {
				require.NotEmpty(t, *retention.Documentation)
				require.Positive(t, int8(retention.ConfigType))
			}
		}
	})
}

// A client that leaves without waiting for the response still gets its topic.
func TestAnAdminRequestOutlivesItsClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 1)
		heal := c.net.Latency([]string{"broker-1"}, []string{"coordinator-1"}, 100*time.Millisecond, 0)
		defer heal()
		conn, err := c.net.Host("clients").DialContext(t.Context(), "tcp", "broker-1:9092")
		require.NoError(t, err)
		_, err = conn.Write(appendFrame(1, createRequest(7, "orders", 1, 1)))
		require.NoError(t, err)
		require.NoError(t, conn.Close())
		time.Sleep(time.Second)
		require.NotNil(t, c.brokers[1].Image().TopicByName("orders"))
	})
}
