package main

import (
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"strings"
	"time"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/control"
	"github.com/brokersim/brokersim/cmd/brokersim/internal/output"
	"github.com/brokersim/brokersim/cmd/brokersim/internal/prompt"
	"github.com/brokersim/brokersim/event"
)

// A printer writes the standard output of "brokersim up", as text or as JSON lines.
type printer struct {
	out      io.Writer
	json     bool
	narrator event.Narrator
}

// shellOutput returns the writer for what the shell's commands print.
func (p *printer) shellOutput() io.Writer {
	if p.json {
		return jsonOutput{p.out}
	}
	return p.out
}

// use makes the printer share the terminal with the prompt, and stop waiting for a reader when the prompt ends.
func (p *printer) use(input *prompt.Prompt) {
	if p.json {
		p.out = output.Until(input.Context(), p.out)
	} else {
		p.out = input.Out()
	}
}

// addresses prints the first lines. listeners has the listeners' names, starting with the default one.
func (p *printer) addresses(info control.Info, listeners []string) {
	if p.json {
		_ = json.NewEncoder(p.out).Encode(info) // printing the first event reports a closed output
		return
	}
	line := func(name, value string) {
		if value != "" {
			fmt.Fprintf(p.out, "%s: %s\n", name, value)
		}
	}
	line("bootstrap servers", info.BootstrapServers)
	for _, name := range listeners[1:] {
		line("bootstrap servers of "+name, info.Listeners[name])
	}
	line("zookeeper", info.ZooKeeper)
	line("rocketmq", info.RocketMQ)
	line("page", info.Page)
	line("control", info.Control)
	line("token endpoint", info.TokenEndpoint)
}

// say prints a remark for people.
func (p *printer) say(at time.Time, words string) {
	if !p.json {
		fmt.Fprintln(p.out, p.narrator.Say(at, words))
	}
}

// events prints events until they end or the output fails.
func (p *printer) events(events iter.Seq[event.Event]) error {
	if !p.json {
		return p.narrator.Tell(p.out, events)
	}
	for e := range events {
		if p.narrator.Internal || !e.Everyday() {
			if err := json.NewEncoder(p.out).Encode(control.EventOf(e)); err != nil {
				return err
			}
		}
	}
	return nil
}

// A jsonOutput turns each line that is written to it into a line of JSON. Its callers write only whole lines.
type jsonOutput struct{ to io.Writer }

func (o jsonOutput) Write(p []byte) (int, error) {
	for line := range strings.Lines(string(p)) {
		if err := json.NewEncoder(o.to).Encode(map[string]string{"output": strings.TrimSuffix(line, "\n")}); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}
