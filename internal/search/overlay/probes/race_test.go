//go:build race

package probes

import (
	"io"
	"log"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/brokersim/brokersim/internal/search/exact"
)

// The race detector fails these tests if it reports a race that real processes would not have.

func startProcess(main func()) exact.Process {
	process := exact.NewProcess(nil, true)
	go func() {
		process.Start()
		main()
	}()
	return process
}

func inTwoProcesses(t *testing.T, main func()) {
	inBubble(t, 1, func(*testing.T) {
		startProcess(main)
		startProcess(main)
		time.Sleep(time.Hour)
	})
}

func TestRace_NoneBetweenProcesses(t *testing.T) {
	for name, block := range map[string]func(){
		"exit": func() {},
		"WaitGroup": func() {
			var group sync.WaitGroup
			group.Add(1)
			time.AfterFunc(time.Second, group.Done)
			group.Wait()
		},
		"system call": func() {
			defer exact.Leave()()
			time.Sleep(time.Second)
		},
	} {
		t.Run(name, func(t *testing.T) {
			starts := 0
			inTwoProcesses(t, func() {
				starts++
				block()
			})
		})
	}
}

var owned int

func TestRace_NoneBetweenCopiesOfAVariable(t *testing.T) {
	count := func() {
		for range 3 {
			owned++
			time.Sleep(time.Second)
		}
	}
	inBubble(t, 1, func(*testing.T) {
		startProcess(func() {
			exact.Own(&owned)
			count()
		})
		count()
		time.Sleep(time.Hour)
	})
}

func TestRace_NoneWithAProcessThatHasEnded(t *testing.T) {
	inBubble(t, 1, func(*testing.T) {
		results := 0
		process := startProcess(func() { results++ })
		time.Sleep(time.Second)
		process.End()
		results++
	})
}

func TestRace_NoneInsideALogger(t *testing.T) {
	inBubble(t, 1, func(*testing.T) {
		startProcess(func() {
			logger := log.New(new(strings.Builder), "", 0)
			time.AfterFunc(time.Second, func() { logger.SetOutput(io.Discard) })
			logger.Print("started")
		})
		time.Sleep(time.Hour)
	})
}

func TestRace_ReportedInsideAProcess(t *testing.T) {
	needOverlay(t)
	if isChild() {
		inBubble(t, 1, func(*testing.T) {
			startProcess(func() {
				exact.Own(&owned)
				concurrently(2, func(int) { owned++ })
			})
			time.Sleep(time.Hour)
		})
		return
	}
	if output := runChild(t); !strings.Contains(output, "WARNING: DATA RACE") {
		t.Fatalf("the race was not reported:\n%s", output)
	}
}

func TestRace_GoroutinesOfAProcessMayExit(t *testing.T) {
	inTwoProcesses(t, func() {
		for range 2000 {
			go func() {}()
			time.Sleep(time.Millisecond)
		}
	})
}
