package rocketmq

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

const (
	clientID     = "rocketmq-gateway"
	retryBackoff = 20 * time.Millisecond
	// brokerTimeout is how long a broker may be silent before the gateway looks for another one.
	brokerTimeout = time.Second
	// largeBatchBytes holds the largest message with its properties.
	largeBatchBytes = 5 << 20
	// largeRecordBytes is the size from which a record does not fit into a batch of the default size.
	largeRecordBytes = 900 << 10
)

var (
	errNoTopic  = errors.New("the topic does not exist")
	errNoLeader = errors.New("the partition has no leader")
)

// A store is the gateway's connection to the brokers. Its methods are safe for concurrent use, and retry until their
// context ends.
type store struct {
	cfg  *Config
	life context.Context

	client *kgo.Client // for everything except records
	// large writes one large append at a time. If small could make large batches, it would also combine small records
	// into batches that exceed a topic's max.message.bytes.
	small, large producer
	largeSlot    chan struct{}
	appending    sync.Mutex // keeps the records of one append together

	fetchers fetchers

	mu      sync.Mutex
	topics  map[string]*topicInfo
	deleted map[[16]byte]bool // topics that the gateway has deleted, and that a broker may still describe
	tails   map[string]map[int32]tail
	awaited map[position]chan struct{} // closed when the fetch that waits there has ended
}

// A topicInfo is the metadata of a topic. It is immutable.
type topicInfo struct {
	id      [16]byte
	base    int64    // of its physical offsets
	leaders []string // the address of each partition's leader, or ""
}

func newStore(life context.Context, cfg *Config) (*store, error) {
	s := &store{cfg: cfg, life: life, largeSlot: make(chan struct{}, 1), topics: map[string]*topicInfo{}, awaited: map[position]chan struct{}{}}
	s.deleted, s.tails = map[[16]byte]bool{}, map[string]map[int32]tail{}
	s.fetchers.dial = cfg.Dial
	var err error
	if s.client, err = s.newClient(life); err != nil {
		return nil, err
	}
	s.large.options = []kgo.Opt{kgo.ProducerBatchMaxBytes(largeBatchBytes)}
	return s, nil
}

func (s *store) newClient(life context.Context, more ...kgo.Opt) (*kgo.Client, error) {
	dial := func(ctx context.Context, _, addr string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, brokerTimeout)
		defer cancel()
		conn, err := s.cfg.Dial(ctx, addr)
		if err != nil {
			clock.Sleep(ctx, time.Millisecond) // a client that dials again at once would stop virtual time
		}
		return conn, err
	}
	return kgo.NewClient(append([]kgo.Opt{
		kgo.WithContext(life), kgo.SeedBrokers(s.cfg.Brokers()...), kgo.Dialer(dial), kgo.ClientID(clientID), kgo.DisableClientMetrics(),
		kgo.MetadataMinAge(retryBackoff), kgo.RetryBackoffFn(func(int) time.Duration { return retryBackoff }),
		kgo.RequestRetries(500), kgo.AlwaysRetryEOF(), kgo.UnknownTopicRetries(50),
		kgo.RequestTimeoutOverhead(brokerTimeout), kgo.ProduceRequestTimeout(brokerTimeout),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.MaxBufferedRecords(400_000), kgo.MaxBufferedBytes(64 << 20),
	}, more...)...)
}

// close may be called once life has ended and no other call is in progress.
func (s *store) close() {
	s.client.Close()
	s.small.discard(s.small.client)
	s.large.discard(s.large.client)
	s.fetchers.close()
}

// retry calls attempt until it succeeds, fails for good, or ctx ends.
func retry(ctx context.Context, attempt func() error) error {
	for {
		err := attempt()
		var code *kerr.Error
		if err == nil || errors.Is(err, errNoTopic) || errors.As(err, new(*rejection)) || errors.As(err, &code) && !code.Retriable {
			return err
		}
		if clock.Sleep(ctx, retryBackoff) != nil {
			return err
		}
	}
}

// topic returns the cached metadata of a topic, and asks a broker if there is none.
func (s *store) topic(ctx context.Context, topic string) (*topicInfo, error) {
	s.mu.Lock()
	info := s.topics[topic]
	s.mu.Unlock()
	if info != nil {
		return info, nil
	}
	return s.refresh(ctx, topic)
}

// refresh asks a broker for the metadata of a topic. A broker's metadata may be behind, so refresh asks several times
// before it believes that a known topic is gone or smaller. kgo sends these requests to the brokers in turn.
func (s *store) refresh(ctx context.Context, topic string) (info *topicInfo, err error) {
	s.mu.Lock()
	known := s.topics[topic]
	s.mu.Unlock()
	for doubts := 5; ; doubts-- {
		err = retry(ctx, func() error {
			info, err = s.describe(ctx, topic)
			return err
		})
		behind := known != nil && (errors.Is(err, errNoTopic) || err == nil && len(info.leaders) < len(known.leaders))
		if !behind || doubts == 0 || clock.Sleep(ctx, retryBackoff) != nil {
			break
		}
	}
	s.mu.Lock()
	if err == nil {
		s.topics[topic] = info
	} else if errors.Is(err, errNoTopic) {
		delete(s.topics, topic)
		delete(s.tails, topic)
	}
	s.mu.Unlock()
	return info, err
}

func (s *store) describe(ctx context.Context, topic string) (*topicInfo, error) {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{{Topic: kmsg.StringPtr(kafkaName(topic))}}
	resp, err := req.RequestWith(ctx, s.client)
	if err != nil {
		return nil, err
	}
	return s.toInfo(resp, resp.Topics[0], topic)
}

func (s *store) toInfo(resp *kmsg.MetadataResponse, t kmsg.MetadataResponseTopic, topic string) (*topicInfo, error) {
	s.mu.Lock()
	deleted := s.deleted[t.TopicID]
	s.mu.Unlock()
	if deleted || t.ErrorCode == kerr.UnknownTopicOrPartition.Code {
		return nil, fmt.Errorf("%s: %w", topic, errNoTopic)
	} else if t.ErrorCode != 0 {
		return nil, kerr.ErrorForCode(t.ErrorCode)
	}
	addrs := map[int32]string{}
	for _, b := range resp.Brokers {
		addrs[b.NodeID] = net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))
	}
	info := &topicInfo{id: t.TopicID, base: physicalBase(t.TopicID), leaders: make([]string, min(len(t.Partitions), maxQueues))}
	for _, p := range t.Partitions {
		if int(p.Partition) < len(info.leaders) {
			info.leaders[p.Partition] = addrs[p.Leader]
		}
	}
	return info, nil
}

// allTopics asks a broker for the topics that clients may use.
func (s *store) allTopics(ctx context.Context) (map[string]*topicInfo, error) {
	var resp *kmsg.MetadataResponse
	err := retry(ctx, func() (err error) {
		resp, err = kmsg.NewPtrMetadataRequest().RequestWith(ctx, s.client)
		return err
	})
	if err != nil {
		return nil, err
	}
	all := map[string]*topicInfo{}
	for _, t := range resp.Topics {
		if t.Topic != nil && checkTopic(rocketName(*t.Topic)) == nil {
			if info, err := s.toInfo(resp, t, *t.Topic); err == nil {
				all[rocketName(*t.Topic)] = info
			}
		}
	}
	return all, nil
}

// queue returns the metadata of a queue's topic, or an error if there is no such queue.
func (s *store) queue(ctx context.Context, q queue) (*topicInfo, error) {
	info, err := s.topic(ctx, q.topic)
	if err == nil && int(q.id) >= len(info.leaders) {
		info, err = s.refresh(ctx, q.topic)
	}
	if err == nil && (q.id < 0 || int(q.id) >= len(info.leaders)) {
		return nil, noQueue(q, len(info.leaders))
	}
	return info, err
}

// ensure returns the metadata of a topic. If the topic is missing, ensure creates it with that many queues.
func (s *store) ensure(ctx context.Context, topic string, queues int32) (*topicInfo, error) {
	info, err := s.topic(ctx, topic)
	if !errors.Is(err, errNoTopic) {
		return info, err
	}
	if err := retry(ctx, func() error { return s.create(ctx, topic, queues) }); err != nil {
		return nil, err
	}
	for { // the broker that is asked may not know the topic yet
		if info, err = s.refresh(ctx, topic); !errors.Is(err, errNoTopic) || clock.Sleep(ctx, retryBackoff) != nil {
			return info, err
		}
	}
}

// create creates a topic that survives the loss of a broker, if the cluster is large enough for that.
func (s *store) create(ctx context.Context, topic string, queues int32) error {
	replicas := min(len(s.cfg.Brokers()), Replicas)
	t := kmsg.CreateTopicsRequestTopic{Topic: kafkaName(topic), NumPartitions: queues, ReplicationFactor: int16(replicas)}
	set := func(name, value string) {
		t.Configs = append(t.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: name, Value: &value})
	}
	set("min.insync.replicas", strconv.Itoa(max(replicas-1, 1)))
	set("max.message.bytes", strconv.Itoa(largeBatchBytes))
	if topic == PendingTopic || topic == SettingsTopic {
		set("cleanup.policy", "compact")
		set("segment.bytes", strconv.Itoa(16<<20))
		set("unclean.leader.election.enable", "false")
	}
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics, req.TimeoutMillis = append(req.Topics, t), int32(requestTimeout.Milliseconds())
	resp, err := req.RequestWith(ctx, s.client)
	if err != nil {
		return err
	}
	return topicError(topic, resp.Topics[0].ErrorCode, resp.Topics[0].ErrorMessage)
}

// grow adds queues to a topic until it has that many.
func (s *store) grow(ctx context.Context, topic string, queues int32) error {
	return retry(ctx, func() error {
		if info, err := s.refresh(ctx, topic); err != nil || len(info.leaders) >= int(queues) {
			return err
		}
		req := kmsg.NewPtrCreatePartitionsRequest()
		req.Topics = []kmsg.CreatePartitionsRequestTopic{{Topic: kafkaName(topic), Count: queues}}
		resp, err := req.RequestWith(ctx, s.client)
		if err != nil {
			return err
		}
		return topicError(topic, resp.Topics[0].ErrorCode, resp.Topics[0].ErrorMessage)
	})
}

// maxDeletedTopics limits store.deleted, whose entries matter only for a short time.
const maxDeletedTopics = 10_000

// deleteTopic deletes a topic, if it exists.
func (s *store) deleteTopic(ctx context.Context, topic string) error {
	info, err := s.refresh(ctx, topic)
	if errors.Is(err, errNoTopic) {
		return nil
	} else if err != nil {
		return err
	}
	err = retry(ctx, func() error {
		req := kmsg.NewPtrDeleteTopicsRequest()
		req.Topics, req.TimeoutMillis = []kmsg.DeleteTopicsRequestTopic{{TopicID: info.id}}, int32(requestTimeout.Milliseconds())
		resp, err := req.RequestWith(ctx, s.client)
		if err != nil || resp.Topics[0].ErrorCode == kerr.UnknownTopicID.Code {
			return err
		}
		return topicError(topic, resp.Topics[0].ErrorCode, resp.Topics[0].ErrorMessage)
	})
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.deleted) >= maxDeletedTopics {
		clear(s.deleted)
	}
	s.deleted[info.id] = true
	delete(s.topics, topic)
	delete(s.tails, topic)
	return nil
}

// topicError converts the result of a change to a topic.
func topicError(topic string, code int16, message *string) error {
	err := kerr.ErrorForCode(code)
	if err == nil || errors.Is(err, kerr.TopicAlreadyExists) {
		return nil
	}
	if kerr.IsRetriable(err) || message == nil {
		return err
	}
	return &rejection{remoting.SystemError, "RocketMQ topic " + topic, *message}
}

// Replicas is the replication factor of the topics that the gateway creates, if the cluster has that many brokers.
const Replicas = 3
