package nodes

import (
	"bytes"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/partition/batchtest"
)

// A wrongRequest is well formed, but must be rejected.
type wrongRequest struct {
	name     string
	req      kmsg.Request
	want     *kerr.Error
	code     func(kmsg.Response) int16
	atLeader bool // only the leader returns want; other brokers return NOT_LEADER_OR_FOLLOWER
}

func wrongRequests(c *brokertest.C) []wrongRequest {
	return append(append(wrongProduces(), wrongReads()...), wrongAdmin(c)...)
}

func wrongProduces() (all []wrongRequest) {
	good := func() []byte { return batchtest.NewBatch("a", "b") }
	changed := func(f func(b []byte)) []byte {
		b := good()
		f(b)
		return batchtest.FixLengthAndCRC(b)
	}
	crc, short := good(), good()
	crc[len(crc)-1] ^= 1
	for _, x := range []struct {
		name    string
		topic   string
		records []byte
		acks    int16
		want    *kerr.Error
	}{
		{"garbage batch", "bin", bytes.Repeat([]byte("garbage"), 20), -1, kerr.CorruptMessage},
		{"wrong CRC", "bin", crc, -1, kerr.CorruptMessage},
		{"batch cut off", "bin", short[:len(short)-3], -1, kerr.InvalidRecord},
		{"record count too low", "bin", changed(func(b []byte) { b[60] = 1 }), -1, kerr.InvalidRecord},
		{"record count too high", "bin", changed(func(b []byte) { b[60], b[26] = 9, 8 }), -1, kerr.InvalidRecord},
		{"two batches", "bin", append(good(), good()...), -1, kerr.InvalidRecord},
		{"too large", "bin", batchtest.NewBatch(strings.Repeat("x", 3000)), -1, kerr.MessageTooLarge},
		{"acks of 7", "bin", good(), 7, kerr.InvalidRequiredAcks},
		{"unknown topic", "ghosts", good(), -1, kerr.UnknownTopicOrPartition},
	} {
		req := kmsg.NewPtrProduceRequest()
		req.Version, req.Acks, req.TimeoutMillis = 9, x.acks, 5000
		req.Topics = []kmsg.ProduceRequestTopic{{Topic: x.topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: x.records}}}}
		all = append(all, wrongRequest{x.name, req, x.want, func(r kmsg.Response) int16 {
			return r.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode
		}, x.topic == "bin" && x.acks == -1})
	}
	return all
}

func wrongReads() []wrongRequest {
	fetch := func(topic string, offset int64) *kmsg.FetchRequest {
		req := kmsg.NewPtrFetchRequest()
		req.Version, req.MaxBytes, req.SessionEpoch = 12, 1<<20, -1
		p := kmsg.NewFetchRequestTopicPartition()
		p.FetchOffset, p.PartitionMaxBytes = offset, 1<<20
		req.Topics = []kmsg.FetchRequestTopic{{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
		return req
	}
	fetched := func(r kmsg.Response) int16 { return r.(*kmsg.FetchResponse).Topics[0].Partitions[0].ErrorCode }
	session := fetch("bin", 0)
	session.SessionID, session.SessionEpoch = 424242, 7
	byID := fetch("", 0)
	byID.Version, byID.Topics[0].TopicID = 13, [16]byte{1, 2, 3}
	list := kmsg.NewPtrListOffsetsRequest()
	list.Version = 6
	list.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: "ghosts", Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Timestamp: -1, CurrentLeaderEpoch: -1}}}}
	future := fetch("bin", 0)
	future.Topics[0].Partitions[0].CurrentLeaderEpoch = 77
	return []wrongRequest{
		{"fetch of an unknown topic", fetch("ghosts", 0), kerr.UnknownTopicOrPartition, fetched, false},
		{"fetch of an unknown id", byID, kerr.UnknownTopicID, fetched, false},
		{"fetch past the end", fetch("bin", 99), kerr.OffsetOutOfRange, fetched, true},
		{"fetch before the start", fetch("bin", -5), kerr.OffsetOutOfRange, fetched, true},
		{"unknown session", session, kerr.FetchSessionIDNotFound, func(r kmsg.Response) int16 { return r.(*kmsg.FetchResponse).ErrorCode }, false},
		{"epoch of the future", future, kerr.UnknownLeaderEpoch, fetched, false},
		{"end offset of an unknown topic", list, kerr.UnknownTopicOrPartition, func(r kmsg.Response) int16 {
			return r.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].ErrorCode
		}, false},
	}
}

func wrongAdmin(c *brokertest.C) (all []wrongRequest) {
	create := func(name string, want *kerr.Error, topic string, partitions int32, rf int16, change ...func(*kmsg.CreateTopicsRequestTopic)) {
		req := kmsg.NewPtrCreateTopicsRequest()
		req.Version, req.TimeoutMillis = 7, 10_000
		req.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: partitions, ReplicationFactor: rf}}
		for _, f := range change {
			f(&req.Topics[0])
		}
		all = append(all, wrongRequest{name, req, want, func(r kmsg.Response) int16 { return r.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode }, false})
	}
	assigned := func(replicas ...[]int32) func(*kmsg.CreateTopicsRequestTopic) {
		return func(t *kmsg.CreateTopicsRequestTopic) {
			for i, ids := range replicas {
				t.ReplicaAssignment = append(t.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(i), Replicas: ids})
			}
		}
	}
	config := func(name, value string) func(*kmsg.CreateTopicsRequestTopic) {
		return func(t *kmsg.CreateTopicsRequestTopic) {
			t.Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: name, Value: &value}}
		}
	}
	create("bad topic name", kerr.InvalidTopicException, "no spaces", 1, 1)
	create("dots", kerr.InvalidTopicException, "..", 1, 1)
	create("long name", kerr.InvalidTopicException, strings.Repeat("x", 250), 1, 1)
	create("no name", kerr.InvalidTopicException, "", 1, 1)
	create("too many replicas", kerr.InvalidReplicationFactor, "new", 1, 4)
	create("no replicas", kerr.InvalidReplicationFactor, "new", 1, 0)
	create("no partitions", kerr.InvalidPartitions, "new", 0, 1)
	create("topic exists", kerr.TopicAlreadyExists, "bin", 1, 1)
	create("unknown broker assigned", kerr.InvalidReplicaAssignment, "new", -1, -1, assigned([]int32{1, 9}))
	create("broker assigned twice", kerr.InvalidReplicaAssignment, "new", -1, -1, assigned([]int32{1, 1}))
	create("uneven assignment", kerr.InvalidReplicaAssignment, "new", -1, -1, assigned([]int32{1, 2}, []int32{3}))
	create("empty assignment", kerr.InvalidReplicaAssignment, "new", -1, -1, assigned([]int32{}))
	create("assignment and number", kerr.InvalidRequest, "new", 3, 1, assigned([]int32{1}))
	create("unknown config", kerr.InvalidConfig, "new", 1, 1, config("retention.hours", "7"))
	create("config that is no number", kerr.InvalidConfig, "new", 1, 1, config("min.insync.replicas", "many"))

	drop := kmsg.NewPtrDeleteTopicsRequest()
	drop.Version, drop.TimeoutMillis, drop.TopicNames = 5, 10_000, []string{"ghosts"}
	elect := kmsg.NewPtrElectLeadersRequest()
	elect.Version, elect.Topics = 2, []kmsg.ElectLeadersRequestTopic{{Topic: "ghosts", Partitions: []int32{0}}}
	describe := kmsg.NewPtrDescribeConfigsRequest()
	describe.Version, describe.Resources = 4, []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "ghosts"}}
	tx := kmsg.NewPtrInitProducerIDRequest()
	tx.Version, tx.TransactionalID, tx.ProducerID, tx.ProducerEpoch = 4, kmsg.StringPtr("tx"), -1, -1
	meta := kmsg.NewPtrMetadataRequest()
	meta.Version, meta.Topics = 12, []kmsg.MetadataRequestTopic{{Topic: kmsg.StringPtr("bad name")}}
	return append(all,
		wrongRequest{"delete what is not there", drop, kerr.UnknownTopicOrPartition, func(r kmsg.Response) int16 { return r.(*kmsg.DeleteTopicsResponse).Topics[0].ErrorCode }, false},
		wrongRequest{"elect where nothing is", elect, kerr.UnknownTopicOrPartition, func(r kmsg.Response) int16 { return r.(*kmsg.ElectLeadersResponse).Topics[0].Partitions[0].ErrorCode }, false},
		wrongRequest{"configs of what is not there", describe, kerr.UnknownTopicOrPartition, func(r kmsg.Response) int16 { return r.(*kmsg.DescribeConfigsResponse).Resources[0].ErrorCode }, false},
		wrongRequest{"transactional id without a timeout", tx, kerr.InvalidTransactionTimeout, func(r kmsg.Response) int16 { return r.(*kmsg.InitProducerIDResponse).ErrorCode }, false},
		wrongRequest{"metadata of a bad name", meta, kerr.InvalidTopicException, func(r kmsg.Response) int16 { return r.(*kmsg.MetadataResponse).Topics[0].ErrorCode }, false},
	)
}
