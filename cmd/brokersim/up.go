package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/cmd/brokersim/internal/admin"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/examples"
	"github.com/brokersim/brokersim/page"
	"github.com/brokersim/brokersim/page/live"
)

// up holds the flags of "brokersim up".
type up struct {
	brokers, coordinators int
	port                  int
	listen                []string
	advertise             string
	listeners             []string
	racks                 []string
	topics                []string
	configs               []string
	features              []string
	kafkaTimings          bool
	strict                bool
	allEvents             bool
	timescale             float64
	dataDir               string
	page, zooKeeper       int // port; below 0: none

	brokersSaid, coordinatorsSaid bool // if not, a data directory knows better than the default
}

func upCommand() *cobra.Command {
	var u up
	ports := map[int]*int{}
	cmd := &cobra.Command{
		Use:   "up",
		Short: "Start a cluster and keep it until Ctrl-C",
		Long: `Start a cluster for clients outside this process and narrate what happens in it.

Broker 1 listens on --port, broker 2 on the next one, and so on, on 127.0.0.1 and
::1, since clients resolve localhost to either.

Memory is the disk, and the cluster is gone with the process. With --data-dir it lives
in a directory and goes on where it was, also after a crash.

To break the cluster, type a line such as "kill 2" while it runs, or write it to the
command's standard input. The line "help" lists what there is.`,
		Example: `  brokersim up -t orders:3:2 -c min.insync.replicas=2
  brokersim up --data-dir ./data
  kcat -b localhost:9092 -L`,
		Args: takePorts(ports),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := noneEmpty(cmd); err != nil {
				return err
			}
			u.brokersSaid, u.coordinatorsSaid = cmd.Flags().Changed("brokers"), cmd.Flags().Changed("coordinators")
			return u.run(cmd.Context(), cmd.InOrStdin(), cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	f := cmd.Flags()
	f.IntVarP(&u.brokers, "brokers", "n", 3, "number of brokers")
	f.IntVar(&u.coordinators, "coordinators", 3, "number of coordinator nodes: 1, 3 or 5")
	f.StringSliceVar(&u.racks, "racks", nil, "racks of brokers 1, 2 and so on, such as east,west,north")
	f.IntVar(&u.port, "port", 9092, "port of broker 1; each further broker takes the next one")
	f.StringSliceVar(&u.listen, "listen", []string{"127.0.0.1", "::1"}, "addresses to listen on")
	f.StringVar(&u.advertise, "advertise", "", "host that clients are told (default: the first --listen)")
	f.StringArrayVar(&u.listeners, "listener", nil, "further address of each broker, as name=host[:port][@address,...]; repeatable")
	f.StringArrayVarP(&u.topics, "topic", "t", nil, "topic to create, as name:partitions:replicas; repeatable")
	f.StringArrayVarP(&u.configs, "config", "c", nil, "broker config, as key=value; repeatable")
	f.StringArrayVar(&u.features, "feature", nil, "level of a feature, as name=level, such as transaction.version=1; repeatable")
	f.StringVar(&u.dataDir, "data-dir", "", "directory that the cluster lives in, made if it is missing (default: memory)")
	f.BoolVar(&u.kafkaTimings, "kafka-timings", false, "Kafka's own timeouts (session 9 s, lag 30 s); a killed broker is noticed when its session ends")
	f.BoolVar(&u.strict, "strict", false, "as unkind to clients as Kafka, wherever this cluster is kinder; includes --kafka-timings")
	f.BoolVar(&u.allEvents, "all-events", false, "also narrate transactions that simply commit, and the partitions of internal topics")
	optionalPort{&u.page, cmd, ports, 0}.add("page", "show the cluster to a browser on this machine (default port: a free one)")
	optionalPort{&u.zooKeeper, cmd, ports, 2181}.add("zookeeper", "serve ZooKeeper's clients on this machine (default first port: 2181)")
	f.Float64Var(&u.timescale, "timescale", 1, "multiply every timeout, to watch in slow motion")
	return cmd
}

// run starts the cluster, narrates and obeys the lines of in until ctx ends, and stops the cluster.
// It writes to out and errs from several goroutines, as files allow.
func (u up) run(ctx context.Context, in io.Reader, out, errs io.Writer) error {
	opts, err := u.options()
	if err != nil {
		return err
	}
	recorder := page.New("brokersim up")
	if u.page >= 0 {
		opts = append(opts, recorder.Option())
	}
	started := time.Now()
	c, err := brokersim.New(ctx, opts...)
	if err != nil {
		if ctx.Err() != nil {
			return nil // interrupted while it started
		}
		return errors.New(inFlags(err.Error()))
	}
	fmt.Fprintf(out, "bootstrap servers: %s\n", strings.Join(c.Addrs(), ","))
	for _, text := range u.listeners {
		name, _, _ := strings.Cut(text, "=")
		fmt.Fprintf(out, "bootstrap servers of %s: %s\n", name, strings.Join(c.AddrsOf(name), ","))
	}
	if u.zooKeeper >= 0 {
		fmt.Fprintf(out, "zookeeper: %s\n", strings.Join(c.ZooKeeperAddrs(), ","))
	}
	desk := newDesk(ctx, c, in, out, errs)
	defer desk.close()
	ctx, out = desk.ctx, desk.out
	if u.page >= 0 {
		server, err := live.Serve(u.page, recorder, func(line string) error { return carryOut(c, line, out) }, stories()...)
		if err != nil {
			return errors.Join(fmt.Errorf("--page %d: %w; name another port, or none for a free one", u.page, err), c.Close())
		}
		defer server.Close()
		defer admin.OpenDoor(server, c, func(line string, out io.Writer) error { return carryOut(c, line, out) })()
		fmt.Fprintf(out, "page: %s\n", server.URL())
	}
	narrator := event.Narrator{Zero: started, Internal: u.allEvents}
	if desk.console == nil { // as a line of the narration, which programs that read it pass over
		fmt.Fprintln(out, narrator.Say(started, invitation))
	}
	var obeying sync.WaitGroup
	obeying.Go(desk.run)
	events := c.Events(ctx, 0)
	if !u.allEvents {
		events = withoutRoutine(events)
	}
	told := narrator.Tell(out, events)
	if ctx.Err() != nil {
		told = nil // the cluster was asked to stop, so the rest of the narration may go unread
	}
	desk.close() // before the stop, which a second interrupt may cut short
	fmt.Fprintln(out, narrator.Say(time.Now(), "stopping; interrupt again to stop at once"))
	err = c.Close() // before the wait: it also cuts short a stop that waits for the coordinator
	obeying.Wait()
	if err != nil {
		return &failure{fmt.Errorf("stopping: %w", err)}
	}
	if told != nil {
		return &failure{fmt.Errorf("narrating: %w", told)}
	}
	return nil
}

// stories are the examples, which the page can tell besides.
func stories() (all []live.Story) {
	for _, e := range examples.All {
		all = append(all, live.Story{Story: page.Story{Name: e.Name, Shows: e.Shows}, Run: func(ctx context.Context, recorded brokersim.Option) error {
			_, err := e.Run(ctx, io.Discard, recorded)
			return err
		}})
	}
	return all
}

func (u up) options() ([]brokersim.Option, error) {
	opts := []brokersim.Option{
		brokersim.Ports(u.port),
		brokersim.Listen(u.listen...),
		brokersim.BrokerConfig(u.configs...),
		brokersim.Timescale(u.timescale),
	}
	if u.brokersSaid {
		opts = append(opts, brokersim.Brokers(u.brokers))
	}
	if u.coordinatorsSaid {
		opts = append(opts, brokersim.Coordinators(u.coordinators))
	}
	if len(u.racks) > 0 {
		racks, err := parseRacks(u.racks)
		if err != nil {
			return nil, err
		}
		opts = append(opts, racks)
	}
	if u.dataDir != "" {
		opts = append(opts, brokersim.DataDir(u.dataDir))
	}
	if u.advertise != "" {
		opts = append(opts, brokersim.Advertise(u.advertise))
	}
	if u.zooKeeper >= 0 {
		opts = append(opts, brokersim.ZooKeeper(u.zooKeeper))
	}
	if u.kafkaTimings {
		opts = append(opts, brokersim.KafkaTimings())
	}
	if u.strict {
		opts = append(opts, brokersim.Strict())
	}
	for _, text := range u.listeners {
		listener, err := parseListener(text)
		if err != nil {
			return nil, err
		}
		opts = append(opts, listener)
	}
	for _, text := range u.topics {
		topic, err := parseTopic(text)
		if err != nil {
			return nil, err
		}
		opts = append(opts, topic)
	}
	for _, text := range u.features {
		feature, err := parseFeature(text)
		if err != nil {
			return nil, err
		}
		opts = append(opts, feature)
	}
	return opts, nil
}
