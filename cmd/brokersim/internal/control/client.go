package control

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/cmd/internal/shell"
)

// A Client calls the control API.
type Client struct {
	Addr  string // host:port
	Token string
}

// Ready returns an error unless the cluster is ready.
func (c Client) Ready(ctx context.Context) error {
	var h Health
	if err := c.call(ctx, "/readyz", nil, &h); err != nil || h.OK {
		return err
	}
	return c.errOtherServer()
}

// Info returns the cluster's addresses.
func (c Client) Info(ctx context.Context) (info Info, err error) {
	if err = c.call(ctx, "/v1/cluster", nil, &info); err == nil && info.BootstrapServers == "" {
		err = c.errOtherServer()
	}
	return info, err
}

// State returns the cluster's state.
func (c Client) State(ctx context.Context) (s State, err error) {
	err = c.call(ctx, "/v1/state", nil, &s)
	return s, err
}

// Do executes a shell command such as "kill 2". The args become further words of the command, unchanged.
func (c Client) Do(ctx context.Context, line string, args ...string) (r Result, err error) {
	if !slices.ContainsFunc(args, shell.NeedsQuotes) {
		line, args = strings.Join(append([]string{line}, args...), " "), nil // the API of an earlier release has no key "args"
	}
	err = c.call(ctx, "/v1/commands", CommandRequest{line, args}, &r)
	return r, err
}

func (c Client) errOtherServer() error {
	return fmt.Errorf(`the server at %s is not brokersim's control API; "brokersim up --control" prints its address`, c.Addr)
}

// call sends a GET request, or a POST request if there is a body.
func (c Client) call(ctx context.Context, path string, body, into any) error {
	method, text := http.MethodGet, new(bytes.Buffer)
	if body != nil {
		method = http.MethodPost
		if err := json.NewEncoder(text).Encode(body); err != nil {
			return err
		}
	}
	req, err := http.NewRequestWithContext(ctx, method, "http://"+c.Addr+path, text)
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	if c.Token != "" {
		req.Header.Set("Authorization", "Bearer "+c.Token)
	}
	resp, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(req) // uses no proxy and follows no redirect, so the token goes nowhere else
	if err != nil {
		return fmt.Errorf(`no control API responds at %s ("brokersim up --control" prints its address): %w`, c.Addr, err)
	}
	defer resp.Body.Close()
	rejected := &StatusError{Status: resp.StatusCode}
	if resp.StatusCode != http.StatusOK {
		into = rejected
	}
	switch err := json.NewDecoder(io.LimitReader(resp.Body, 256<<20)).Decode(into); {
	case err != nil && ctx.Err() != nil:
		return ctx.Err()
	case err == nil && resp.StatusCode == http.StatusOK:
		return nil
	case rejected.Message != "":
		return rejected
	}
	return c.errOtherServer()
}
