package rocketmq

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

// The headers that hold the parts of a message for which a record has no place. They are a format on disk.
const (
	headerPrefix   = "__rocketmq."
	bornHeader     = headerPrefix + "born"
	flagHeader     = headerPrefix + "flag"
	attemptsHeader = headerPrefix + "attempts"

	// Only records of PendingTopic have these.
	topicHeader = headerPrefix + "topic"
	queueHeader = headerPrefix + "queue"
	dueHeader   = headerPrefix + "due"  // Unix milliseconds: when to deliver the message, or to ask about a half message
	halfHeader  = headerPrefix + "half" // the producer group of a half message
)

// toRecord returns the record for a message. Its body is the value, its KEYS are the key, and its other properties are
// headers.
func toRecord(m remoting.Message) *kgo.Record {
	r := bareRecord(m)
	r.Topic, r.Partition = kafkaName(m.Topic), m.Queue
	if keys, ok := m.Properties[keysProperty]; ok {
		r.Key = []byte(keys)
		r.Headers = slices.DeleteFunc(r.Headers, func(h kgo.RecordHeader) bool { return h.Key == keysProperty })
	}
	return r
}

// bareRecord returns a record without topic and key.
func bareRecord(m remoting.Message) *kgo.Record {
	r := &kgo.Record{Value: m.Body}
	if r.Value == nil {
		r.Value = []byte{} // nil would be a tombstone
	}
	for _, name := range slices.Sorted(maps.Keys(m.Properties)) {
		addHeader(r, name, m.Properties[name])
	}
	addNumber(r, bornHeader, m.Born)
	addNumber(r, flagHeader, int64(m.Flag))
	addNumber(r, attemptsHeader, int64(m.Attempts))
	return r
}

func addHeader(r *kgo.Record, name, value string) {
	r.Headers = append(r.Headers, kgo.RecordHeader{Key: name, Value: []byte(value)})
}

func addNumber(r *kgo.Record, name string, n int64) {
	if n != 0 {
		addHeader(r, name, strconv.FormatInt(n, 10))
	}
}

func header(r *kgo.Record, name string) string {
	for _, h := range r.Headers {
		if h.Key == name {
			return string(h.Value)
		}
	}
	return ""
}

// number returns the value of a header, or 0 if it is missing or not a number.
func number(r *kgo.Record, name string) int64 {
	n, _ := strconv.ParseInt(header(r, name), 10, 64)
	return n
}

// toMessage returns the message in a record of the queue. Any Kafka client may have written the record.
func toMessage(r *kgo.Record, q queue) remoting.Message {
	m := remoting.Message{
		Topic: q.topic, Queue: q.id, Offset: r.Offset, Body: r.Value, Properties: make(remoting.Properties, len(r.Headers)+1),
		Flag: int32(number(r, flagHeader)), Attempts: int32(number(r, attemptsHeader)),
		Born: number(r, bornHeader), Stored: r.Timestamp.UnixMilli(),
	}
	if m.Born == 0 {
		m.Born = m.Stored
	}
	if len(r.Key) > 0 && r.Topic != PendingTopic {
		m.Properties[keysProperty] = string(r.Key)
	}
	for _, h := range r.Headers {
		if !strings.HasPrefix(h.Key, headerPrefix) {
			m.Properties[h.Key] = string(h.Value)
		}
	}
	return m
}

// toPendingRecord returns the record of PendingTopic in which a message waits. key must be unique.
func toPendingRecord(p placement, key string, now time.Time) *kgo.Record {
	r := bareRecord(p.Message)
	r.Topic, r.Key = PendingTopic, []byte(key)
	addHeader(r, topicHeader, p.Topic)
	addNumber(r, queueHeader, int64(p.Queue))
	addNumber(r, dueHeader, now.Add(p.delay+time.Millisecond-1).UnixMilli()) // rounded up, so that it is never early
	if p.producerGroup != "" {
		addHeader(r, halfHeader, p.producerGroup)
	}
	return r
}

// toEntry returns the index entry for a record of PendingTopic, or nil if the record holds no message.
func toEntry(r *kgo.Record) *entry {
	to := queue{header(r, topicHeader), int32(number(r, queueHeader))}
	if r.Value == nil || to.id < 0 || checkTopic(to.topic) != nil {
		return nil
	}
	return &entry{
		key: string(r.Key), offset: r.Offset, size: recordSize(r), to: to,
		due: time.UnixMilli(number(r, dueHeader)), producerGroup: header(r, halfHeader),
	}
}

func tombstone(key string) *kgo.Record { return &kgo.Record{Topic: PendingTopic, Key: []byte(key)} }

// recordSize returns an upper bound for the bytes of a record in a batch.
func recordSize(r *kgo.Record) int {
	size := 40 + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += 6 + len(h.Key) + len(h.Value)
	}
	return size
}
