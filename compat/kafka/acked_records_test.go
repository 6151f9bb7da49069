package kafka

import (
	"bufio"
	"cmp"
	"encoding/json"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
)

// ackedRecords holds the acknowledged records, by topic.
type ackedRecords struct {
	mu      sync.Mutex
	records map[string][]*kgo.Record
}

func (ar *ackedRecords) add(r *kgo.Record) {
	ar.mu.Lock()
	defer ar.mu.Unlock()
	if ar.records == nil {
		ar.records = map[string][]*kgo.Record{}
	}
	ar.records[r.Topic] = append(ar.records[r.Topic], r)
}

// since returns the records that were acknowledged from an offset on, in the order of their
// offsets.
func (ar *ackedRecords) since(topic string, start int64) []*kgo.Record {
	ar.mu.Lock()
	defer ar.mu.Unlock()
	byOffset := func(a, b *kgo.Record) int { return cmp.Compare(a.Offset, b.Offset) }
	slices.SortFunc(ar.records[topic], byOffset)
	i, _ := slices.BinarySearchFunc(ar.records[topic], &kgo.Record{Offset: start}, byOffset)
	return ar.records[topic][i:]
}

// expectedDump returns r as DumpLogSegments should print it. For the topic with LogAppendTime, it takes the timestamp
// from found.
func expectedDump(r *kgo.Record, found dumpedRecord) dumpedRecord {
	out := dumpedRecord{
		offset: r.Offset, timestamp: r.Timestamp.UnixMilli(), key: string(r.Key), value: string(r.Value),
		hasKey: r.Key != nil, hasVal: r.Value != nil,
	}
	if r.Topic == "stamped" {
		out.timestamp = found.timestamp
	}
	var headers []string
	for _, h := range r.Headers {
		headers = append(headers, h.Key)
	}
	out.headers = strings.Join(headers, ",")
	return out
}

// childDir is the environment variable that passes the data directory to the child process.
const childDir = "BROKERSIM_DUMP_CHILD_DIR"

// TestChildProcess is the body of the child process that TestDumpFindsAckedRecordsAfterAKill kills. It writes every
// kind of data, then keeps writing batches, and prints each acknowledged record.
func TestChildProcess(t *testing.T) {
	dir := os.Getenv(childDir)
	if dir == "" {
		t.Skip("it is started by TestDumpFindsAckedRecordsAfterAKill")
	}
	c, err := brokersim.New(t.Context(), options(dir)...)
	require.NoError(t, err)
	out := json.NewEncoder(os.Stdout)
	w := writer{t, c, func(r *kgo.Record) {
		copied := *r
		copied.Context = nil
		_ = out.Encode(copied)
	}}
	w.writeAllVariants()
	w.with(nil, func(cl *kgo.Client) {
		for {
			for _, topic := range []string{"idempotent", "epochs", "packed", growingTopic} {
				w.batch(cl, topic, 3, func(int) *kgo.Record { return &kgo.Record{Key: []byte("k"), Value: []byte("until it is killed")} })
			}
		}
	})
}

// growingTopic is the topic whose record count decides when the child is killed.
const growingTopic = "one"

// killedChild runs TestChildProcess, kills it while it is writing, and returns the records that were acknowledged.
func killedChild(t *testing.T, dir string) *ackedRecords {
	t.Helper()
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestChildProcess$")
	child.Env = append(os.Environ(), childDir+"="+dir)
	child.Stderr = os.Stderr
	out, err := child.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, child.Start())
	acked := new(ackedRecords)
	lines, killed := bufio.NewScanner(out), false
	for lines.Scan() {
		r := new(kgo.Record)
		if !strings.HasPrefix(lines.Text(), "{") {
			continue
		}
		require.NoError(t, json.Unmarshal(lines.Bytes(), r))
		acked.add(r)
		if !killed && r.Topic == growingTopic && strings.HasPrefix(string(r.Value), "until") && len(acked.records[growingTopic]) > 400 {
			require.NoError(t, child.Process.Kill())
			killed = true
		}
	}
	require.Error(t, child.Wait(), "it was killed")
	require.True(t, killed, "it ended by itself")
	return acked
}
