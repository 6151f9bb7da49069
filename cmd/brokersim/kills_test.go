package main

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

var (
	killFor  = flag.Duration("kills", 0, "how long the command is killed again and again")
	killSeed = flag.Uint64("seed", 1, "random seed for the times of the kills")
)

// The command is killed again and again, also while it starts and while it stops. Whatever was
// acknowledged is there in the end, once, in order and at its offset, and no committed offset has gone back.
func TestKilledAgainAndAgain(t *testing.T) {
	require.Empty(t, killRepeatedly(t, *killFor, func(string) {}))
}

// This test truncates each log by 300 bytes before the last start, to show that the checker detects lost records.
func TestALossIsNoticed(t *testing.T) {
	violations := killRepeatedly(t, 0, func(dir string) {
		logs, err := filepath.Glob(filepath.Join(dir, "broker-*", "orders-*", "*.log"))
		require.NoError(t, err)
		for _, log := range logs {
			info, err := os.Stat(log)
			require.NoError(t, err)
			require.NoError(t, os.Truncate(log, max(0, info.Size()-300)))
		}
	})
	require.NotEmpty(t, violations)
	require.ErrorContains(t, violations[0], "lost: ")
}

// killRepeatedly kills and restarts the process for some time, lets the clients finish, and kills it once more. It
// returns the violations that the clients find after the next start.
func killRepeatedly(t *testing.T, lasts time.Duration, meanwhile func(dir string)) (violations []error) {
	if *killFor == 0 {
		t.Skip("takes long: see make kills")
	}
	rng, dir, port := rand.New(rand.NewPCG(*killSeed, 0)), t.TempDir(), clustertest.FreePorts(t, 3)
	args := fmt.Sprintf("up --port %d --listen 127.0.0.1 --data-dir %s -t orders:6:3 -c min.insync.replicas=2 -c log.segment.bytes=65536", port, dir)
	w := startWorkload(t, port)
	t.Logf("the kills are timed by -seed %d", *killSeed)
	kills := 0
	for end := time.Now().Add(lasts); time.Now().Before(end); kills++ {
		killOnce(t, rng, args)
	}
	child, _ := startServing(t, args)
	w.finish(t)
	require.NoError(t, child.Process.Kill())
	require.Error(t, child.Wait())
	meanwhile(dir)

	child, _ = startServing(t, args)
	tally, violations := w.check(t)
	t.Logf("%d kills: %v", kills+1, tally)
	require.NoError(t, child.Process.Signal(os.Interrupt))
	require.NoError(t, child.Wait())
	return violations
}

// killOnce starts the command and kills it: while it starts, while it serves, or just after it was told
// to stop.
func killOnce(t *testing.T, rng *rand.Rand, args string) {
	child, most := newChildProcess(t, args), 150
	if rng.IntN(3) == 0 {
		require.NoError(t, child.Start())
	} else {
		child, _ = startServing(t, args)
		most = 800
	}
	time.Sleep(time.Duration(rng.IntN(most)) * time.Millisecond)
	if rng.IntN(4) == 0 {
		require.NoError(t, child.Process.Signal(os.Interrupt))
		time.Sleep(time.Duration(rng.IntN(80)) * time.Millisecond)
	}
	_ = child.Process.Kill() // unless it has stopped already
	_ = child.Wait()
	require.LessOrEqual(t, child.ProcessState.ExitCode(), 0, "it could not start, or not stop")
}
