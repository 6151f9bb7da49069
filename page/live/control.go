package live

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/brokersim/brokersim"
)

// Admit enables the control API for programs on this machine, which connect with [Knock]. The API gives them
// the token, which they could also read from the page. do runs their shell commands; its output is the response.
func (s *Server) Admit(c *brokersim.Cluster, do func(line string, out io.Writer) error) {
	handle := func(pattern string, h http.HandlerFunc) {
		s.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get(programHeader) == "" {
				http.Error(w, "in a browser, open "+s.URL(), http.StatusForbidden)
				return
			}
			h(w, r)
		})
	}
	handle("GET /door", func(w http.ResponseWriter, _ *http.Request) { writeJSON(w, Door{Token: s.token, Brokers: c.Addrs()}) })
	handle("GET /door/replicas", func(w http.ResponseWriter, _ *http.Request) {
		now := c.Snapshot()
		writeJSON(w, replicas{now.Partitions, now.Brokers})
	})
	handle("POST /door/do", func(w http.ResponseWriter, r *http.Request) {
		var out strings.Builder
		if s.runCommand(w, r, func(line string) error { return do(line, &out) }) {
			writeJSON(w, out.String())
		}
	})
}

// programHeader marks a request as coming from a program. Another site cannot make a browser send this header,
// because the server allows no CORS preflight.
const programHeader = "Brokersim-Program"

type replicas struct {
	Partitions []brokersim.PartitionState
	Brokers    []brokersim.BrokerState
}

func writeJSON(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(v) // an error means that the client has disconnected
}

// A Door is a client of the control API.
//
// Deprecated: Use the HTTP API of "brokersim up --control" (docs/control-api.md), or the methods of [brokersim.Cluster].
type Door struct {
	Token   string
	Brokers []string // the brokers' addresses, which identify the cluster
	url     string
}

// Knock connects to the control API of the viewer at a port of 127.0.0.1, and returns a client for it.
//
// Deprecated: Use the HTTP API of "brokersim up --control" (docs/control-api.md), or the methods of [brokersim.Cluster].
func Knock(ctx context.Context, port int) (*Door, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	d := &Door{url: fmt.Sprintf("http://127.0.0.1:%d/door", port)}
	if err := d.call(ctx, http.MethodGet, "", "", d); err != nil || d.Token == "" {
		return nil, fmt.Errorf(`no brokersim viewer responds at port %d; "brokersim up --page" prints its address`, port)
	}
	return d, nil
}

// Do runs a shell command such as "kill 2", and returns its output.
func (d *Door) Do(ctx context.Context, line string) (output string, err error) {
	err = d.call(ctx, http.MethodPost, "/do", line, &output)
	return output, err
}

// Replicas returns a snapshot that has only the partitions and the brokers.
func (d *Door) Replicas(ctx context.Context) (brokersim.Snapshot, error) {
	var r replicas
	err := d.call(ctx, http.MethodGet, "/replicas", "", &r)
	return brokersim.Snapshot{Partitions: r.Partitions, Brokers: r.Brokers}, err
}

func (d *Door) call(ctx context.Context, method, path, body string, into any) error {
	req, err := http.NewRequestWithContext(ctx, method, d.url+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set(programHeader, "1")
	req.Header.Set("Brokersim-Token", d.Token)
	resp, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(req) // uses no proxy and follows no redirect, so the request stays on this machine
	if err != nil {
		return fmt.Errorf("call the control API: %w", err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		why, err := io.ReadAll(io.LimitReader(resp.Body, 4<<10))
		return errors.Join(errors.New(strings.TrimSpace(string(why))), err)
	}
	return json.NewDecoder(io.LimitReader(resp.Body, 256<<20)).Decode(into)
}
