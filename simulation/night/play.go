package main

import (
	"context"
	"fmt"
	"io"
	"iter"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"time"

	"github.com/brokersim/brokersim/internal/clock"
)

// A player is the test binary of package simulation, in a directory of its own.
type player struct{ dir string }

func (p player) binary() string { return filepath.Join(p.dir, "simulation.exe") }
func (p player) close()         { _ = os.RemoveAll(p.dir) }

func build(ctx context.Context) (p player, err error) {
	if p.dir, err = os.MkdirTemp("", "night"); err != nil {
		return p, err
	}
	said, err := exec.CommandContext(ctx, "go", "test", "-c", "-tags", "synctests", "-o", p.binary(), "github.com/brokersim/brokersim/simulation").CombinedOutput()
	if err != nil {
		p.close()
		return p, fmt.Errorf("building the simulation: %w\n%s", err, said)
	}
	return p, nil
}

// play returns what a run has printed, and an error if it is red.
func (p player) play(ctx context.Context, r run) (string, error) {
	cmd := exec.CommandContext(ctx, p.binary(), "-test.run", "^"+r.test+"$", "-test.v", "-test.timeout", "5m", "-seed", fmt.Sprint(r.seed), "-seeds", "1")
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1")
	said, err := cmd.CombinedOutput()
	if err != nil {
		_ = clock.Sleep(ctx, 100*time.Millisecond) // Ctrl-C may reach the run before it reaches this process
	}
	return string(said), err
}

// playAll plays runs, so many at a time. It writes all that a red one has printed, since the same seed may
// not be red again, and once a minute how far it has come.
func playAll(ctx context.Context, runs iter.Seq[run], cores int, play func(context.Context, run) (string, error), out io.Writer) *summary {
	sum, told := &summary{begun: time.Now(), faults: map[string]int{}}, time.Now()
	var mu sync.Mutex
	var playing sync.WaitGroup
	defer playing.Wait()
	free := make(chan struct{}, cores)
	for r := range runs {
		if free <- struct{}{}; ctx.Err() != nil {
			break
		}
		playing.Go(func() {
			defer func() { <-free }()
			said, err := play(ctx, r)
			mu.Lock()
			defer mu.Unlock()
			if ctx.Err() == nil && !sum.add(r, said, err) {
				fmt.Fprintf(out, "RED %v\n%s\n", r, said)
			}
			if time.Since(told) > time.Minute {
				told = time.Now()
				fmt.Fprintf(out, "%d seeds so far, %d red\n", sum.runs, len(sum.red))
			}
		})
	}
	return sum
}
