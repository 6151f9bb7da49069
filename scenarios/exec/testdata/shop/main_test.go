package main

import (
	"os"
	"testing"

	"github.com/brokersim/brokersim/brokertest"
)

func story(r *brokertest.Run) {
	r.Start()
	<-r.Exec("shop", main)
}

func TestSearch(t *testing.T) { brokertest.Explore(t, story, brokertest.Runs(2)) }

// The child process passes its run, and then ends before it has saved the list of its inputs.
func TestEarlyExit(t *testing.T) {
	t.Cleanup(func() {
		if t.Skipped() {
			os.Exit(1)
		}
	})
	brokertest.Replay(t, story, "")
}
