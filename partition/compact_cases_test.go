package partition_test

import (
	"encoding/binary"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/kafka/codec"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/batchtest"
	"github.com/brokersim/brokersim/partition/record"
)

// keyed makes records from words: "k=v" is a key and a value, "k!" a tombstone, "=v" a value
// without a key.
func keyed(words ...string) (records []batchtest.Record) {
	for _, word := range words {
		var r batchtest.Record
		key, value, ok := strings.Cut(word, "=")
		if ok {
			r.Value = []byte(value)
		}
		if key != "" {
			r.Key = []byte(strings.TrimSuffix(key, "!"))
		}
		records = append(records, r)
	}
	return records
}

// recordStrings returns the records of a log as "offset:key=value", or "offset:key!" for a tombstone.
func recordStrings(t testing.TB, l *partition.Log) (all []string) {
	t.Helper()
	b, err := l.Read(nil, l.LogStartOffset(), math.MaxInt64, math.MaxInt32, true)
	require.NoError(t, err)
	next := int64(0)
	for batch := range record.Batches(b) {
		require.GreaterOrEqual(t, batch.BaseOffset(), next, "offsets only grow")
		next = batch.NextOffset()
		b = b[len(batch):]
		for _, r := range recordsOf(t, batch) {
			value := "=" + string(r.Value)
			if r.Value == nil {
				value = "!"
			}
			all = append(all, fmt.Sprintf("%d:%s%s", r.offset, r.Key, value))
		}
	}
	require.Empty(t, b)
	return all
}

// A decodedRecord is a record with its absolute offset and timestamp.
type decodedRecord struct {
	kmsg.Record
	offset, ms int64
}

func recordsOf(t require.TestingT, batch record.Batch) (all []decodedRecord) {
	require.Equal(t, batch.CRC(), batch.Checksum())
	rest, err := new(codec.Decoder).Decompress(batch.Codec(), batch.Records())
	require.NoError(t, err)
	for range batch.Count() {
		size, n := binary.Varint(rest)
		var r kmsg.Record
		require.NoError(t, r.ReadFrom(rest[:n+int(size)]))
		ms := batch.BaseTimestamp() + r.TimestampDelta64
		if batch.LogAppendTime() {
			ms = batch.MaxTimestamp()
		}
		all = append(all, decodedRecord{r, batch.BaseOffset() + int64(r.OffsetDelta), ms})
		rest = rest[n+int(size):]
	}
	require.Empty(t, rest)
	return all
}

// logWithSegments makes a log with a segment for each list of batches; the last one is active.
func logWithSegments(t testing.TB, disk vfs.FS, lists ...[]batchtest.Spec) *partition.Log {
	t.Helper()
	l := open(t, disk, partition.Config{})
	for _, specs := range lists {
		for i, s := range specs {
			appendSpec(t, l, s, i == 0)
		}
	}
	return l
}

// appendSpec appends a batch. With roll, the batch begins a segment.
func appendSpec(t testing.TB, l *partition.Log, s batchtest.Spec, roll bool) {
	t.Helper()
	if roll {
		l.SetConfig(partition.Config{SegmentBytes: 1})
		defer l.SetConfig(partition.Config{})
	}
	s.BaseOffset = l.LogEndOffset()
	_, err := l.AppendAsFollower(s.Bytes(), math.MaxInt32)
	require.NoError(t, err)
}

// batch returns a batch of epoch 0.
func batch(words ...string) batchtest.Spec { return batchtest.Spec{Records: keyed(words...)} }

func list(specs ...batchtest.Spec) []batchtest.Spec { return specs }

// compact compacts everything below the log's end.
func compact(t testing.TB, l *partition.Log, at time.Time, how partition.Compaction) partition.CompactionResult {
	t.Helper()
	how.Committed = l.LogEndOffset()
	done, err := partition.NewCleaner(1<<20).Compact(l, at, how)
	require.NoError(t, err)
	return done
}
