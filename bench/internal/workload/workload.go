// Package workload defines the flags that customize the load of the main benchmarks: -size, -partitions, -clients and
// -linger. A flag that is set appears in the benchmark's name, so its results are not mistaken for the default ones.
package workload

import (
	"errors"
	"flag"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// A Workload holds the values of the flags.
type Workload struct {
	Size       int // of a record's value, in bytes
	Partitions int
	Clients    int
	Linger     time.Duration

	flags *flag.FlagSet
}

// maxSize is the largest record size. Such a record fits into the default batch size limit of every system.
const maxSize = 900 << 10

// Flags defines the flags, and returns the workload that they change.
func Flags(flags *flag.FlagSet) *Workload {
	w := &Workload{Size: 1 << 10, Partitions: 6, Clients: 1, flags: flags}
	flags.Func("size", "`bytes` in a record, as in 200 or 16KiB (default 1KiB)", w.setSize)
	flags.Func("partitions", "`number` of partitions that are produced to (default 6)", count(&w.Partitions, 10_000))
	flags.Func("clients", "`number` of producers that share the load (default 1)", count(&w.Clients, 1000))
	flags.Func("linger", "`time` for which kgo waits to fill a batch (default 0)", func(text string) (err error) {
		if w.Linger, err = time.ParseDuration(text); err != nil || w.Linger < 0 || w.Linger > time.Minute {
			return errors.New("name a time from 0 to 1m, as in 5ms")
		}
		return nil
	})
	return w
}

func count(n *int, most int) func(string) error {
	return func(text string) (err error) {
		if *n, err = strconv.Atoi(text); err != nil || *n < 1 || *n > most {
			return fmt.Errorf("name a number from 1 to %d", most)
		}
		return nil
	}
}

func (w *Workload) setSize(text string) error {
	digits, unit := strings.TrimSuffix(text, "B"), 1
	if kib, ok := strings.CutSuffix(text, "KiB"); ok {
		digits, unit = kib, 1<<10
	}
	if count(&w.Size, maxSize/unit)(digits) != nil {
		return fmt.Errorf("name a size from 1B to %s", FormatSize(maxSize))
	}
	w.Size *= unit
	return nil
}

// Sizes returns the value of -size if that flag was set, and otherwise usual.
func (w *Workload) Sizes(usual ...int) []int {
	if w.Name("size") != "" {
		return []int{w.Size}
	}
	return usual
}

// Name returns a part of a benchmark's name, such as "/clients=4", for each of these flags that was given.
func (w *Workload) Name(supported ...string) (name string) {
	values := map[string]any{"size": FormatSize(w.Size), "partitions": w.Partitions, "clients": w.Clients, "linger": w.Linger}
	w.flags.Visit(func(f *flag.Flag) {
		if slices.Contains(supported, f.Name) {
			name += fmt.Sprintf("/%s=%v", f.Name, values[f.Name])
		}
	})
	return name
}

// Distribute splits the records among the clients, calls send for all clients concurrently, and waits for them.
func (w *Workload) Distribute(records int, send func(client, records int) error) error {
	var others sync.WaitGroup
	errs := make([]error, w.Clients)
	for i := 1; i < w.Clients; i++ {
		others.Go(func() { errs[i] = send(i, (records+i)/w.Clients) })
	}
	errs[0] = send(0, records/w.Clients)
	others.Wait()
	return errors.Join(errs...)
}

// FormatSize formats a size for a benchmark name, such as "1KiB" or "100B".
func FormatSize(n int) string {
	if n%(1<<10) == 0 {
		return fmt.Sprintf("%dKiB", n>>10)
	}
	return fmt.Sprintf("%dB", n)
}
