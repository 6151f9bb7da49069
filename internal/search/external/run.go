package external

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/history"
	"github.com/brokersim/brokersim/internal/search/explore"
	"github.com/brokersim/brokersim/page"
)

// A run executes the story once, under a schedule.
type run struct {
	search       *search
	profile      *profile // nil in the first run, which has no faults
	realTimeouts bool
	prefix       string // of the tokens

	abort context.CancelCauseFunc // ends the story with an error
	life  context.Context         // ends after the story

	faults     *explore.Run
	cluster    *brokersim.Cluster
	recorder   *page.Recorder
	client     *kgo.Client // feeds the input, reads the output topics, and administers the groups
	checkRelay *relay
	dir        string
	began      time.Time
	instances  []*instance
	goroutines sync.WaitGroup

	traffic traffic
	results streamResults

	starting sync.RWMutex // held while a process starts
	starts   atomic.Int32
	ending   atomic.Bool // no further process starts

	learning sync.Mutex
	groups   map[group]bool // those that have run before
}

// A profile is what the run without faults has shown of the program.
type profile struct {
	groups      []group
	commits     bool
	feedTime    time.Duration // from the first record to the end of the survey
	longestWait time.Duration // for a result
	lateResults bool          // some appeared only when the program ended
	unchecked   []string      // the topics to which it writes tokens, and which are no outputs
	comparable  bool          // the order of some results could be checked
	cost        cost          // of the program
}

// A result is the result of a run.
type result struct {
	outcome    explore.Outcome
	profile    profile
	records    int
	finding    *Finding    // nil if the run has passed
	knownStall *knownStall // the bug that has ended the run early, or nil
	err        error       // the run could not be completed

	logs   map[string]string // by instance, unless the run has passed
	viewer []byte            // likewise
}

// maxRunTime limits a run whose program makes progress for ever.
const maxRunTime = 30 * time.Minute

// play executes one run. It ends early if ctx does.
func (s *search) play(ctx context.Context, schedule explore.Schedule, known *profile, realTimeouts bool) (res result) {
	r := &run{search: s, profile: known, realTimeouts: realTimeouts, prefix: newTokenPrefix(), groups: map[group]bool{}}
	r.traffic = traffic{
		prefix: r.prefix, input: s.Input, outputTopics: s.outputs.topics, decompressor: franz.Decompressor(),
		topics: map[[16]byte]string{}, asked: map[string]bool{}, written: map[string]bool{},
	}
	r.results = streamResults{outputs: s.outputs, prefix: r.prefix, positions: map[brokersim.TopicPartition]int64{}, ignored: map[string]bool{}}
	ctx, r.abort = context.WithCancelCause(ctx)
	defer r.abort(nil)
	ctx, cancel := context.WithTimeoutCause(ctx, maxRunTime, fmt.Errorf("a run has not ended after %v; feed fewer records, or shorten the schedule", maxRunTime))
	defer cancel()
	life, end := context.WithCancel(context.Background())
	r.life, r.faults = life, explore.NewRun(nil, schedule, explore.Config{Kinds: r.kinds()})

	setupErr := r.setUp(ctx, schedule.Seed)
	res.outcome = r.faults.Execute(func() {
		if res.err = setupErr; res.err == nil {
			res.err = newStory(r, &res).tell(ctx)
		}
		r.faults.EndFaults()
		r.ending.Store(true)
		end()
		r.faults.SkipNow() // Execute need not wait for the cluster to recover
	})
	end()
	r.tearDown()

	res.outcome.Skipped, res.outcome.Log = "", nil
	res.profile.groups = slices.Collect(maps.Keys(r.groups))
	switch {
	case res.outcome.Failed():
		res.err = fmt.Errorf("the search has failed, and not the program; please report this: %s", res.outcome.Failures[0].Text)
	case errors.As(res.err, &res.knownStall):
		res.err = nil
	case res.finding != nil:
		res.outcome.Failures = []explore.Failure{{Text: res.finding.Message, Check: res.finding.Kind}}
		res.viewer = r.viewerOf(res.finding)
	}
	if res.finding != nil || res.err != nil {
		res.logs = map[string]string{}
		for _, in := range r.instances {
			res.logs[in.name] = in.log.String()
		}
	}
	return res
}

func (r *run) sharedDir() string { return filepath.Join(r.dir, "shared") }

// clock returns the time of the run, as its timeline shows it.
func (r *run) clock() string { return fmt.Sprintf("%.3fs", time.Since(r.began).Seconds()) }

// setUp starts the cluster, and prepares the instances. The caller must call tearDown even after an error.
func (r *run) setUp(ctx context.Context, seed uint64) (err error) {
	s := r.search
	if r.dir, err = os.MkdirTemp(s.cleanup.dir, ""); err == nil {
		err = os.Mkdir(r.sharedDir(), 0o700)
	}
	if err != nil {
		return fmt.Errorf("cannot make the directory of a run: %w", err)
	}
	r.recorder = page.New("brokersim explore: " + s.Name)
	if r.cluster, err = brokersim.New(ctx, r.clusterOptions(seed)...); err != nil {
		return err
	}
	options := []kgo.Opt{kgo.ClientID("explore"), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression())}
	if len(s.outputs.topics) > 0 {
		options = append(options, kgo.ConsumeTopics(s.outputs.topics...), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
	}
	if r.client, err = kgo.NewClient(franz.Opts(r.cluster, options...)...); err != nil {
		return err
	}
	r.goroutines.Go(func() { r.results.readTopics(r.life, r.client) })
	r.checkRelay = &relay{connect: r.connectWithoutFaults, fail: r.abort}
	if err := r.checkRelay.listen(r.cluster.Addrs()); err != nil {
		return err
	}
	if err := r.prepareGroups(ctx); err != nil {
		return err
	}
	for i, name := range s.instanceNames() {
		in := &instance{run: r, name: name, turn: make(chan struct{}, 1)}
		r.instances = append(r.instances, in)
		if err := in.prepare(ctx, i+1); err != nil {
			return err
		}
	}
	r.began = time.Now()
	return r.faults.Attach(r.cluster)
}

// clusterOptions describes a cluster as it is usual in production: three replicas, two of which must be in sync.
func (r *run) clusterOptions(seed uint64) []brokersim.Option {
	s := r.search
	options := []brokersim.Option{
		brokersim.InMemoryClients(), brokersim.Seed(seed), brokersim.Coordinators(1), r.recorder.Option(), timings(r.realTimeouts),
		brokersim.BrokerConfig("default.replication.factor=3", "min.insync.replicas=2", fmt.Sprint("num.partitions=", s.Partitions),
			"offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1", "share.coordinator.state.topic.num.partitions=1"),
		brokersim.BrokerConfig(s.BrokerConfig...),
	}
	for _, topic := range slices.Compact(slices.Sorted(slices.Values(slices.Concat([]string{s.Input}, s.outputs.topics, s.Topics)))) {
		options = append(options, brokersim.Topic(topic, s.Partitions, 3))
	}
	return options
}

func (r *run) tearDown() {
	for _, in := range r.instances {
		in.close()
	}
	if r.checkRelay != nil {
		r.checkRelay.close()
	}
	r.goroutines.Wait()
	if r.client != nil {
		r.client.Close()
	}
	if r.cluster != nil {
		r.cluster.Close()
	}
	_ = os.RemoveAll(r.dir) // the cleanup removes what remains
}

// connectWithoutFaults connects the commands of --setup and --check, whose messages are no points.
func (r *run) connectWithoutFaults(ctx context.Context, broker string, filter func(io.Reader) io.Reader) (net.Conn, watcher, error) {
	conn, err := r.cluster.Dial(ctx, "tcp", broker)
	if err != nil {
		return nil, nil, err
	}
	return filteredConn{conn, filter(conn)}, func(kmsg.Request, int) func(kmsg.Response) { return nil }, nil
}

type filteredConn struct {
	net.Conn
	reader io.Reader
}

func (c filteredConn) Read(b []byte) (int, error) { return c.reader.Read(b) }

// watch is the watcher of a process's connections.
func (r *run) watch(ctx context.Context, c *client, request kmsg.Request, size int) func(kmsg.Response) {
	if q, ok := request.(*kmsg.ShareGroupHeartbeatRequest); ok {
		r.learnShareGroup(ctx, q.GroupID)
	}
	t := &r.traffic
	t.mu.Lock()
	defer t.mu.Unlock()
	switch request.(type) {
	case *kmsg.SASLHandshakeRequest:
		r.abort(errors.New("the program logs in with SASL, and the cluster of a search has no users; set its security.protocol to PLAINTEXT"))
	case *kmsg.ProduceRequest:
		if t.producedBytes += size; t.producedBytes > maxProducedBytes {
			r.abort(fmt.Errorf("the program has produced more than %d MiB in one run; let it write less", maxProducedBytes>>20))
		}
	}
	noteResponse := t.request(c, request, time.Now())
	if noteResponse == nil {
		return nil
	}
	return func(response kmsg.Response) {
		if q, ok := request.(*kmsg.OffsetFetchRequest); ok {
			r.fillOffsets(q, response.(*kmsg.OffsetFetchResponse))
		}
		t.mu.Lock()
		defer t.mu.Unlock()
		noteResponse(response)
	}
}

var portInUse = regexp.MustCompile(`(?i)address already in use|EADDRINUSE|port \d+ (is|was) already in use`)

// noteExit is called when a process has ended by itself. Without a fault, that means that the setup is wrong. Only a
// rebalance may end a process then, because another instance joins.
func (r *run) noteExit(in *instance, p *process) {
	exits := in.exits.Add(1)
	r.traffic.mu.Lock()
	rebalanced := len(r.instances) > 1 && len(p.client.members) > 0 && p.err != nil && exits < int32(len(r.instances))+1
	r.traffic.mu.Unlock()
	switch {
	case portInUse.MatchString(strings.Join(lastLines(in.log.String(), 2*shownLines), "\n")):
		r.abort(fmt.Errorf("%s has ended because its port is in use. Let it listen on $PORT or {port}, or run one process at a time with --parallel 1", in.name))
	case r.profile != nil || rebalanced:
	case p.err == nil:
		r.abort(fmt.Errorf("%s has ended with status 0 in the run without faults. It must stay in the foreground, and keep reading %s", in.name, r.search.Input))
	default:
		r.abort(fmt.Errorf("%s has ended in the run without faults: %w", in.name, p.err))
	}
}

// viewerOf returns the viewer's page, which opens at the finding.
func (r *run) viewerOf(f *Finding) []byte {
	rule := errors.New(f.Message)
	if len(f.Records) > 0 {
		rule = &history.RecordError{Topic: r.search.Input, Partition: f.Records[0].Partition, Offset: f.Records[0].Offset, Err: rule}
	}
	r.recorder.Fail(f.lastEvent, rule)
	html, _ := r.recorder.Page(nil) // a report without a viewer is still useful
	return html
}
