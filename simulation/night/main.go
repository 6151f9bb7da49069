// Night runs many seeds of the simulation, and prints how many hours were simulated, which faults were injected,
// and the verdict:
//
//	go run ./simulation/night -seeds 10000
//	go run ./simulation/night -list simulation/seeds.txt
//
// In virtual time nearly always one goroutine runs, so a process cannot use a second core. Each run therefore
// is a process with GOMAXPROCS=1, and there are as many at a time as cores. A run that panics or hangs does not
// affect the others. A run that fails shrinks its schedule for up to two minutes, and prints the command that runs the
// result again. Ctrl-C stops early and prints the verdict so far.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime"
)

func main() {
	seeds, first := flag.Uint64("seeds", 100, "how many seeds to run"), flag.Uint64("seed", 1, "the first of them")
	list := flag.String("list", "", "a file that names the runs instead")
	cores := flag.Int("cores", runtime.GOMAXPROCS(0), "how many runs at a time")
	flag.Parse()
	passed, err := night(*first, *seeds, *list, max(*cores, 1))
	if err != nil {
		fmt.Fprintln(os.Stderr, "night:", err)
		os.Exit(2)
	}
	if !passed {
		os.Exit(1)
	}
}

func night(first, seeds uint64, list string, cores int) (passed bool, err error) {
	runs := runsInRotation(first, seeds)
	if list != "" {
		if runs, err = readRunList(list); err != nil {
			return false, err
		}
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	p, err := build(ctx)
	if err != nil {
		return false, err
	}
	defer p.close()
	sum := executeAll(ctx, runs, cores, p.execute, os.Stdout)
	fmt.Print(sum)
	return sum.passed(), nil
}
