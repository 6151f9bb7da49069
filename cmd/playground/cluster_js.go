package main

import (
	"context"
	"fmt"
	"io"
	"strings"
	"syscall/js"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/cmd/internal/toolbar"
	"github.com/brokersim/brokersim/page"
)

// main runs a cluster for as long as the browser's tab is open. It exchanges messages with workerConnection in
// page/assets/live.js, in place of the requests that package live serves.
func main() {
	ctx, recorder := context.Background(), page.New(title)
	// All nodes share one thread, so the timeouts are longer than usual.
	c, err := brokersim.New(ctx, recorder.Option(), brokersim.InMemoryClients(), brokersim.Timescale(2), brokersim.Topic("orders", 3, 2))
	if err != nil {
		post(map[string]any{"status": err.Error()})
		return
	}
	p := playground{c, recorder, toolbar.New(c, "")}
	js.Global().Call("serve", js.FuncOf(func(_ js.Value, args []js.Value) any {
		id, path, command := args[0].Get("id").Int(), args[0].Get("path").String(), args[0].Get("command").String()
		go func() { // a callback must not block; the goroutine ends with its request
			text, err := p.respond(ctx, path, command)
			if err != nil {
				text = []byte(err.Error())
			}
			post(map[string]any{"id": id, "text": string(text), "failed": err != nil})
		}()
		return nil
	}))
	post(map[string]any{"status": "live"})
	for _, line := range recorder.After(ctx, 0) {
		post(map[string]any{"line": string(line)})
	}
}

func post(message map[string]any) { js.Global().Call("postMessage", message) }

type playground struct {
	c        *brokersim.Cluster
	recorder *page.Recorder
	clients  *toolbar.Clients
}

func (p playground) respond(ctx context.Context, path, command string) ([]byte, error) {
	switch path {
	case "do":
		return nil, p.do(command)
	case "saved.html":
		return p.recorder.Page(nil)
	}
	for _, e := range demos() {
		if path == "story/"+e.Name {
			ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
			defer cancel()
			recorder := page.New(e.Shows)
			if _, err := e.Run(ctx, io.Discard, recorder.Option(), brokersim.InMemoryClients()); err != nil {
				return nil, fmt.Errorf("%s failed: %w", e.Name, err)
			}
			return recorder.Page(nil)
		}
	}
	return nil, fmt.Errorf("the playground has no %.40q", path)
}

// A node is a broker or a coordinator node.
type node interface {
	Start() error
	Kill() error
	PowerOff() error
	Pause()
	Resume()
	Isolate() *brokersim.Fault
}

// do runs one of the commands that the viewer's buttons send.
func (p playground) do(line string) error {
	if toolbar.Handles(line) {
		return p.clients.Do(line)
	}
	nodes := map[string]node{}
	for _, b := range p.c.Brokers() {
		nodes[fmt.Sprint(b.ID())] = b
	}
	for _, n := range p.c.Coordinator().Nodes() {
		nodes[n.Name()] = n
	}
	verb, name, _ := strings.Cut(line, " ")
	switch n := nodes[name]; {
	case line == "heal":
		p.c.Heal()
	case n == nil:
		return fmt.Errorf("there is no node %.40q", name)
	case verb == "start":
		return n.Start()
	case verb == "kill":
		return n.Kill()
	case verb == "poweroff":
		return n.PowerOff()
	case verb == "isolate":
		return n.Isolate().Err()
	case verb == "pause":
		n.Pause()
	case verb == "resume":
		n.Resume()
	default:
		return fmt.Errorf("there is no command %.40q", verb)
	}
	return nil
}
