package control

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"strconv"
	"strings"
	"sync"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/cmd/internal/shell"
)

//go:embed openapi.json
var openAPI []byte

const (
	maxBodyBytes   = 1 << 20
	maxOutputBytes = 16 << 20
)

// A route is one operation of the API.
type route struct {
	method, path   string
	handle         func(call) (response any, _ error)
	open           bool // needs no token, and changes nothing
	withoutCluster bool // also works while the cluster starts or stops
}

var routes = []route{
	{method: "GET", path: "/healthz", handle: call.ok, open: true, withoutCluster: true},
	{method: "GET", path: "/readyz", handle: call.ok, open: true},
	{method: "GET", path: "/metrics", handle: call.metrics, open: true},
	{method: "GET", path: "/v1/openapi.json", handle: call.openAPI, withoutCluster: true},
	{method: "GET", path: "/v1/cluster", handle: call.info},
	{method: "GET", path: "/v1/commands", handle: call.help},
	{method: "POST", path: "/v1/commands", handle: call.command},
	{method: "POST", path: "/v1/wait", handle: call.wait},
	{method: "GET", path: "/v1/state", handle: call.state},
	{method: "GET", path: "/v1/events", handle: call.events},
	{method: "GET", path: "/v1/invariants", handle: call.invariants},
}

func noSuchRoute(w http.ResponseWriter, req *http.Request) error {
	var methods []string
	for _, r := range routes {
		if r.path == req.URL.Path {
			methods = append(methods, r.method)
		}
	}
	if methods == nil {
		return statusErrorf(http.StatusNotFound, "there is no route %.60q; /v1/openapi.json lists them", req.URL.Path)
	}
	w.Header().Set("Allow", strings.Join(methods, ", "))
	return statusErrorf(http.StatusMethodNotAllowed, "%s takes %s", req.URL.Path, strings.Join(methods, " or "))
}

// A call is one request that has passed the access checks.
type call struct {
	server *Server
	*Backend
	req *http.Request
}

func (call) ok() (any, error)      { return Health{OK: true}, nil }
func (call) openAPI() (any, error) { return json.RawMessage(openAPI), nil }
func (c call) info() (any, error)  { return c.Info(), nil }
func (c call) state() (any, error) { return stateOf(c.Cluster.Snapshot()), nil }

func (c call) help() (any, error) {
	commands, conditions := c.Shell.Help()
	usage := func(u shell.Usage) Usage { return Usage(u) }
	return Help{convert(commands, usage), convert(conditions, usage)}, nil
}

func (c call) metrics() (any, error) {
	select {
	case c.server.scraping <- struct{}{}:
		defer func() { <-c.server.scraping }()
		return metricsOf(stateOf(c.Cluster.Snapshot())), nil
	case <-c.req.Context().Done():
		return nil, errNotReady
	}
}

func (c call) invariants() (any, error) {
	violations := convert(c.Check(), error.Error)
	return Invariants{OK: len(violations) == 0, Violations: violations}, nil
}

// decode reads the request's body, which must be one JSON object without unknown keys.
func (c call) decode(into any, example string) error {
	body, err := io.ReadAll(c.req.Body)
	if err == nil {
		d := json.NewDecoder(bytes.NewReader(bytes.TrimPrefix(body, []byte("\ufeff"))))
		d.DisallowUnknownFields()
		if err = d.Decode(into); err == nil && d.More() {
			err = errors.New("text follows the object")
		}
	}
	if err != nil {
		return statusErrorf(http.StatusBadRequest, "the body must be a JSON object of up to %d bytes, such as %s: %.200v", maxBodyBytes, example, err)
	}
	return nil
}

func (c call) command() (any, error) {
	var r CommandRequest
	if err := c.decode(&r, `{"command": "kill 2"}`); err != nil {
		return nil, err
	}
	line := strings.TrimSpace(r.Command)
	if line == "" || strings.ContainsAny(line, "\r\n") {
		return nil, statusErrorf(http.StatusBadRequest, `"command" must be one line, such as "kill 2"`)
	}
	return c.execute(shell.Request{Line: line, Args: r.Args})
}

func (c call) wait() (any, error) {
	var r WaitRequest
	if err := c.decode(&r, `{"condition": "full-isr", "timeout_ms": 5000}`); err != nil {
		return nil, err
	}
	command := shell.Request{Line: "wait " + strings.TrimSpace(r.Condition)}
	if r.TimeoutMS != nil {
		command.Timeout = fmt.Sprintf("%dms", *r.TimeoutMS)
	}
	return c.execute(command)
}

func (c call) execute(command shell.Request) (any, error) {
	ctx, cancel := context.WithCancel(c.req.Context())
	defer cancel()
	out, before := &limitedOutput{full: cancel}, lastSeq(c.Cluster)
	result, err := c.Shell.Execute(ctx, command, shell.Streams{Out: out})
	if out.exceeded {
		err = errTooMuchOutput
	}
	return Result{Command: command.String(), Nodes: list(result.Nodes), Output: out.text.String(), After: before, Fault: result.Fault}, err
}

var errTooMuchOutput = fmt.Errorf("the command prints more than %d MiB; ask for less, or use a Kafka client", maxOutputBytes>>20)

// A limitedOutput collects what a command prints, and calls full when that is too much.
type limitedOutput struct {
	full func()

	mu       sync.Mutex
	text     strings.Builder
	exceeded bool
}

func (o *limitedOutput) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.exceeded = o.exceeded || o.text.Len()+len(p) > maxOutputBytes; o.exceeded {
		o.full()
		return 0, errTooMuchOutput
	}
	return o.text.Write(p)
}

func (c call) events() (any, error) {
	var after uint64
	if query := c.req.URL.Query(); query.Has("after") {
		var err error
		if after, err = strconv.ParseUint(query.Get("after"), 10, 64); err != nil {
			return nil, statusErrorf(http.StatusBadRequest, "after=%.40q: want the sequence number of an event, or 0", query.Get("after"))
		}
	}
	all := Events{Events: []Event{}, Last: after}
	for e := range EventsSoFar(c.Cluster, after) {
		all.Events, all.Last = append(all.Events, EventOf(e)), e.Seq
	}
	return all, nil
}

// EventsSoFar yields the events after a sequence number, without waiting for new ones.
func EventsSoFar(c *brokersim.Cluster, after uint64) iter.Seq[brokersim.Event] {
	return func(yield func(brokersim.Event) bool) {
		last := lastSeq(c)
		if after >= last {
			return
		}
		for e := range c.Events(context.Background(), after) {
			if !yield(e) || e.Seq >= last {
				return
			}
		}
	}
}

// lastSeq returns the sequence number of the newest event, or 0 if the cluster is closed.
func lastSeq(c *brokersim.Cluster) uint64 {
	for seq := range c.Progress(context.Background()) {
		return seq
	}
	return 0
}
