package admin

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/cmd/brokersim/internal/control"
	"github.com/brokersim/brokersim/cmd/internal/shell"
)

// A terminal runs subcommands against the cluster of its test.
type terminal struct {
	*testing.T
	env   Env
	addrs []string
}

func (t terminal) run(line, input string) (string, error) {
	var out strings.Builder
	root := &cobra.Command{Use: "brokersim"}
	root.AddCommand(append(Commands(t.env), ShellCommands()...)...)
	root.SetIn(strings.NewReader(input))
	root.SetOut(&out)
	root.SetErr(io.Discard)
	args := strings.Fields(line)
	if t.env.Cluster == nil {
		args = append(args, "-b", strings.Join(t.addrs, ","))
	}
	err := Execute(t.Context(), root, args)
	return out.String(), err
}

func (t terminal) ok(line string, input ...string) string {
	t.Helper()
	out, err := t.run(line, strings.Join(input, ""))
	require.NoError(t, err, line)
	return out
}

func (t terminal) fails(status int, line, wantText string) {
	t.Helper()
	_, err := t.run(line, "")
	require.ErrorContains(t, err, wantText, line)
	require.Equal(t, status == 1, errors.As(err, new(Failure)), line)
}

func TestUsageErrors_AreReportedBeforeDialling(t *testing.T) {
	s := terminal{t, Env{Dial: func(_ context.Context, _, addr string) (net.Conn, error) {
		t.Errorf("dialled %s", addr)
		return nil, net.ErrClosed
	}}, []string{"127.0.0.1:1", "kafka.invalid:9092"}}
	for _, line := range []string{
		"topic create a", "topic alter a -p 2", "topic delete a", "produce a x", "consume a -g g", "group reset g --to end",
		"group delete g", "config set a=b", "config delete a", "reassign a --to 1", "reassign a --cancel",
	} {
		s.fails(2, line, "add --remote")
	}
	for line, wantText := range map[string]string{
		"topci list":                   `did you mean "topic"`,
		"topic craete a":               `did you mean "create"`,
		"topic create a --partitons 2": `did you mean "--partitions"`,
		"topic create a -p many":       `--partitions cannot be "many"`,
		"topic create":                 "too few",
		"kill":                         "kill NODE",
		"consume a -g g -p 1":          "not both",
		"status now":                   "too many",
		"consume a -o yesterday":       "want start, end",
		"config set a = b":             "key=value",
	} {
		s.fails(2, line, wantText)
	}
}

func TestLoopbackSeedThatAdvertisesAnotherHost(t *testing.T) {
	c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Advertise("kafka.invalid"))
	own := "127.0.0.1:" + portOf(c.Addrs()[0])
	var elsewhere atomic.Bool
	s := terminal{t, Env{Dial: func(ctx context.Context, network, addr string) (net.Conn, error) {
		if addr != own {
			elsewhere.Store(true)
		}
		return new(net.Dialer).DialContext(ctx, network, own)
	}}, []string{own}}
	s.fails(2, "topic create a", "advertises broker 1 elsewhere")
	require.False(t, elsewhere.Load())
	s.ok("topic list")
	require.Contains(t, s.ok("topic create a --remote"), "created")
	require.True(t, elsewhere.Load())
}

func TestControlAPI_IsFoundWhileAllBrokersAreDown(t *testing.T) {
	for _, name := range []string{"HOME", "XDG_CACHE_HOME", "LocalAppData"} {
		t.Setenv(name, t.TempDir())
	}
	c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("orders", 1, 1))
	server := control.NewServer("")
	defer server.Close()
	url, err := server.Listen(netip.AddrPortFrom(control.Loopback, 0))
	require.NoError(t, err)
	sh := shell.New(c.Cluster, shell.Options{})
	defer sh.Close()
	server.SetBackend(&control.Backend{
		Cluster: c.Cluster,
		Info:    func() control.Info { return control.Info{BootstrapServers: strings.Join(c.Addrs(), ",")} },
		Shell:   sh,
	})
	remove := AnnounceControlAPI(url, c.Addrs())
	s := terminal{t, Env{}, c.Addrs()}
	s.fails(1, "kill 7", `"7" is none of broker-1`)
	s.ok("Kill 1")
	require.Regexp(t, `orders-0 +1 +killed`, s.ok("topic replicas orders"))
	s.fails(1, "topic replicas order", `did you mean "orders"`)

	stale, err := portFilePath("127.0.0.1:1")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(stale, []byte(url), 0o600))
	terminal{t, Env{}, []string{"127.0.0.1:1"}}.fails(1, "kill 1", "no control API")

	remove()
	s.fails(1, "topic replicas", "up --page")
	s.ok("topic replicas --page " + url)
	s.ok("topic replicas --control " + url)
	s.fails(2, "kill 1 --control kafka.invalid:8080", "add --remote")
	s.fails(2, "kill 1 --control https://localhost:8080", "want the address")
	t.Setenv("BROKERSIM_CONTROL", url)
	s.ok("topic replicas")
}

func TestSubcommands_FromCreateToDelete(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Coordinators(1), brokersim.BrokerConfig("offsets.topic.num.partitions=1"))
		s := terminal{t, Env{Dial: c.Dial}, c.Addrs()}
		change := func(line string, input ...string) string {
			t.Helper()
			defer time.Sleep(100 * time.Millisecond) // until every broker has heard of it
			return s.ok(line+" --remote", input...)
		}
		change("Topics --topic orders --create --Partitions 1 --replication-factor 2")
		require.JSONEq(t, `[{"topic":"orders","partitions":1,"replicas":2}]`, s.ok("topic list --json"))
		s.fails(1, "topic delete Orders --remote", `did you mean "orders"`)

		change("produce orders -K :", "\ufeffa:1\r\n\r\nb:\x1b[2J\r\nc:\xff")
		require.Equal(t, "a=1\nb=\x1b[2J\nc=\xff\n", s.ok("consume orders -e -K ="))
		require.Equal(t, "1\n\\x1b[2J\n\\xff\n", terminal{t, Env{Cluster: c.Cluster}, nil}.ok("consume orders"))
		require.Contains(t, s.ok("consume orders -o -1 -n 1 --json"), `"value_base64":"/w=="`)

		require.Equal(t, "01", change("consume orders -g billing -n 2 -f %o"))
		require.Contains(t, s.ok("group describe billing --json"), `"lag":1`)
		s.fails(1, "group describe biling", `did you mean "billing"`)
		s.ok("group reset billing --to start --dry-run")
		change("group reset billing --shift-by -1")
		require.Equal(t, "12", change("consume orders -g billing -e -f %o"))
		change("group delete billing")
		require.Equal(t, "[]\n", s.ok("group list --json"))

		change("config set -t orders Retention.MS=7654321")
		require.Contains(t, s.ok("topic describe orders"), "7654321")
		s.fails(1, "config get -t orders retention.m", `did you mean "retention.ms"`)
		change("topic alter orders -p 2 --delete-config retention.ms")
		require.NotContains(t, s.ok("config get -t orders"), "7654321")

		s.fails(1, "reassign orders --to 4 --remote", "1,2,3")
		change("reassign orders-1 --to 3")
		require.Equal(t, []int32{3}, c.Partition("orders", 1).Assigned)
		require.NoError(t, c.Broker(3).Stop())
		time.Sleep(time.Second)
		require.Regexp(t, `3 +down`, s.ok("status"))
		require.Regexp(t, `orders +1 +- `, s.ok("topic describe"))
		s.fails(1, "consume orders -e --timeout 1s", "leader of orders-1")
		s.fails(1, "produce orders x -p 1 --timeout 1s --remote", "0 written")
		terminal{t, s.env, s.addrs[2:]}.fails(1, "status", "no cluster responds")

		change("topic delete orders")
		require.Equal(t, "[]\n", s.ok("topic list --json"))
	})
}
