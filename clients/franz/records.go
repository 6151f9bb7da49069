package franz

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/internal/search/waiting"
)

// waitContext returns a context that ends after 30 seconds, or later in a fault search. It is not derived from the test's
// context, which is already canceled when cleanups run.
func waitContext(tb TB) (context.Context, context.CancelFunc) {
	test := context.Background()
	if t, ok := tb.(interface{ Context() context.Context }); ok {
		test = t.Context()
	}
	return waiting.Context(context.Background(), test)
}

// Write produces a record for each value, and waits up to 30 seconds until all are acknowledged. The records have no
// key, so by default franz-go puts them into one partition. [kgo.RoundRobinPartitioner] spreads them.
func Write(tb TB, cl *kgo.Client, topic string, values ...string) {
	tb.Helper()
	ctx, cancel := waitContext(tb)
	defer cancel()
	// ProduceSync could block beyond ctx, because an idempotent client does not abandon records that it has sent.
	results := make(chan error, len(values))
	for _, v := range values {
		cl.Produce(ctx, &kgo.Record{Topic: topic, Value: []byte(v)}, func(_ *kgo.Record, err error) { results <- err })
	}
	for acked := range values {
		var err error
		select {
		case err = <-results:
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
		if err != nil {
			tb.Fatalf("wrote %d of %d records to %q: %v", acked, len(values), topic, err)
		}
	}
}

// Read calls [Poll] with a timeout of 30 seconds, and fails the test on an error.
func Read(tb TB, cl *kgo.Client, n int) []*kgo.Record {
	tb.Helper()
	ctx, cancel := waitContext(tb)
	defer cancel()
	records, err := Poll(ctx, cl, n)
	if err != nil {
		tb.Fatalf("%v", err)
	}
	return records
}

// Poll returns the client's next n records, and leaves further ones for the next poll. It continues after fetch
// errors, as the client does. If ctx ends or the client is closed first, Poll returns the records so far and an
// error that includes the last fetch error.
func Poll(ctx context.Context, cl *kgo.Client, n int) (records []*kgo.Record, err error) {
	var last string
	for len(records) < n {
		fetches := cl.PollRecords(ctx, n-len(records))
		records = append(records, fetches.Records()...)
		stopErr := context.Cause(ctx)
		if fetches.IsClientClosed() {
			stopErr = kgo.ErrClientClosed
		}
		if stopErr != nil && len(records) < n {
			return records, fmt.Errorf("read %d of %d records of %s: %w%s", len(records), n, consumedTopicsText(cl), stopErr, last)
		}
		if err := fetches.Err(); err != nil && !errors.Is(err, ctx.Err()) {
			last = fmt.Sprintf("; the last error was: %v", err)
		}
	}
	return records, nil
}

func consumedTopicsText(cl *kgo.Client) string {
	if topics := cl.GetConsumeTopics(); len(topics) > 0 {
		return fmt.Sprintf("%q", topics)
	}
	return "no topic (see kgo.ConsumeTopics)"
}

// Values returns the values of records, to compare them.
func Values(records []*kgo.Record) (values []string) {
	for _, r := range records {
		values = append(values, string(r.Value))
	}
	return values
}
