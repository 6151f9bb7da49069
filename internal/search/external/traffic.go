package external

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxNames limits each set of topics, groups, members and transactional ids that a run remembers.
const maxNames = 1000

// traffic is what the relays of one run have seen. Its methods expect the caller to hold mu.
type traffic struct {
	mu sync.Mutex

	prefix       string // of the tokens
	input        string
	outputTopics []string
	decompressor kgo.Decompressor

	records []*recordHistory // by number, from 1

	topics             map[[16]byte]string
	asked, written     map[string]bool // the topics that the program has asked for, and those to which it has written tokens
	commits            int             // requests that have committed or acknowledged input
	transactionTimeout time.Duration   // 0 if the program uses no transactions
	producedBytes      int
	lastWrite          time.Time // of a result
}

// A recordHistory is what the program has done with one record.
type recordHistory struct {
	Record
	deliveries int // fetch responses that had it
	// A process began to read after the record, although it was not committed: at the latest offset, or at a position of its own.
	skipped, passedOver bool
	otherTopic          string // the newest topic that got its token and is no output

	write                     writeState // of its result, if that goes to a topic
	writes                    int
	acks                      int16
	idempotent, inTransaction bool
	rejection                 string

	committed, committedInTransaction bool
	writeAtCommit                     writeState

	// These are the first and the newest process that got it, the newest that wrote its result, and the first that committed it.
	firstReader, lastReader, writer, committer *client
}

func (r *recordHistory) deliverTo(c *client) {
	r.deliveries++
	r.firstReader, r.lastReader = cmp.Or(r.firstReader, c), c
}

// ignoredAfterRestart reports whether the record's first process has ended, and another one has got the record again and
// committed it without a write. That process must have stayed until the end, or a fault may have kept it from writing.
func (r *recordHistory) ignoredAfterRestart() bool {
	c := r.committer
	return c != nil && c == r.lastReader && c != r.writer && r.firstReader.endedEarly.Load() && !c.endedEarly.Load()
}

type writeState int

const (
	unsent writeState = iota
	sent
	rejected
	acknowledged
)

// A client is what the traffic shows of one process.
type client struct {
	endedEarly       atomic.Bool // it has ended before its run did
	connected        bool
	positions        map[int32]int64 // the newest fetch offset in each partition of the input; -1 for a share group
	latest           map[int32]int64 // the latest offsets in the input that it has asked for
	members          map[member]bool
	transactionalIDs map[string]bool

	librdkafka bool
	// offsetFetchFailed is when its newest OffsetFetch reached a broker that was not the group coordinator, or zero.
	offsetFetchFailed time.Time
	// offsetsAdded is when it sent AddOffsetsToTxn, or zero once it has committed those offsets or ended the transaction.
	offsetsAdded time.Time

	lastRequest   string
	lastRequestAt time.Time
}

func newClient() *client {
	return &client{positions: map[int32]int64{}, latest: map[int32]int64{}, members: map[member]bool{}, transactionalIDs: map[string]bool{}}
}

// A member is a process's membership in a group.
type member struct {
	protocol          kmsg.Key // the request with which it joins
	group, id, static string
}

func remember[K comparable, V any](m map[K]V, key K, value V) {
	if len(m) < maxNames {
		m[key] = value
	}
}

func text(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

// topic returns the name of a topic that a message gives by its name or by its id.
func (t *traffic) topic(name string, id [16]byte) string {
	if name == "" {
		return t.topics[id]
	}
	return name
}

// each calls f for the records of a partition from one offset up to another, which is excluded.
func (t *traffic) each(partition int32, from, to int64, f func(*recordHistory)) {
	for _, r := range t.records {
		if r.Partition == partition && from <= r.Offset && r.Offset < to {
			f(r)
		}
	}
}

// recordsIn returns the records whose tokens are in the data.
func (t *traffic) recordsIn(data []byte) (found []*recordHistory) {
	seen := map[int]bool{}
	tokensIn(t.prefix, func(number int) {
		if number <= len(t.records) && !seen[number] {
			seen[number], found = true, append(found, t.records[number-1])
		}
	}, data)
	return found
}

// request notes a request, and returns a function that notes its response, or nil.
func (t *traffic) request(c *client, request kmsg.Request, now time.Time) func(kmsg.Response) {
	c.lastRequest, c.lastRequestAt = kmsg.NameForKey(request.Key()), now
	switch q := request.(type) {
	case *kmsg.ApiVersionsRequest:
		c.librdkafka = c.librdkafka || strings.Contains(q.ClientSoftwareName, "rdkafka") || strings.HasPrefix(q.ClientSoftwareName, "confluent-kafka")
	case *kmsg.MetadataRequest:
		for _, topic := range q.Topics {
			if topic.Topic != nil {
				remember(t.asked, *topic.Topic, true)
			}
		}
		return t.metadataResponse
	case *kmsg.FetchRequest:
		t.fetch(c, q)
		return func(r kmsg.Response) { t.fetchResponse(c, r) }
	case *kmsg.ListOffsetsRequest:
		return func(r kmsg.Response) { t.listOffsetsResponse(c, q, r.(*kmsg.ListOffsetsResponse)) }
	case *kmsg.ProduceRequest:
		return t.produce(c, q, now)
	case *kmsg.OffsetCommitRequest, *kmsg.ShareAcknowledgeRequest:
		t.commit(c, request)
	case *kmsg.AddOffsetsToTxnRequest:
		c.offsetsAdded = now
	case *kmsg.EndTxnRequest:
		c.offsetsAdded = time.Time{}
	case *kmsg.TxnOffsetCommitRequest:
		t.commit(c, request)
		return func(r kmsg.Response) {
			topics := r.(*kmsg.TxnOffsetCommitResponse).Topics
			if len(topics) > 0 && len(topics[0].Partitions) > 0 && !kerr.IsRetriable(kerr.ErrorForCode(topics[0].Partitions[0].ErrorCode)) {
				c.offsetsAdded = time.Time{}
			}
		}
	case *kmsg.ShareFetchRequest:
		t.commit(c, request)
		return func(r kmsg.Response) { t.shareFetchResponse(c, q, r.(*kmsg.ShareFetchResponse)) }
	case *kmsg.OffsetFetchRequest:
		c.offsetFetchFailed = time.Time{}
		return func(r kmsg.Response) {
			if missedCoordinator(r.(*kmsg.OffsetFetchResponse)) {
				c.offsetFetchFailed = now
			}
		}
	case *kmsg.InitProducerIDRequest:
		if q.TransactionalID != nil {
			remember(c.transactionalIDs, *q.TransactionalID, true)
			t.transactionTimeout = max(t.transactionTimeout, time.Duration(q.TransactionTimeoutMillis)*time.Millisecond)
		}
	case *kmsg.JoinGroupRequest:
		return func(r kmsg.Response) {
			c.join(member{kmsg.JoinGroup, q.Group, r.(*kmsg.JoinGroupResponse).MemberID, text(q.InstanceID)})
		}
	case *kmsg.ConsumerGroupHeartbeatRequest:
		if q.MemberEpoch == 0 {
			c.join(member{kmsg.ConsumerGroupHeartbeat, q.Group, q.MemberID, text(q.InstanceID)})
			return func(r kmsg.Response) {
				c.join(member{kmsg.ConsumerGroupHeartbeat, q.Group, text(r.(*kmsg.ConsumerGroupHeartbeatResponse).MemberID), text(q.InstanceID)})
			}
		}
	case *kmsg.ShareGroupHeartbeatRequest:
		c.join(member{protocol: kmsg.ShareGroupHeartbeat, group: q.GroupID, id: q.MemberID})
	}
	return nil
}

func (c *client) join(m member) {
	if m.id != "" {
		remember(c.members, m, true)
	}
}

func missedCoordinator(r *kmsg.OffsetFetchResponse) bool {
	codes := []int16{r.ErrorCode}
	for _, g := range r.Groups {
		codes = append(codes, g.ErrorCode)
	}
	return slices.Contains(codes, kerr.NotCoordinator.Code) || slices.Contains(codes, kerr.CoordinatorNotAvailable.Code)
}

func (t *traffic) metadataResponse(r kmsg.Response) {
	for _, topic := range r.(*kmsg.MetadataResponse).Topics {
		remember(t.topics, topic.TopicID, text(topic.Topic))
	}
}

func (t *traffic) listOffsetsResponse(c *client, q *kmsg.ListOffsetsRequest, r *kmsg.ListOffsetsResponse) {
	const latest = -1
	asked := map[int32]bool{}
	for _, topic := range q.Topics {
		for _, p := range topic.Partitions {
			asked[p.Partition] = asked[p.Partition] || topic.Topic == t.input && p.Timestamp == latest
		}
	}
	for _, topic := range r.Topics {
		for _, p := range topic.Partitions {
			if topic.Topic == t.input && asked[p.Partition] {
				remember(c.latest, p.Partition, p.Offset)
			}
		}
	}
}

func (t *traffic) fetch(c *client, q *kmsg.FetchRequest) {
	for _, topic := range q.Topics {
		if t.topic(topic.Topic, topic.TopicID) != t.input {
			continue
		}
		for _, p := range topic.Partitions {
			if _, known := c.positions[p.Partition]; !known {
				atLatest := c.latest[p.Partition] == p.FetchOffset
				t.each(p.Partition, 0, p.FetchOffset, func(r *recordHistory) {
					if !r.committed && !r.skipped && !r.passedOver {
						r.skipped, r.passedOver = atLatest, !atLatest
					}
				})
			}
			remember(c.positions, p.Partition, p.FetchOffset)
		}
	}
}

func (t *traffic) fetchResponse(c *client, r kmsg.Response) {
	for _, topic := range r.(*kmsg.FetchResponse).Topics {
		for _, p := range topic.Partitions {
			if t.topic(topic.Topic, topic.TopicID) == t.input {
				for _, record := range t.recordsIn(p.RecordBatches) {
					record.deliverTo(c)
				}
			}
		}
	}
}

// shareFetchResponse counts a partition as fetched only now, because the first ShareFetch sets the group's start offset.
func (t *traffic) shareFetchResponse(c *client, q *kmsg.ShareFetchRequest, r *kmsg.ShareFetchResponse) {
	for _, topic := range q.Topics {
		for _, p := range topic.Partitions {
			if t.topics[topic.TopicID] == t.input && r.ErrorCode == 0 {
				remember(c.positions, p.Partition, -1)
			}
		}
	}
	for _, topic := range r.Topics {
		for _, p := range topic.Partitions {
			for _, acquired := range p.AcquiredRecords {
				if t.topics[topic.TopicID] == t.input {
					t.each(p.Partition, acquired.FirstOffset, acquired.LastOffset+1, func(record *recordHistory) { record.deliverTo(c) })
				}
			}
		}
	}
}

// commit notes the records that a request commits, or acknowledges as final.
func (t *traffic) commit(c *client, request kmsg.Request) {
	before := t.commits
	cover := func(topic string, partition int32, from, to int64) {
		if topic != t.input {
			return
		}
		t.each(partition, from, to, func(r *recordHistory) {
			if !r.committed {
				t.commits, r.committer = before+1, c
				r.committed, r.committedInTransaction, r.writeAtCommit = true, request.Key() == kmsg.TxnOffsetCommit.Int16(), r.write
			}
		})
	}
	acknowledge := func(topic [16]byte, partition int32, first, last int64, types []int8) {
		const accept, reject = 1, 3
		if slices.Contains(types, accept) || slices.Contains(types, reject) {
			cover(t.topics[topic], partition, first, last+1)
		}
	}
	switch q := request.(type) {
	case *kmsg.OffsetCommitRequest:
		for _, topic := range q.Topics {
			for _, p := range topic.Partitions {
				cover(t.topic(topic.Topic, topic.TopicID), p.Partition, 0, p.Offset)
			}
		}
	case *kmsg.TxnOffsetCommitRequest:
		for _, topic := range q.Topics {
			for _, p := range topic.Partitions {
				cover(t.topic(topic.Topic, topic.TopicID), p.Partition, 0, p.Offset)
			}
		}
	case *kmsg.ShareFetchRequest:
		for _, topic := range q.Topics {
			for _, p := range topic.Partitions {
				for _, b := range p.AcknowledgementBatches {
					acknowledge(topic.TopicID, p.Partition, b.FirstOffset, b.LastOffset, b.AcknowledgeTypes)
				}
			}
		}
	case *kmsg.ShareAcknowledgeRequest:
		for _, topic := range q.Topics {
			for _, p := range topic.Partitions {
				for _, b := range p.AcknowledgementBatches {
					acknowledge(topic.TopicID, p.Partition, b.FirstOffset, b.LastOffset, b.AcknowledgeTypes)
				}
			}
		}
	}
}

// produce notes the results that a request writes.
func (t *traffic) produce(c *client, q *kmsg.ProduceRequest, now time.Time) func(kmsg.Response) {
	type topicPartition struct {
		topic     string
		partition int32
	}
	writes := map[topicPartition][]*recordHistory{}
	for _, topic := range q.Topics {
		name := t.topic(topic.Topic, topic.TopicID)
		for _, p := range topic.Partitions {
			batch, records := t.openBatch(p.Records)
			if len(records) > 0 {
				remember(t.written, name, true)
			}
			if !slices.Contains(t.outputTopics, name) {
				for _, r := range records {
					r.otherTopic = name
				}
				continue
			}
			writes[topicPartition{name, p.Partition}] = records
			for _, r := range records {
				const transactional = 0x10
				r.write, r.acks, r.idempotent, r.inTransaction = sent, q.Acks, batch.ProducerID >= 0, batch.Attributes&transactional != 0
				r.writes, r.writer = r.writes+1, c
				t.lastWrite = now
			}
		}
	}
	return func(response kmsg.Response) {
		for _, topic := range response.(*kmsg.ProduceResponse).Topics {
			for _, p := range topic.Partitions {
				for _, r := range writes[topicPartition{t.topic(topic.Topic, topic.TopicID), p.Partition}] {
					if r.write = acknowledged; p.ErrorCode != 0 {
						r.write, r.rejection = rejected, kerr.TypedErrorForCode(p.ErrorCode).Message
					}
				}
			}
		}
	}
}

// openBatch returns a batch's header, and the records whose tokens it has.
func (t *traffic) openBatch(data []byte) (batch kmsg.RecordBatch, records []*recordHistory) {
	if batch.ReadFrom(data) != nil {
		return batch, nil
	}
	const codecBits = 7
	plain, err := t.decompressor.Decompress(batch.Records, kgo.CompressionCodecType(batch.Attributes&codecBits))
	if err != nil {
		return batch, nil
	}
	return batch, t.recordsIn(plain)
}
