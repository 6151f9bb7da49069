package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/internal/nearest"
)

// A step is one call of a test binary in each run.
type step struct {
	section   string // both sides of a ratio are in one
	module    string // the folder of the package that is measured
	bench     string // a pattern, without "Benchmark"
	benchtime string
}

const (
	alone  = "bench"
	beside = "bench/peers"

	// asTest in the place of a benchtime marks a test that prints the lines of a benchmark, because only
	// tests can have virtual time. It runs on one core.
	asTest = ""
)

// steps are the short version of all benchmarks. In most of them an operation is a whole piece of
// work, so one is enough.
var steps = []step{
	{"log", alone, "Limit", "0.2s"},
	{"log", alone, "Append$", "0.3s"},
	{"log", alone, "Fetch$/cache=cold", "3x"},
	{"log", alone, "Replication$", "1x"},
	{"disk", alone, "(Recovery|Compaction)$", "1x"},
	{"disk", alone, "Fsync$", "0.3s"},
	{"start", alone, "Start$", "20x"},
	{"idle", alone, "AnIdleHourIsCheap$", asTest},
	{"idle", alone, "IdleCluster$", "1x"},
	{"partitions", alone, "ManyPartitions$", "1x"},
	{"partitions", beside, "Partitions$/partitions=(10|10000)$/system=nothing", "1x"},
	{"failover", alone, "Failover$/by=(death|silence)/client=tuned", "1x"},
	{"failover", alone, "CoordinatorFailover$", "1x"},
	{"failover-slow", alone, "Failover$/by=death/client=default", "1x"},
	{"failover-slow", alone, "Failover$/by=power-loss", "1x"},
	{"failover-peers", beside, "Failover$/client=tuned", "1x"},
	{"groups", alone, "Rebalance$/members=1000$", "1x"},
	{"groups", alone, "OffsetCommit$/members=64", "20000x"},
	{"groups", alone, "MemberCrash$", "1x"},
	{"zookeeper", alone, "ZooKeeperWatch$", "1x"},
	{"produce", beside, "Produce$/record=1KiB$", "1x"},
	{"produce-sizes", beside, "Produce$/record=(100B|128KiB)$", "1x"},
	{"replicated", beside, "ProduceReplicated$/record=1KiB", "1x"},
	{"ack", beside, "Ack$/on=.*/net=tcp", "1x"},
	{"ack", beside, "AckInTurns$/system=brokersim-rf3", "1x"},
	{"ack", beside, "EndToEnd$/on=memory", "1x"},
	{"transactions", alone, "Transactions$/version=2", "500x"},
	{"transactions", beside, "Transactions$/record=.*/on=memory", "1x"},
	{"transactions-disk", beside, "Transactions$/record=.*/on=disk", "1x"},
}

func sections() (names []string) {
	for _, s := range steps {
		names = addOnce(names, s.section)
	}
	return names
}

// choose returns the steps of the sections in a list with commas, or all if it is empty.
func choose(only string) ([]step, error) {
	names := strings.Fields(strings.ReplaceAll(only, ",", " "))
	for _, name := range names {
		if all := sections(); !slices.Contains(all, name) {
			return nil, fmt.Errorf("-only: %q is none of %s%s", name, strings.Join(all, ", "), nearest.Hint(name, all))
		}
	}
	return slices.DeleteFunc(slices.Clone(steps), func(s step) bool { return len(names) > 0 && !slices.Contains(names, s.section) }), nil
}

// split makes one step of those of the peers, whose pattern has alternatives. Its process goes through
// all runs by itself, since Apache Kafka takes long to start.
func split(chosen []step) (own []step, peers step) {
	var names, patterns []string
	for _, s := range chosen {
		if s.module == alone {
			own = append(own, s)
		} else {
			names, patterns = addOnce(names, s.section), append(patterns, s.bench)
		}
	}
	return own, step{strings.Join(names, ","), beside, strings.Join(patterns, "|^Benchmark"), "1x"}
}
