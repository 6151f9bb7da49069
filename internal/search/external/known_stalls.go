package external

import (
	"fmt"
	"time"
)

// A knownStall is a bug of librdkafka that stalls a correct program. It ends its run, and is only a warning.
type knownStall struct {
	what  string
	issue int
}

func (k *knownStall) Error() string {
	return fmt.Sprintf("librdkafka %s (https://github.com/confluentinc/librdkafka/issues/%d)", k.what, k.issue)
}

var (
	errOffsetFetchStall = &knownStall{"did not repeat an OffsetFetch request, so the consumer never fetched", 5586}
	errSendOffsetsStall = &knownStall{"did not send a transaction's offsets after a broker fault, so the producer waited for ever", 5511}
)

// knownStall returns the bug that keeps a process from working, or nil. idle is the time without a fault and without progress.
func (c *client) knownStall(now time.Time, idle time.Duration) *knownStall {
	const offsetFetchRetry, coordinatorLookup = 8 * time.Second, 25 * time.Second // what a working client needs at most
	since := func(t time.Time, limit time.Duration) bool { return c.librdkafka && !t.IsZero() && now.Sub(t) > limit }
	switch {
	case since(c.offsetFetchFailed, offsetFetchRetry) && idle > offsetFetchRetry/2:
		return errOffsetFetchStall
	case since(c.offsetsAdded, coordinatorLookup) && idle > coordinatorLookup:
		return errSendOffsetsStall
	}
	return nil
}
