package partition_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/kafka/codec"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/batchtest"
	"github.com/brokersim/brokersim/partition/record"
)

// patch changes a batch and corrects its checksum.
func patch(b []byte, change func(b []byte)) []byte {
	change(b)
	return batchtest.FixLengthAndCRC(b)
}

func put32(b []byte, at int, v uint32) { binary.BigEndian.PutUint32(b[at:], v) }

// rewritten returns a batch of one record whose encoding, without its length, has been modified by
// change.
func rewritten(change func(record []byte) []byte) []byte {
	b := batchtest.NewBatch("value")
	record := change(append([]byte{}, b[62:]...))
	b = append(binary.AppendVarint(b[:61:61], int64(len(record))), record...)
	return batchtest.FixLengthAndCRC(b)
}

// overlong re-encodes the one-byte varint at the front of b in six bytes, which is more than clients read.
func overlong(b []byte) []byte {
	return append([]byte{b[0] | 0x80, 0x80, 0x80, 0x80, 0x80, 0}, b[1:]...)
}

func TestRejectedBatches(t *testing.T) {
	newBatch := func() []byte { return batchtest.NewBatch("a", "b") }
	with := func(change func(*batchtest.Spec)) []byte {
		s := batchtest.Spec{Records: batchtest.Values("a", "b")}
		change(&s)
		return s.Bytes()
	}
	at := func(d time.Duration) []byte {
		return with(func(s *batchtest.Spec) { s.Records[1].Timestamp = now.Add(d).UnixMilli() })
	}
	tooMuch, err := codec.Compress(codec.Gzip, make([]byte, codec.MaxDecompressedBytes+1))
	require.NoError(t, err)

	for name, c := range map[string]struct {
		batch []byte
		cfg   partition.Config
		want  error
	}{
		"nothing":                       {nil, partition.Config{}, metadata.ErrInvalidRecord},
		"half a header":                 {newBatch()[:40], partition.Config{}, metadata.ErrInvalidRecord},
		"smaller than a header":         {func() []byte { b := newBatch()[:40]; put32(b, 8, 28); return b }(), partition.Config{}, metadata.ErrCorruptMessage},
		"cut off":                       {newBatch()[:70], partition.Config{}, metadata.ErrInvalidRecord},
		"two batches":                   {append(newBatch(), newBatch()...), partition.Config{}, metadata.ErrInvalidRecord},
		"garbage after the batch":       {append(newBatch(), make([]byte, 20)...), partition.Config{}, metadata.ErrCorruptMessage},
		"length too small":              {func() []byte { b := newBatch(); put32(b, 8, 10); return b }(), partition.Config{}, metadata.ErrCorruptMessage},
		"length negative":               {func() []byte { b := newBatch(); put32(b, 8, 1<<31); return b }(), partition.Config{}, metadata.ErrCorruptMessage},
		"message format 1":              {patch(newBatch(), func(b []byte) { b[16] = 1 }), partition.Config{}, metadata.ErrInvalidRecord},
		"message format 0":              {patch(newBatch(), func(b []byte) { b[16] = 0 }), partition.Config{}, metadata.ErrInvalidRecord},
		"message format 3":              {patch(newBatch(), func(b []byte) { b[16] = 3 }), partition.Config{}, metadata.ErrCorruptMessage},
		"a flipped bit":                 {func() []byte { b := newBatch(); b[65] ^= 4; return b }(), partition.Config{}, metadata.ErrCorruptMessage},
		"too large":                     {newBatch(), partition.Config{MaxMessageBytes: 70}, metadata.ErrMessageTooLarge},
		"larger than a segment":         {newBatch(), partition.Config{SegmentBytes: 70}, metadata.ErrRecordListTooLarge},
		"no records":                    {patch(newBatch(), func(b []byte) { put32(b, 57, 0) }), partition.Config{}, metadata.ErrInvalidRecord},
		"negative count":                {patch(newBatch(), func(b []byte) { put32(b, 57, 1<<31) }), partition.Config{}, metadata.ErrInvalidRecord},
		"count and offsets differ":      {patch(newBatch(), func(b []byte) { put32(b, 23, 2) }), partition.Config{}, metadata.ErrInvalidRecord},
		"fewer records than the count":  {patch(newBatch(), func(b []byte) { put32(b, 23, 2); put32(b, 57, 3) }), partition.Config{}, metadata.ErrInvalidRecord},
		"more records than the count":   {patch(newBatch(), func(b []byte) { put32(b, 23, 0); put32(b, 57, 1) }), partition.Config{}, metadata.ErrInvalidRecord},
		"a huge count":                  {patch(newBatch(), func(b []byte) { put32(b, 23, 1<<31-2); put32(b, 57, 1<<31-1) }), partition.Config{}, metadata.ErrInvalidRecord},
		"a control batch":               {with(func(s *batchtest.Spec) { s.Control = true }), partition.Config{}, metadata.ErrInvalidRecord},
		"transactional, no id":          {with(func(s *batchtest.Spec) { s.Transactional = true }), partition.Config{}, metadata.ErrInvalidRecord},
		"unknown attributes":            {with(func(s *batchtest.Spec) { s.Attributes = 1 << 9 }), partition.Config{}, metadata.ErrInvalidRecord},
		"producer, no sequence":         {with(func(s *batchtest.Spec) { s.Producer = &batchtest.Producer{ID: 1, Sequence: -1} }), partition.Config{}, metadata.ErrInvalidRecord},
		"producer, no epoch":            {with(func(s *batchtest.Spec) { s.Producer = &batchtest.Producer{ID: 1, Epoch: -1} }), partition.Config{}, metadata.ErrInvalidRecord},
		"LogAppendTime set":             {with(func(s *batchtest.Spec) { s.Attributes = 1 << 3 }), partition.Config{LogAppendTime: true}, metadata.ErrInvalidTimestamp},
		"unknown codec":                 {with(func(s *batchtest.Spec) { s.Attributes = 7 }), partition.Config{}, metadata.ErrUnknownServer},
		"data does not match the codec": {with(func(s *batchtest.Spec) { s.Attributes = 4 }), partition.Config{}, metadata.ErrUnknownServer},
		"lz4 with linked blocks":        {with(func(s *batchtest.Spec) { s.Codec, s.Pack = codec.LZ4, batchtest.LinkedLZ4 }), partition.Config{}, metadata.ErrUnknownServer},
		"S2 labelled as snappy": {with(func(s *batchtest.Spec) {
			s.Codec, s.Pack, s.Records = codec.Snappy, batchtest.S2, batchtest.Values(repetitive)
		}), partition.Config{}, metadata.ErrUnknownServer},
		"a bomb":  {patch(append(with(func(s *batchtest.Spec) { s.Attributes = 1 })[:61:61], tooMuch...), func([]byte) {}), partition.Config{}, metadata.ErrMessageTooLarge},
		"no key":  {newBatch(), partition.Config{Compacted: true}, metadata.ErrInvalidRecord},
		"too old": {at(-2 * time.Hour), partition.Config{TimestampBeforeMax: time.Hour}, metadata.ErrInvalidTimestamp},
		"one timestamp too old, one missing": {with(func(s *batchtest.Spec) {
			s.Records[0].Timestamp, s.Records[1].Timestamp = now.Add(-2*time.Hour).UnixMilli(), -1
		}), partition.Config{TimestampBeforeMax: time.Hour}, metadata.ErrInvalidTimestamp},
		"timestamp too far ahead":  {at(2 * time.Hour), partition.Config{TimestampAfterMax: time.Hour}, metadata.ErrInvalidTimestamp},
		"record length":            {patch(newBatch(), func(b []byte) { b[61] = 0x7e }), partition.Config{}, metadata.ErrInvalidRecord},
		"record length negative":   {patch(newBatch(), func(b []byte) { b[61] = 0x01 }), partition.Config{}, metadata.ErrInvalidRecord},
		"record offset":            {rewritten(func(r []byte) []byte { r[2] = 2; return r }), partition.Config{}, metadata.ErrInvalidRecord},
		"key length":               {rewritten(func(r []byte) []byte { r[3] = 0x7e; return r }), partition.Config{}, metadata.ErrInvalidRecord},
		"value length":             {rewritten(func(r []byte) []byte { r[4] = 0x7e; return r }), partition.Config{}, metadata.ErrInvalidRecord},
		"headers missing":          {rewritten(func(r []byte) []byte { return r[:len(r)-1] }), partition.Config{}, metadata.ErrInvalidRecord},
		"headers negative":         {rewritten(func(r []byte) []byte { r[len(r)-1] = 1; return r }), partition.Config{}, metadata.ErrInvalidRecord},
		"headers huge":             {rewritten(func(r []byte) []byte { return append(r[:len(r)-1], 0xfe, 0xff, 0xff, 0xff, 0x0f) }), partition.Config{}, metadata.ErrInvalidRecord},
		"header without key":       {rewritten(func(r []byte) []byte { return append(r[:len(r)-1], 2, 1, 1) }), partition.Config{}, metadata.ErrInvalidRecord},
		"bytes after a record":     {rewritten(func(r []byte) []byte { return append(r, 0) }), partition.Config{}, metadata.ErrInvalidRecord},
		"an empty record":          {rewritten(func([]byte) []byte { return nil }), partition.Config{}, metadata.ErrInvalidRecord},
		"a long record length":     {patch(append(newBatch()[:61:61], overlong(newBatch()[61:])...), func([]byte) {}), partition.Config{}, metadata.ErrInvalidRecord},
		"a long record offset":     {rewritten(func(r []byte) []byte { return append(r[:2:2], overlong(r[2:])...) }), partition.Config{}, metadata.ErrInvalidRecord},
		"a long key length":        {rewritten(func(r []byte) []byte { return append(r[:3:3], overlong(r[3:])...) }), partition.Config{}, metadata.ErrInvalidRecord},
		"a long value length":      {rewritten(func(r []byte) []byte { return append(r[:4:4], overlong(r[4:])...) }), partition.Config{}, metadata.ErrInvalidRecord},
		"a long number of headers": {rewritten(func(r []byte) []byte { return append(r[:len(r)-1], overlong(r[len(r)-1:])...) }), partition.Config{}, metadata.ErrInvalidRecord},
		"an endless varint":        {rewritten(func([]byte) []byte { return []byte{0, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255} }), partition.Config{}, metadata.ErrInvalidRecord},
	} {
		t.Run(name, func(t *testing.T) {
			l := open(t, vfs.NewMem(1), c.cfg)
			_, err := l.AppendAsLeader(c.batch, 0, now)
			require.ErrorIs(t, err, c.want)
			require.Zero(t, l.LogEndOffset())
			require.Zero(t, l.Size())
		})
	}
}

// repetitive is what every compressor makes smaller.
var repetitive = strings.Repeat("one pizza, two pizzas, three pizzas; ", 30)

// A client may treat only the listed records as bad, so the error must list all of them. A bad timestamp
// decides the error code.
func TestRecordError_ListsEveryRejectedRecord(t *testing.T) {
	keyed := func(at time.Duration) batchtest.Record {
		return batchtest.Record{Key: []byte("k"), Timestamp: now.Add(at).UnixMilli()}
	}
	for _, x := range []struct {
		records []batchtest.Record
		want    error
		named   map[int32]string
	}{
		{[]batchtest.Record{keyed(0), {}, keyed(0), {}}, metadata.ErrInvalidRecord, map[int32]string{1: "no key", 3: "no key"}},
		{[]batchtest.Record{{}, keyed(-2 * time.Hour), keyed(0), keyed(2 * time.Hour)}, metadata.ErrInvalidTimestamp,
			map[int32]string{0: "no key", 1: "before.max", 3: "after.max"}},
	} {
		l := open(t, vfs.NewMem(1), partition.Config{Compacted: true, TimestampBeforeMax: time.Hour, TimestampAfterMax: time.Hour})
		_, err := l.AppendAsLeader(batchtest.Spec{Records: x.records}.Bytes(), 0, now)
		require.ErrorIs(t, err, x.want)
		var rejected *record.Error
		require.ErrorAs(t, err, &rejected)
		require.Len(t, rejected.Records, len(x.named))
		for _, r := range rejected.Records {
			require.Contains(t, r.Why, x.named[r.Index])
		}
	}
}

func TestRecordError_LimitsListedRecords(t *testing.T) {
	l := open(t, vfs.NewMem(1), partition.Config{Compacted: true})
	_, err := l.AppendAsLeader(batchtest.Spec{Codec: codec.ZSTD, Records: make([]batchtest.Record, 100_000)}.Bytes(), 0, now)
	var rejected *record.Error
	require.ErrorAs(t, err, &rejected)
	require.Len(t, rejected.Records, 10_000)
}

// Kafka ignores the beginning of a further batch, and so does a log here. None of it is written.
func TestTheBeginningOfAnotherBatchIsIgnored(t *testing.T) {
	for _, n := range []int{1, 16, 40, 70} {
		l := open(t, vfs.NewMem(1), partition.Config{})
		_, err := l.AppendAsLeader(append(batchtest.NewBatch("a"), batchtest.NewBatch("more than 70 bytes")[:n]...), 0, now)
		require.NoError(t, err)
		got, err := l.Read(nil, 0, 1, 1<<20, true)
		require.NoError(t, err)
		require.Equal(t, batchtest.NewBatch("a"), got)
	}
}

func TestAcceptedBatches(t *testing.T) {
	full := []batchtest.Record{
		{Key: []byte("k"), Value: []byte("v"), Headers: []kmsg.Header{{Key: "h", Value: []byte("x")}, {Key: "", Value: nil}}},
		{Key: []byte{}, Value: nil, Timestamp: batchtest.Timestamp - 5000},
		{Key: make([]byte, 300), Value: make([]byte, 20_000), Timestamp: batchtest.Timestamp + 70_000},
	}
	for c := codec.None; c <= codec.ZSTD; c++ {
		t.Run(c.String(), func(t *testing.T) {
			l := open(t, vfs.NewMem(1), partition.Config{Compacted: true, TimestampBeforeMax: 5 * time.Second, TimestampAfterMax: 70 * time.Second})
			b := batchtest.Spec{Codec: c, Records: full}.Bytes()
			_, err := l.AppendAsLeader(b, 0, now)
			require.NoError(t, err)
			got, err := l.Read(nil, 0, 3, 1<<20, true)
			require.NoError(t, err)
			require.Equal(t, batchtest.Spec{Codec: c, Records: full}.Bytes(), got, "as it was sent")
		})
	}
}

func TestNoTimestampIsAccepted(t *testing.T) {
	l := open(t, vfs.NewMem(1), partition.Config{TimestampBeforeMax: time.Hour, TimestampAfterMax: time.Hour})
	for _, other := range []int64{-1, now.UnixMilli()} {
		_, err := l.AppendAsLeader(batchtest.Spec{Records: []batchtest.Record{{Timestamp: -1}, {Timestamp: other}}}.Bytes(), 0, now)
		require.NoError(t, err)
	}
}

// Records without a timestamp are accepted even if the batch's base timestamp is hugely negative.
func TestRecordWithoutTimestampIsAcceptedWithNegativeBaseTimestamp(t *testing.T) {
	l := open(t, vfs.NewMem(1), partition.Config{TimestampBeforeMax: time.Hour})
	b := rewritten(func(r []byte) []byte {
		return append(binary.AppendVarint(r[:1:1], math.MaxInt64-5), r[2:]...)
	})
	b = patch(b, func(b []byte) { binary.BigEndian.PutUint64(b[27:], 1<<63+5) })
	_, err := l.AppendAsLeader(b, 0, now)
	require.NoError(t, err)
}

// The timestamp checks can be turned off as in Kafka, for clients that send microseconds.
func TestTimestampLimitsCanBeTurnedOff(t *testing.T) {
	broker, err := metadata.NewBrokerConfig(nil)
	require.NoError(t, err)
	none := fmt.Sprint(math.MaxInt64)
	cfg := partition.ConfigOf(broker.Topic(map[string]string{"message.timestamp.before.max.ms": none, "message.timestamp.after.max.ms": none}))
	l := open(t, vfs.NewMem(1), cfg)
	_, err = l.AppendAsLeader(batchtest.Spec{Records: []batchtest.Record{{Timestamp: now.UnixMicro()}}}.Bytes(), 0, now)
	require.NoError(t, err)
	_, err = l.AppendAsLeader(batchtest.Spec{Records: []batchtest.Record{{Timestamp: 1}}}.Bytes(), 0, now.AddDate(300, 0, 0))
	require.NoError(t, err)
}

// The log clears a delete horizon that a client has set, because only a compaction may set one.
func TestClientsSetNoDeleteHorizon(t *testing.T) {
	l := open(t, vfs.NewMem(1), partition.Config{})
	_, err := l.AppendAsLeader(batchtest.Spec{Records: batchtest.Values("a"), Attributes: 1 << 6}.Bytes(), 0, now)
	require.NoError(t, err)
	got, err := l.Read(nil, 0, 1, 1<<20, true)
	require.NoError(t, err)
	require.Equal(t, batchtest.NewBatch("a"), got)
}

func TestLogAppendTime(t *testing.T) {
	l := open(t, vfs.NewMem(1), partition.Config{LogAppendTime: true, TimestampBeforeMax: time.Minute})
	b := batchtest.Spec{Records: []batchtest.Record{{Timestamp: 5}}}.Bytes()
	info, err := l.AppendAsLeader(b, 0, now)
	require.NoError(t, err)
	require.Equal(t, now.UnixMilli(), info.Timestamp)
	got, err := l.Read(nil, 0, 1, 1<<20, true)
	require.NoError(t, err)
	batch := record.Batch(got)
	require.True(t, batch.LogAppendTime())
	require.Equal(t, now.UnixMilli(), batch.MaxTimestamp())
	require.Equal(t, batch.Checksum(), batch.CRC())
	require.EqualValues(t, 5, batch.BaseTimestamp(), "nothing else changes")
}

// A batch from a topic with LogAppendTime can be copied to one with CreateTime.
func TestLogAppendTimeBatchIsAcceptedByCreateTimeTopic(t *testing.T) {
	foreign := batchtest.Spec{Records: []batchtest.Record{{Timestamp: 5}, {Timestamp: now.UnixMilli()}}}
	native := foreign.Bytes()
	foreign.Attributes = 1 << 3
	l := open(t, vfs.NewMem(1), partition.Config{TimestampBeforeMax: time.Minute})
	_, err := l.AppendAsLeader(foreign.Bytes(), 0, now)
	require.NoError(t, err)
	got, err := l.Read(nil, 0, 2, 1<<20, true)
	require.NoError(t, err)
	require.Equal(t, native, got)
	_, err = l.AppendAsLeader(foreign.Bytes(), 0, now.Add(2*time.Minute))
	var rejected *record.Error
	require.ErrorAs(t, err, &rejected)
	require.Len(t, rejected.Records, 2)
}

func TestAWrongMaxTimestampIsCorrected(t *testing.T) {
	l := open(t, vfs.NewMem(1), partition.Config{})
	b := patch(batchtest.NewBatch("a"), func(b []byte) { binary.BigEndian.PutUint64(b[35:], 77) })
	_, err := l.AppendAsLeader(b, 0, now)
	require.NoError(t, err)
	got, err := l.Read(nil, 0, 1, 1<<20, true)
	require.NoError(t, err)
	require.Equal(t, batchtest.NewBatch("a"), got)
}

func TestBatchesAreStoredWithTheTopicsCompressionType(t *testing.T) {
	for from := codec.None; from <= codec.ZSTD; from++ {
		for name, to := range map[string]codec.Type{"uncompressed": codec.None, "gzip": codec.Gzip, "snappy": codec.Snappy, "lz4": codec.LZ4, "zstd": codec.ZSTD} {
			l := open(t, vfs.NewMem(1), partition.Config{CompressionType: name})
			s := batchtest.Spec{Codec: from, Records: batchtest.Values("a", "b"), Producer: &batchtest.Producer{ID: 9}}
			info, err := l.AppendAsLeader(s.Bytes(), 2, now)
			require.NoError(t, err)
			got, err := l.Read(nil, 0, 2, 1<<20, true)
			require.NoError(t, err)
			s.Codec, s.LeaderEpoch = to, 2
			require.Equal(t, s.Bytes(), got, "%v to %v", from, to)
			require.Equal(t, len(got), info.Bytes)
		}
	}
}

// FuzzBatch sends any bytes to a leader and to a follower. Each appends what it can read back, or
// rejects the bytes with an error that has a Kafka error code.
func FuzzBatch(f *testing.F) {
	f.Add(batchtest.NewBatch("a", "b"), false)
	f.Add(batchtest.At(0, 3, "a", "b"), true)
	for c := codec.None; c <= codec.ZSTD; c++ {
		f.Add(batchtest.Spec{Codec: c, Records: batchtest.Values("some", "values"), Producer: &batchtest.Producer{ID: 4}}.Bytes(), true)
	}
	f.Add(patch(batchtest.NewBatch("a"), func(b []byte) { put32(b, 57, 1<<31-1) }), true)
	f.Fuzz(func(t *testing.T, b []byte, seal bool) {
		if seal && len(b) > 61 {
			b = batchtest.FixLengthAndCRC(b) // otherwise the checksum would keep everything out
		}
		l := open(t, vfs.NewMem(1), partition.Config{})
		known := []error{metadata.ErrInvalidRecord, metadata.ErrCorruptMessage, metadata.ErrInvalidTimestamp,
			metadata.ErrUnknownServer, metadata.ErrMessageTooLarge}
		isClientError := func(err error) bool {
			for _, e := range known {
				if errors.Is(err, e) {
					return true
				}
			}
			return err == nil
		}
		info, err := l.AppendAsFollower(append([]byte{}, b...), 1<<30)
		require.True(t, isClientError(err), "%v", err)
		end := l.LogEndOffset()
		require.Equal(t, info.LastOffset+1, end+map[bool]int64{true: 1}[err != nil])
		_, err = l.AppendAsLeader(b, 1<<31-1, now)
		require.True(t, isClientError(err), "%v", err)
		if l.LogEndOffset() > 0 {
			got, err := l.Read(nil, 0, l.LogEndOffset(), 1<<30, true)
			require.NoError(t, err)
			require.EqualValues(t, l.Size(), len(got))
		}
	})
}
