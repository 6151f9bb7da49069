package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
)

// Env is the environment of the subcommands. The zero value is for the command line, where flags name the cluster.
type Env struct {
	// Cluster is set if the subcommand was typed into the shell of "brokersim up". It is that process's cluster.
	Cluster *brokersim.Cluster
	// Dial, if set, replaces TCP.
	Dial func(ctx context.Context, network, addr string) (net.Conn, error)
}

// Commands returns the subcommands. They store their flag values, so use them for one command line only.
func Commands(e Env) []*cobra.Command {
	return []*cobra.Command{e.topic(), e.produce(), e.consume(), e.group(), e.config(), e.reassign(), e.status()}
}

// A Failure is the error of a command line that was understood, but could not be carried out.
type Failure struct{ error }

func (f Failure) Unwrap() error { return f.error }

// A usageError is the error of a command line that is wrong regardless of the cluster's state.
type usageError struct{ error }

func usageErrorf(format string, args ...any) error { return usageError{fmt.Errorf(format, args...)} }

// A call holds the state of one run of a subcommand.
type call struct {
	Env
	cmd      *cobra.Command
	ctx      context.Context // ends after --timeout; the command's own context only with an interrupt
	cancel   context.CancelFunc
	throttle throttle
	args     []string
	progress *progress

	seeds         []string
	commandConfig string
	settings      clientSettings // of commandConfig
	json, remote  bool
	timeout       time.Duration
	passesLimits  bool // in the shell, the limits on connections do not apply, so that the subcommand can lift them

	// Set by connect.
	options []kgo.Opt
	dialer  *checkingDialer
	client  *kgo.Client
	admin   *kadm.Client
	meta    kadm.Metadata
}

const unlimited = math.MaxInt

const brokersVariable = "BROKERSIM_BROKERS"

// subcommand returns a command that takes between least and most arguments, and has the flags common to all subcommands.
func (e Env) subcommand(use, short string, least, most int, do func(*call) error) *cobra.Command {
	c := &call{Env: e, cmd: &cobra.Command{Use: use, Short: short}}
	f := c.cmd.Flags()
	if e.Cluster == nil {
		seeds := strings.Split(cmp.Or(os.Getenv(brokersVariable), "127.0.0.1:9092,127.0.0.1:9093,127.0.0.1:9094"), ",")
		f.StringSliceVarP(&c.seeds, "brokers", "b", seeds, "the cluster; also --bootstrap-server or $BROKERSIM_BROKERS")
		f.StringVar(&c.commandConfig, "command-config", "", "client properties file, for Java or librdkafka, such as with SASL and TLS settings")
		f.BoolVar(&c.remote, "remote", false, "allow changes to a cluster that is not on loopback")
	}
	f.BoolVar(&c.json, "json", false, "print JSON")
	f.DurationVar(&c.timeout, "timeout", 15*time.Second, "how long to wait for the cluster")
	// rpk takes the topic or group as the first argument, while Kafka's tools and kcat use a flag. Both forms work.
	var named []string
	switch _, takes, _ := strings.Cut(strings.ReplaceAll(use, "[", ""), " "); {
	case strings.HasPrefix(takes, "TOPIC"):
		f.StringArrayVarP(&named, "topic", "t", nil, "the same as TOPIC")
	case strings.HasPrefix(takes, "GROUP"):
		f.StringArrayVarP(&named, "group", "g", nil, "the same as GROUP")
	}
	c.cmd.RunE = func(cmd *cobra.Command, args []string) error {
		switch c.args = append(named, args...); {
		case len(c.args) < least:
			return usageErrorf("too few arguments; usage: %s", strings.TrimSpace(cmd.UseLine()))
		case len(c.args) > most:
			return usageErrorf("too many arguments, starting at %.40q; usage: %s", c.args[most], strings.TrimSpace(cmd.UseLine()))
		case c.timeout <= 0:
			return usageErrorf("--timeout %s is not positive; try 30s", c.timeout)
		}
		if err := c.applyCommandConfig(); err != nil {
			return err
		}
		return c.run(do)
	}
	return c.cmd
}

func (c *call) run(do func(*call) error) error {
	c.restartTimeout()
	defer func() { c.cancel() }()
	c.progress = startProgress(c.cmd.ErrOrStderr())
	defer c.progress.stop()
	err := do(c)
	if c.client != nil {
		c.client.Close()
		c.dialer.Close()
	}
	switch {
	case err == nil, errors.As(err, new(usageError)):
		return err
	case errors.Is(err, errInterrupted):
	case c.cmd.Context().Err() != nil:
		err = fmt.Errorf("%w; requests that were already sent may still take effect", errInterrupted)
	case errors.Is(err, kerr.CoordinatorNotAvailable):
		err = fmt.Errorf(`%w; a group needs enough brokers for offsets.topic.replication.factor and min.insync.replicas, `+
			`and "status" shows what is down`, err)
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, kgo.ErrRecordTimeout):
		err = fmt.Errorf(`%w after %s; "status" shows what is down, --timeout waits longer`, err, c.timeout)
	case kerr.IsRetriable(err):
		err = fmt.Errorf(`%w (try again; "status" shows what is down)`, err)
	}
	return Failure{err}
}

var errInterrupted = errors.New("interrupted")

// restartTimeout replaces c.ctx, so that the next requests have the whole of --timeout.
func (c *call) restartTimeout() {
	if c.cancel != nil {
		c.cancel()
	}
	c.ctx, c.cancel = context.WithTimeout(c.cmd.Context(), c.timeout)
}

func (c *call) flagSet(flag string) bool { return c.cmd.Flags().Changed(flag) }

// requestError wraps the error of a request, or returns nil if err is nil. It prefers the broker's error message,
// which is more specific than the standard description of the error code.
func requestError(what string, err error, message string) error {
	if err == nil {
		return nil
	}
	err = firstShardError(err)
	if code, ok := errors.AsType[*kerr.Error](err); ok && message != "" {
		return fmt.Errorf("%s: %s (%s)", what, message, code.Message)
	}
	return fmt.Errorf("%s: %w", what, err)
}

func commandGroup(name, short string, subcommands ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{Use: name, Aliases: []string{name + "s"}, Short: short}
	cmd.AddCommand(subcommands...)
	return cmd
}
