package kafka

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/kafka/codec"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/batchtest"
	"github.com/brokersim/brokersim/partition/record"
)

// logContents is what Kafka's code or brokersim's finds in a log.
type logContents struct {
	Dir        string
	Start, End int64
	Epochs     []partition.EpochStart
	Records    []openedRecord
	Max        partition.TimedOffset
	Lookups    []lookup
	Producers  []struct {
		ID       int64
		Epoch    int16
		Sequence int32
	}
}

type lookup struct {
	Ms int64
	partition.TimedOffset
}

type openedRecord struct {
	Offset, Timestamp int64
	Epoch             int32
	Key, Value        *string
}

// Kafka's log code opens the logs of a closed cluster, trusts their indexes, and finds the same records, epochs and
// timestamps as brokersim. After rebuilding the indexes, it finds the same again, plus the producer state. brokersim
// can read the records that Kafka then appends.
func TestDumpKafkaOpensOurLogs(t *testing.T) {
	kafka(t)
	dir := t.TempDir()
	c, err := brokersim.New(t.Context(), options(dir)...)
	require.NoError(t, err)
	defer c.Close()
	writer{t, c, new(ackedRecords).add}.writeAllVariants()
	require.NoError(t, c.Close())
	logs, err := filepath.Glob(filepath.Join(dir, "broker-1", "*-0"))
	require.NoError(t, err)
	require.Len(t, logs, 10)

	crashed, snapshots := copies(t, logs), map[string]bool{}
	for _, name := range files(t, dir, ".snapshot") {
		snapshots[filepath.Dir(name)] = true
	}

	clean := openWithKafka(t, "clean", "read", logs)
	rebuilt := openWithKafka(t, "unclean", "append", crashed)
	for i := range logs {
		requireProducersContinue(t, logs[i], rebuilt[i])
		if !snapshots[logs[i]] { // without a producer snapshot, Kafka loads no producers after a clean shutdown
			clean[i].Producers = rebuilt[i].Producers
		}
		rebuilt[i].Dir = clean[i].Dir
		require.Equal(t, openWithBrokersim(t, logs[i], clean[i]), clean[i], logs[i])
		require.Equal(t, clean[i], rebuilt[i], "with indexes that Kafka has made anew")
	}
	for i, found := range openWithKafka(t, "clean", "read", crashed) {
		require.Len(t, found.Records, len(clean[i].Records)+80)
		require.Equal(t, openWithBrokersim(t, crashed[i], found), found, "with what Kafka has appended")
	}
}

// copies copies logs into another directory, side by side.
func copies(t *testing.T, logs []string) (dirs []string) {
	t.Helper()
	to := t.TempDir()
	for _, log := range logs {
		dir := filepath.Join(to, filepath.Base(log))
		require.NoError(t, os.CopyFS(dir, os.DirFS(log)))
		dirs = append(dirs, dir)
	}
	return dirs
}

func openWithKafka(t *testing.T, stopped, then string, logs []string) (all []logContents) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "java", append(javaArgs(t, "Open.java", stopped, then), logs...)...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	require.NoError(t, err)
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
		var o logContents
		require.NoError(t, d.Decode(&o))
		all = append(all, o)
	}
	require.Len(t, all, len(logs))
	return all
}

// openWithBrokersim returns what brokersim finds in a copy of the log. It repeats the timestamp lookups of asked.
func openWithBrokersim(t *testing.T, log string, asked logContents) logContents {
	t.Helper()
	l := openCopy(t, log)
	defer l.Close()
	require.NoError(t, l.SetLogStart(asked.Start))
	o := logContents{Dir: asked.Dir, Start: l.LogStartOffset(), End: l.LogEndOffset(), Epochs: l.Epochs(), Records: []openedRecord{}, Producers: asked.Producers}
	if o.Epochs == nil {
		o.Epochs = []partition.EpochStart{}
	}
	var err error
	o.Max, err = l.OffsetOfMaxTime(math.MaxInt64)
	require.NoError(t, err)
	for _, ask := range asked.Lookups {
		found, err := l.OffsetForTime(ask.Ms)
		require.NoError(t, err)
		o.Lookups = append(o.Lookups, lookup{ask.Ms, found})
	}
	for at := o.Start; at < o.End; {
		b, err := l.Read(nil, at, math.MaxInt64, 1<<20, true)
		require.NoError(t, err)
		for batch := range record.Batches(b) {
			o.Records, at = append(o.Records, unpack(t, batch)...), batch.NextOffset()
		}
	}
	return o
}

// requireProducersContinue checks that brokersim expects the same next sequence number from each producer as Kafka.
func requireProducersContinue(t *testing.T, log string, found logContents) {
	t.Helper()
	l := openCopy(t, log)
	defer l.Close()
	for _, p := range found.Producers {
		send := func(sequence int32) error {
			_, err := l.AppendAsLeader(batchtest.Spec{
				Producer: &batchtest.Producer{ID: p.ID, Epoch: p.Epoch, Sequence: sequence}, Records: batchtest.Values("v"),
			}.Bytes(), 1000, time.Now())
			return err
		}
		require.Error(t, send(p.Sequence+2))
		require.NoError(t, send(p.Sequence+1))
	}
	if filepath.Base(log) == "idempotent-0" {
		require.NotEmpty(t, found.Producers)
	}
}

func openCopy(t *testing.T, log string) *partition.Log {
	t.Helper()
	disk, err := vfs.NewOS(filepath.Dir(copies(t, []string{log})[0]))
	require.NoError(t, err)
	l, found, err := partition.Open(disk, filepath.Base(log), partition.Config{})
	require.NoError(t, err)
	require.Empty(t, found.Corrupt)
	require.Zero(t, found.TornBytes)
	return l
}

func unpack(t *testing.T, batch record.Batch) (records []openedRecord) {
	t.Helper()
	var k kmsg.RecordBatch
	require.NoError(t, k.ReadFrom(batch))
	rest, err := new(codec.Decoder).Decompress(batch.Codec(), k.Records)
	require.NoError(t, err)
	for range k.NumRecords {
		size, n := binary.Varint(rest)
		var r kmsg.Record
		require.NoError(t, r.ReadFrom(rest[:n+int(size)]))
		rest = rest[n+int(size):]
		out := openedRecord{Offset: k.FirstOffset + int64(r.OffsetDelta), Timestamp: k.FirstTimestamp + r.TimestampDelta64, Epoch: k.PartitionLeaderEpoch,
			Key: text(r.Key), Value: text(r.Value)}
		if batch.LogAppendTime() {
			out.Timestamp = k.MaxTimestamp
		}
		records = append(records, out)
	}
	return records
}

func text(b []byte) *string {
	if b == nil {
		return nil
	}
	s := string(b)
	return &s
}
