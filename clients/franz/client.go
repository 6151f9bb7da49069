package franz

import (
	"context"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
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

// Reach returns the options with which a client finds the cluster, also in virtual time, and then more.
// They include [Decompressor].
func Reach(c Cluster, more ...kgo.Opt) []kgo.Opt {
	return append([]kgo.Opt{kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.Dial), kgo.WithDecompressor(Decompressor())}, more...)
}

const (
	pause   = 20 * time.Millisecond // between two attempts
	timeout = time.Second           // of one
)

// Eager returns the options with which a client looks for a new leader at once. By default it waits 5 s
// between two looks at the metadata, and that would be what a test measures.
func Eager() []kgo.Opt {
	return []kgo.Opt{kgo.MetadataMinAge(pause), kgo.RetryBackoffFn(func(int) time.Duration { return pause })}
}

// Opts returns the options of a client that does not sleep through a failover: [Reach], [Eager], short
// timeouts, and then more, which win.
func Opts(c Cluster, more ...kgo.Opt) []kgo.Opt {
	dial := func(ctx context.Context, network, addr string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return c.Dial(ctx, network, addr)
	}
	return slices.Concat(Reach(c), Eager(), []kgo.Opt{
		kgo.UnknownTopicRetries(500), // 10 s: a topic may be a while in the making
		kgo.RequestRetries(100),      // 2 s: the usual 20 would be over before a broker's session is
		kgo.AlwaysRetryEOF(),         // a broker that stops hangs up on new connections, too

		// After a power loss nobody hangs up, and only a timeout ends the wait.
		kgo.Dialer(dial), kgo.ProduceRequestTimeout(timeout), kgo.RequestTimeoutOverhead(timeout), kgo.FetchMaxWait(timeout / 2),
	}, more)
}

// Client returns a client with [Opts] that is closed when the test ends.
func Client(tb TB, c Cluster, more ...kgo.Opt) *kgo.Client {
	tb.Helper()
	life, end := lifetime()
	cl, err := kgo.NewClient(append(Opts(c, life), more...)...)
	if err != nil {
		tb.Fatalf("franz-go refuses its options: %v", err)
	}
	tb.Cleanup(func() { end(cl) })
	return cl
}

// Session is [Client] for a program that consumes and produces in transactions. It reads only what is
// committed. The options must name a transactional id, a group and its topics.
func Session(tb TB, c Cluster, more ...kgo.Opt) *kgo.GroupTransactSession {
	tb.Helper()
	life, end := lifetime()
	s, err := kgo.NewGroupTransactSession(append(Opts(c, life, kgo.FetchIsolationLevel(kgo.ReadCommitted())), more...)...)
	if err != nil {
		tb.Fatalf("franz-go refuses its options: %v", err)
	}
	tb.Cleanup(func() { end(s.Client()) })
	return s
}

// lifetime returns an option, and a function that closes the client that has it. A member that is killed
// or cut off would try for a minute to commit and to leave its group; end gives it one timeout.
func lifetime() (life kgo.Opt, end func(*kgo.Client)) {
	ctx, cancel := context.WithCancel(context.Background())
	return kgo.WithContext(ctx), func(cl *kgo.Client) {
		defer cancel()
		defer time.AfterFunc(timeout, cancel).Stop()
		cl.CloseAllowingRebalance()
	}
}
