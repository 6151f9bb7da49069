package pricing

import (
	"context"
	"fmt"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// writeOrders writes the orders, and returns the values that the program should produce from them.
func (s *scenario) writeOrders() (priced []string) {
	var records []*kgo.Record
	for i := range int32(orders) {
		order := fmt.Sprint("order ", i)
		records = append(records, &kgo.Record{Topic: In, Partition: i % Partitions, Key: []byte(order), Value: []byte(order)})
		priced = append(priced, Prefix+order)
	}
	s.write(records)
	return priced
}

// position returns how many orders the group has committed, or 0 if the offsets cannot be fetched.
func (s *scenario) position(ctx context.Context) (sum int64) {
	offsets, err := s.adm.FetchOffsets(ctx, Name)
	if err != nil {
		return 0
	}
	offsets.Each(func(o kadm.OffsetResponse) { sum += max(o.At, 0) })
	return sum
}

// read returns the values in Out. It appends a record without a value to each partition and reads up to it, so a
// read_committed read times out if a transaction was left open.
func (s *scenario) read(isolation kgo.IsolationLevel) (values []string) {
	var ends []*kgo.Record
	for p := range int32(Partitions) {
		ends = append(ends, &kgo.Record{Topic: Out, Partition: p})
	}
	s.write(ends)
	ctx, cancel := context.WithTimeout(s.t.Context(), timeout)
	defer cancel()
	consumer := s.client(kgo.ConsumeTopics(Out), kgo.FetchIsolationLevel(isolation))
	for left := Partitions; left > 0; {
		fetches := consumer.PollFetches(ctx)
		require.NoError(s.t, fetches.Err())
		for r := range fetches.RecordsAll() {
			if r.Offset == ends[r.Partition].Offset {
				left--
			} else if r.Value != nil {
				values = append(values, string(r.Value))
			}
		}
	}
	return values
}

func (s *scenario) write(records []*kgo.Record) {
	require.NoError(s.t, s.client(kgo.RecordPartitioner(kgo.ManualPartitioner())).ProduceSync(s.t.Context(), records...).FirstErr())
}

func (s *scenario) client(opts ...kgo.Opt) *kgo.Client {
	cl, err := kgo.NewClient(append(opts, kgo.SeedBrokers(s.c.Addrs()...), kgo.MetadataMinAge(tick))...)
	require.NoError(s.t, err)
	s.t.Cleanup(cl.Close)
	return cl
}
