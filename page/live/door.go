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

// Admit opens the control door to programs on this machine, which come by Knock. They are given the
// token, as they would be with the page. do carries out their lines, and what it writes is their answer.
func (s *Server) Admit(c *brokersim.Cluster, do func(line string, out io.Writer) error) {
	handle := func(pattern string, h http.HandlerFunc) {
		s.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get(programHeader) == "" {
				http.Error(w, "browsers begin at "+s.URL(), http.StatusForbidden)
				return
			}
			h(w, r)
		})
	}
	handle("GET /door", func(w http.ResponseWriter, _ *http.Request) { answer(w, Door{Token: s.token, Brokers: c.Addrs()}) })
	handle("GET /door/replicas", func(w http.ResponseWriter, _ *http.Request) {
		now := c.Snapshot()
		answer(w, replicas{now.Partitions, now.Brokers})
	})
	handle("POST /door/do", func(w http.ResponseWriter, r *http.Request) {
		var out strings.Builder
		if s.carryOut(w, r, func(line string) error { return do(line, &out) }) {
			answer(w, out.String())
		}
	})
}

// programHeader is one that no other site can make a browser send, since no preflight is granted.
const programHeader = "Brokersim-Program"

type replicas struct {
	Partitions []brokersim.PartitionState
	Brokers    []brokersim.BrokerState
}

func answer(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(v) // whoever has left misses nothing
}

// A Door is the control door as a program sees it.
type Door struct {
	Token   string
	Brokers []string // addresses, which tell whose door it is
	url     string
}

// Knock returns the door of the page at a port of 127.0.0.1.
func Knock(ctx context.Context, port int) (*Door, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	d := &Door{url: fmt.Sprintf("http://127.0.0.1:%d/door", port)}
	if err := d.ask(ctx, http.MethodGet, "", "", d); err != nil || d.Token == "" {
		return nil, fmt.Errorf(`no page of brokersim answers at port %d; "brokersim up --page" prints its address`, port)
	}
	return d, nil
}

// Do has a line such as "kill 2" carried out, and returns what it printed.
func (d *Door) Do(ctx context.Context, line string) (said string, err error) {
	err = d.ask(ctx, http.MethodPost, "/do", line, &said)
	return said, err
}

// Replicas returns a snapshot of the partitions and brokers alone.
func (d *Door) Replicas(ctx context.Context) (brokersim.Snapshot, error) {
	var r replicas
	err := d.ask(ctx, http.MethodGet, "/replicas", "", &r)
	return brokersim.Snapshot{Partitions: r.Partitions, Brokers: r.Brokers}, err
}

func (d *Door) ask(ctx context.Context, method, path, body string, into any) error {
	req, err := http.NewRequestWithContext(ctx, method, d.url+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set(programHeader, "1")
	req.Header.Set("Brokersim-Token", d.Token)
	resp, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(req) // no proxy or redirect leads off the machine
	if err != nil {
		return fmt.Errorf("ask the control door: %w", err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		why, err := io.ReadAll(io.LimitReader(resp.Body, 4<<10))
		return errors.Join(errors.New(strings.TrimSpace(string(why))), err)
	}
	return json.NewDecoder(io.LimitReader(resp.Body, 256<<20)).Decode(into)
}
