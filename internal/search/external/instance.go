package external

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/search/explore"
	"github.com/brokersim/brokersim/internal/search/mirror"
)

// An instance is one of the program's instances in a run. Its directory and its ports outlast its processes.
type instance struct {
	run     *run
	name    string
	files   *mirror.Copy
	dir     string // the working directory in files, or a link to it
	port    int
	env     []string
	fill    filler
	relay   *relay
	log     tail
	turn    chan struct{} // holds a value while a process runs, or is being removed from its groups
	setUp   atomic.Bool   // --setup has ended
	current atomic.Pointer[process]
	exits   atomic.Int32 // how often a process has ended by itself
	done    atomic.Bool  // a process has ended by itself with status 0, so no further one starts
}

// A process is one start of an instance.
type process struct {
	*child
	link    *explore.Process
	client  *client // guarded by the traffic's mutex
	started time.Time
	// signalled is true once the run has sent SIGTERM or SIGKILL, so that the end of the process is no error of its own.
	signalled, terminated atomic.Bool
}

// logMark begins the lines that the search adds to an instance's log.
const logMark = "[brokersim]"

// maxSetupTime limits the command of --setup.
const maxSetupTime = 5 * time.Minute

// prepare opens the instance's ports, makes its directory, and runs --setup there.
func (in *instance) prepare(ctx context.Context, number int) (err error) {
	r := in.run
	in.relay = &relay{connect: in.connect, fail: r.abort}
	if err := in.relay.listen(r.cluster.Addrs()); err != nil {
		return err
	}
	if in.port, err = r.search.ports.take(); err != nil {
		return err
	}
	own := filepath.Join(r.dir, strconv.Itoa(number))
	if err := in.acquireFiles(ctx, own); err != nil {
		return err
	}
	temporary := own + ".tmp"
	in.env, in.fill = in.variables(in.relay, number)
	in.env = append(in.env, "TMPDIR="+temporary, "PYTHONUNBUFFERED=1",
		"JAVA_TOOL_OPTIONS="+strings.TrimSpace("-Djava.io.tmpdir="+temporary+" "+in.files.Relocate(os.Getenv("JAVA_TOOL_OPTIONS"))))
	if err := errors.Join(os.Mkdir(temporary, 0o700), in.files.WriteTemplates(in.fill.Replace)); err != nil {
		return err
	}
	defer in.setUp.Store(true)
	if r.search.Setup == "" {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, maxSetupTime, fmt.Errorf("it has not ended after %v", maxSetupTime))
	defer cancel()
	setup := command{args: []string{shell, "-c", in.fill.Replace(r.search.Setup)}, env: in.env, dir: in.dir, stdout: &in.log, stderr: &in.log}
	if err := r.search.cleanup.run(ctx, setup); err != nil {
		return fmt.Errorf("the command of --setup has failed: %w", err)
	}
	return nil
}

// variables returns the environment and the placeholders for a command that connects through the relay. No value has a
// character with a meaning in a shell or in a configuration file, so a placeholder cannot become code.
func (in *instance) variables(through *relay, number int) (env []string, fill filler) {
	env = in.inheritedVariables()
	var pairs []string
	for _, v := range [][3]string{
		{"{bootstrap}", "KAFKA_BOOTSTRAP_SERVERS", through.bootstrap()},
		{"{instance}", "INSTANCE", strconv.Itoa(number)},
		{"{port}", "PORT", strconv.Itoa(in.port)},
		{"{dir}", "INSTANCE_DIR", in.dir},
		{"{shared}", "SHARED_DIR", in.run.sharedDir()},
	} {
		env, pairs = append(env, v[1]+"="+v[2]), append(pairs, replacements(v[0], v[2])...)
	}
	return env, filler{in.files, strings.NewReplacer(pairs...)}
}

// connect opens the connection to a broker for one that the relay has accepted.
func (in *instance) connect(ctx context.Context, broker string, filter func(io.Reader) io.Reader) (net.Conn, watcher, error) {
	if !in.setUp.Load() {
		return in.run.connectWithoutFaults(ctx, broker, filter)
	}
	in.run.starting.RLock() // a process can connect before main has stored it
	p := in.current.Load()
	in.run.starting.RUnlock()
	if p == nil {
		return nil, nil, net.ErrClosed
	}
	in.run.traffic.mu.Lock()
	p.client.connected = true
	in.run.traffic.mu.Unlock()
	conn, err := p.link.DialThrough(ctx, broker, filter)
	return conn, func(request kmsg.Request, size int) func(kmsg.Response) {
		return in.run.watch(ctx, p.client, request, size)
	}, err
}

// main runs one process. Package explore calls it again after a fault, and a second after an error.
func (in *instance) main(ctx context.Context, link *explore.Process) error {
	select {
	case in.turn <- struct{}{}:
		defer func() { <-in.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	p := in.start(ctx, link)
	if p == nil {
		<-ctx.Done()
		return ctx.Err()
	}
	select {
	case <-p.exited:
	case <-ctx.Done():
	}
	if p.terminated.Load() {
		p.awaitTermination(in.run.life)
	}
	byItself := !p.signalled.Load() && ctx.Err() == nil
	p.client.endedEarly.Store(!in.run.ending.Load())
	p.end()
	in.current.Store(nil)
	fmt.Fprintf(&in.log, "\n%s %s: the process has ended: %v\n", logMark, in.run.clock(), p.cmd.ProcessState)
	if byItself {
		in.run.noteExit(in, p)
	}
	in.run.expire(p.client, true)
	if !byItself {
		<-ctx.Done() // the fault decides when the next process starts
		return ctx.Err()
	}
	in.done.Store(p.err == nil)
	return p.err
}

// start starts a process, unless the run is ending or a fault has just ended this start.
func (in *instance) start(ctx context.Context, link *explore.Process) *process {
	r := in.run
	r.starting.Lock()
	defer r.starting.Unlock()
	if r.ending.Load() || ctx.Err() != nil {
		return nil
	}
	args := in.commandLine()
	fmt.Fprintf(&in.log, "%s %s: a process of %s starts\n", logMark, r.clock(), in.name)
	stdout, stderr := r.results.scanners()
	started, err := r.search.cleanup.start(command{args, in.env, in.dir, io.MultiWriter(&in.log, stdout), io.MultiWriter(&in.log, stderr)})
	if err != nil {
		r.abort(fmt.Errorf("cannot start the program: %w", err))
		return nil
	}
	p := &process{child: started, link: link, client: newClient(), started: time.Now()}
	in.current.Store(p)
	r.starts.Add(1)
	return p
}

// gracePeriod is how long a process may take to end after SIGTERM. It is the default of Kubernetes.
const gracePeriod = 30 * time.Second

func (p *process) terminate() {
	p.signalled.Store(true)
	if !p.terminated.Swap(true) {
		p.signal(sigTerm)
	}
}

func (p *process) kill() {
	p.signalled.Store(true)
	p.signal(sigKill)
}

// awaitTermination waits for the descendants too, because a wrapper such as sh or npm ends before the program does.
func (p *process) awaitTermination(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, gracePeriod)
	defer cancel()
	for _, ended := range []chan struct{}{p.exited, p.drained} {
		select {
		case <-ended:
		case <-ctx.Done():
		}
	}
}

// close returns when the instance's last process is gone.
func (in *instance) close() {
	in.turn <- struct{}{}
	if in.relay != nil {
		in.relay.close()
	}
	if in.files != nil {
		in.files.Release()
	}
	in.run.search.ports.release(in.port)
}
