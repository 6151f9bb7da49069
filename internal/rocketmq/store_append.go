package rocketmq

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/base/guard"
)

// A producer is an idempotent Kafka client that is created on demand. It is replaced when a topic has been deleted,
// because kgo never writes to a topic's successor. Purging the topic from the client would not be safe: its sequence
// numbers would start again, and a broker could acknowledge a new record as a duplicate without storing it.
type producer struct {
	options []kgo.Opt

	mu     sync.Mutex
	client *kgo.Client
	topics map[string][16]byte // the ids of the topics that client has written to
}

// get returns a client that can write to a topic with that id.
func (p *producer) get(s *store, topic string, id [16]byte) (_ *kgo.Client, err error) {
	p.mu.Lock()
	if known, ok := p.topics[topic]; ok && known != id && p.client != nil {
		defer p.client.Close() // after the lock is released
		p.client = nil
	}
	defer p.mu.Unlock()
	if p.client == nil {
		p.topics = map[string][16]byte{}
		options := p.options
		if !guard.GatewayAcksAll.Holds() {
			options = append([]kgo.Opt{kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite()}, options...)
		}
		p.client, err = s.newClient(s.life, options...)
	}
	p.topics[topic] = id
	return p.client, err
}

// discard closes the client, unless it has already been discarded.
func (p *producer) discard(client *kgo.Client) {
	p.mu.Lock()
	current := client != nil && client == p.client
	if current {
		p.client = nil
	}
	p.mu.Unlock()
	if current {
		client.Close()
	}
}

// append writes records of one queue with acks=all, and sets their offsets. After an error they may still be written,
// and the caller must not touch them. stored, unless it is nil, is called for each record that is written, even then.
func (s *store) append(ctx context.Context, topic string, records []*kgo.Record, stored func(offset int64)) error {
	info, err := s.topic(ctx, topic)
	if err != nil {
		return err
	}
	p := &s.small
	for _, r := range records {
		if recordSize(r) >= largeRecordBytes {
			p = &s.large
		}
	}
	if p == &s.large {
		select {
		case s.largeSlot <- struct{}{}:
			defer func() { <-s.largeSlot }()
		case <-ctx.Done():
			return ctx.Err()
		}
		if err := s.makeRoom(ctx, queue{topic, records[0].Partition}, records); err != nil {
			return err
		}
	}
	client, err := p.get(s, topic, info.id)
	if err != nil {
		return err
	}
	err = s.produce(ctx, client, topic, records, stored)
	if errors.Is(err, kerr.UnknownTopicOrPartition) || errors.Is(err, kerr.UnknownTopicID) {
		s.mu.Lock()
		delete(s.topics, topic) // the next attempt finds or creates its successor
		s.mu.Unlock()
		p.discard(client)
	}
	return err
}

// defaultBatchBytes is a little less than Kafka's default of max.message.bytes.
const defaultBatchBytes = 1 << 20

// makeRoom lets a topic take records that are too large for Kafka's default, because RocketMQ's clients may send 4 MiB
// to any topic. It raises max.message.bytes only if neither the topic nor the brokers have set that config.
func (s *store) makeRoom(ctx context.Context, q queue, records []*kgo.Record) error {
	const name = "max.message.bytes"
	size := 0
	for _, r := range records {
		size += recordSize(r)
	}
	if size <= defaultBatchBytes {
		return nil
	}
	return s.atLeader(ctx, q, 0, func(ctx context.Context, info *topicInfo) error {
		describe := kmsg.NewPtrDescribeConfigsRequest()
		describe.Version = 4
		describe.Resources = []kmsg.DescribeConfigsRequestResource{
			{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: kafkaName(q.topic), ConfigNames: []string{name}},
		}
		raw, err := s.fetchers.do(ctx, info.leaders[q.id], describe)
		if err != nil {
			return err
		}
		described := raw.(*kmsg.DescribeConfigsResponse).Resources[0]
		if len(described.Configs) == 0 || described.Configs[0].Source != kmsg.ConfigSourceDefaultConfig {
			return kerr.ErrorForCode(described.ErrorCode)
		}
		alter := kmsg.NewPtrIncrementalAlterConfigsRequest()
		alter.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: kafkaName(q.topic),
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: kmsg.StringPtr(decimal(largeBatchBytes))}},
		}}
		altered, err := alter.RequestWith(ctx, s.client)
		if err == nil {
			err = topicError(q.topic, altered.Resources[0].ErrorCode, altered.Resources[0].ErrorMessage)
		}
		return cmp.Or(err, fmt.Errorf("the leader of %s does not know its new %s yet", kafkaName(q.topic), name))
	})
}

// produce is append with a given client. Unlike kgo's ProduceSync, it returns when ctx ends.
func (s *store) produce(ctx context.Context, client *kgo.Client, topic string, records []*kgo.Record, stored func(offset int64)) error {
	results := make(chan error, len(records))
	done := func(r *kgo.Record, err error) {
		if err == nil && stored != nil {
			stored(r.Offset)
		}
		results <- err
	}
	for {
		s.appending.Lock()
		for _, r := range records {
			client.TryProduce(ctx, r, done)
		}
		s.appending.Unlock()
		var err error
		unsent := 0
		for range records {
			select {
			case result := <-results:
				if isNewPartition(result) {
					err, unsent = result, unsent+1
				} else if result != nil {
					return produceError(topic, result)
				}
			case <-ctx.Done():
				return fmt.Errorf("the in-sync replicas of %s have not confirmed the message: %w", kafkaName(topic), ctx.Err())
			}
		}
		if unsent < len(records) {
			return err
		}
		client.ForceMetadataRefresh()
		if clock.Sleep(ctx, retryBackoff) != nil {
			s.mu.Lock()
			delete(s.topics, topic) // it may have been replaced by a smaller one
			s.mu.Unlock()
			return err
		}
	}
}

// isNewPartition reports whether kgo has not sent a record because it does not know its partition yet. That error has
// no type.
func isNewPartition(err error) bool {
	return err != nil && strings.HasPrefix(err.Error(), "invalid record partitioning choice")
}

// produceError returns a rejection if the topic will never accept the records.
func produceError(topic string, err error) error {
	switch {
	case errors.Is(err, kerr.MessageTooLarge), errors.Is(err, kerr.RecordListTooLarge):
		return illegalMessage("it is too large for the topic %s; raise the topic's max.message.bytes", kafkaName(topic))
	case errors.Is(err, kerr.InvalidRecord):
		return illegalMessage("the topic %s does not accept it; if the topic is compacted, give the message a key", kafkaName(topic))
	}
	return err
}
