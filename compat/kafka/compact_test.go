package kafka

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
)

// Kafka's code and brokersim read the same records from a compacted log, and Kafka finds its indexes valid.
func TestDumpCompacted(t *testing.T) {
	kafka(t)
	dir := t.TempDir()
	c, err := brokersim.New(t.Context(), brokersim.DataDir(dir), brokersim.Brokers(1), brokersim.Coordinators(1),
		brokersim.BrokerConfig("log.cleaner.backoff.ms=50"),
		brokersim.Topic("keyed", 1, 1, append(small, "cleanup.policy=compact", "min.cleanable.dirty.ratio=0.01")...))
	require.NoError(t, err)
	defer c.Close()
	acked, log := new(ackedRecords), filepath.Join(dir, "broker-1", "keyed-0")
	w := writer{t, c, acked.add}
	for round := range 3 { // a producer for each round, so that the last batch of one may lose all its records
		w.with([]kgo.Opt{kgo.ProducerBatchCompression(kgo.NoCompression(), kgo.Lz4Compression())}, func(cl *kgo.Client) {
			for b := range 100 {
				w.batch(cl, "keyed", 3, func(n int) *kgo.Record {
					r := &kgo.Record{Key: fmt.Append(nil, "k", (b+n)%10), Value: fmt.Append(nil, "round ", round, " batch ", b)}
					if b == 50 && n == 0 {
						r.Key, r.Value = fmt.Append(nil, "gone", round), nil
					}
					return r
				})
			}
		})
		w.until("the log is compacted", func() bool { return written(log) < 12_000 })
	}
	require.NoError(t, c.Close())

	out, problems := dumpTool(t, files(t, dir, ".log"), "--deep-iteration", "--print-data-log")
	require.Empty(t, slices.DeleteFunc(problems, func(s string) bool { return strings.HasPrefix(s, "Non-consecutive offsets in") }), "gaps are no fault")
	require.Contains(t, out, "deleteHorizonMs: OptionalLong[")
	for _, flag := range []string{"--verify-index-only", "--index-sanity-check"} {
		_, problems = dumpTool(t, files(t, dir, ".index", ".timeindex"), flag)
		require.Empty(t, problems)
	}
	last := map[string]string{}
	for _, r := range acked.since("keyed", 0) {
		last[string(r.Key)] = fmt.Sprint(r.Offset, string(r.Value))
	}
	crashed := copies(t, []string{log})
	clean, rebuilt := openWithKafka(t, "clean", "read", []string{log})[0], openWithKafka(t, "unclean", "read", crashed)[0]
	for _, found := range []logContents{clean, rebuilt} {
		// Lookups by time are not compared: Kafka looks only into the first segment with a batch
		// that claims to be new enough, even if the cleaner has emptied that batch.
		found.Lookups = nil
		found.Producers = nil
		require.Equal(t, openWithBrokersim(t, log, found), found)
		require.Less(t, len(found.Records), 600)
		kept := map[string]string{}
		for _, r := range found.Records {
			kept[*r.Key] = fmt.Sprint(r.Offset, value(r)) // a later one replaces it
		}
		require.Equal(t, last, kept, "the newest of each key is there")
	}
}

func value(r openedRecord) string {
	if r.Value == nil {
		return ""
	}
	return *r.Value
}

// written returns how many bytes the batches of a log take.
func written(log string) (n int64) {
	segments, _ := filepath.Glob(filepath.Join(log, "*.log"))
	for _, s := range segments {
		if info, err := os.Stat(s); err == nil {
			n += info.Size()
		}
	}
	return n
}
