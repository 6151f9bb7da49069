package franz

import (
	"context"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/internal/base/bubble"
	"github.com/brokersim/brokersim/internal/kafka/kgohook"
)

// A Cluster is a cluster, or one client's link to it.
type Cluster interface {
	Addrs() []string
	Dial(ctx context.Context, network, addr string) (net.Conn, error)
}

// TB is the part of testing.TB that this package needs.
type TB interface {
	Helper()
	Fatalf(string, ...any)
	Cleanup(func())
}

// Reach returns the options that a client needs to connect to the cluster, also in virtual time, followed by more.
// They include [Decompressor], and a hook against a race in franz-go that a broker in the same process can trigger:
// EndTransaction may overlook a topic to which the client has just produced for the first time.
func Reach(c Cluster, more ...kgo.Opt) []kgo.Opt {
	opts := []kgo.Opt{kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.Dial), kgo.WithDecompressor(Decompressor()), kgohook.AwaitPartitions()}
	if s, ok := c.(*secured); ok {
		opts = append(opts, kgo.SASL(s.mechanisms...))
	}
	return append(opts, more...)
}

const (
	retryBackoff = 20 * time.Millisecond // between two attempts
	timeout      = time.Second           // of one attempt
)

// Eager returns options that make a client look for a new leader at once. By default franz-go waits 5 s between
// metadata refreshes, which would dominate the timing of a test.
func Eager() []kgo.Opt {
	return []kgo.Opt{kgo.MetadataMinAge(retryBackoff), kgo.RetryBackoffFn(func(int) time.Duration { return retryBackoff })}
}

// Opts returns the options for a client that reacts quickly to a failover: [Reach], [Eager] and short timeouts. The
// options in more come last and override them.
func Opts(c Cluster, more ...kgo.Opt) []kgo.Opt {
	dial := func(ctx context.Context, network, addr string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return c.Dial(ctx, network, addr)
	}
	return slices.Concat(Reach(c), Eager(), []kgo.Opt{
		kgo.UnknownTopicRetries(500), // 10 s, because creating a topic may take a while
		kgo.RequestRetries(100),      // 2 s; the default of 20 retries would end before a broker session expires
		kgo.AlwaysRetryEOF(),         // a broker that is stopping also closes new connections

		// A power loss does not close connections, so only a timeout ends the wait.
		kgo.Dialer(dial), kgo.ProduceRequestTimeout(timeout), kgo.RequestTimeoutOverhead(timeout), kgo.FetchMaxWait(timeout / 2),
	}, more)
}

// Client returns a client with [Opts] that is closed when the test ends.
func Client(tb TB, c Cluster, more ...kgo.Opt) *kgo.Client {
	tb.Helper()
	life, end := cancelableContextOpt(tb)
	cl, err := kgo.NewClient(append(Opts(c, life), more...)...)
	if err != nil {
		tb.Fatalf("franz-go rejects the options: %v", err)
	}
	tb.Cleanup(func() { end(cl) })
	return cl
}

// Session is [Client] for a program that consumes and produces in transactions. It reads only what is
// committed. The options must name a transactional id, a group and its topics.
func Session(tb TB, c Cluster, more ...kgo.Opt) *kgo.GroupTransactSession {
	tb.Helper()
	life, end := cancelableContextOpt(tb)
	s, err := kgo.NewGroupTransactSession(append(Opts(c, life, kgo.FetchIsolationLevel(kgo.ReadCommitted())), more...)...)
	if err != nil {
		tb.Fatalf("franz-go rejects the options: %v", err)
	}
	tb.Cleanup(func() { end(s.Client()) })
	return s
}

// cancelableContextOpt returns a context option for a client, and a function that closes that client. A group member
// that is killed or cut off would try for a minute to commit and leave its group, so end cancels the context after
// timeout.
func cancelableContextOpt(tb TB) (life kgo.Opt, end func(*kgo.Client)) {
	tb.Helper()
	if bubble.IsOuterTest(tb) {
		tb.Fatalf("%s", bubble.OuterTest)
	}
	ctx, cancel := context.WithCancel(context.Background())
	return kgo.WithContext(ctx), func(cl *kgo.Client) {
		defer cancel()
		defer time.AfterFunc(timeout, cancel).Stop()
		cl.CloseAllowingRebalance()
	}
}
