package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/internal/base/nearest"
)

// A step is one call of a test binary in each run.
type step struct {
	section   string // the name for -only; both sides of a ratio must be in the same section
	module    string // the folder of the package that is measured, perhaps with build tags
	bench     string // a pattern, without "Benchmark"
	benchtime string
}

const (
	ownModule   = "bench"
	peersModule = "bench/peers"

	// taggedModule is ownModule, built with the tag that franz-go's group consumer needs in virtual time. The tag makes
	// franz-go slower, so only the steps that need it have it.
	taggedModule = ownModule + tagSeparator + "synctests"
	tagSeparator = " -tags "

	// overlayModule is ownModule, built by "brokersim test". Nothing reads the tag, which only tells the two builds apart.
	overlayModule = ownModule + tagSeparator + "overlay"

	// asTest, used as a benchtime, marks a test that prints benchmark lines, because only tests can run in virtual
	// time. It runs on one core.
	asTest = ""
)

// steps is the subset of the benchmarks that the report runs. In most of them an operation is a complete workload, so
// one iteration is enough.
var steps = []step{
	{"log", ownModule, "Limit", "0.2s"},
	{"log", ownModule, "Append$", "0.3s"},
	{"log", ownModule, "Fetch$/cache=cold", "3x"},
	{"log", ownModule, "Replication$", "1x"},
	{"disk", ownModule, "(Recovery|Compaction)$", "1x"},
	{"disk", ownModule, "Fsync$", "0.3s"},
	{"disk", ownModule, "CreateOnDisk$", "1x"},
	{"search", taggedModule, "ASearchIsCheap$", asTest},
	{"exec", overlayModule, "ExecIsCheap$", asTest},
	{"start", ownModule, "Start$", "20x"},
	{"edit", peersModule, "Edit$", "1x"},
	{"idle", ownModule, "AnIdleHourIsCheap$", asTest},
	{"idle", ownModule, "IdleCluster$", "1x"},
	{"partitions", ownModule, "ManyPartitions$", "1x"},
	{"partitions", peersModule, "Partitions$/partitions=(10|10000)$/system=nothing", "1x"},
	{"failover", ownModule, "Failover$/by=(death|silence)/client=tuned", "1x"},
	{"failover", ownModule, "CoordinatorFailover$", "1x"},
	{"failover-slow", ownModule, "Failover$/by=death/client=default", "1x"},
	{"failover-slow", ownModule, "Failover$/by=power-loss", "1x"},
	{"failover-peers", peersModule, "Failover$/client=tuned", "1x"},
	{"groups", ownModule, "Rebalance$/members=1000$", "1x"},
	{"groups", ownModule, "OffsetCommit$/members=64", "20000x"},
	{"groups", ownModule, "MemberCrash$", "1x"},
	{"new-groups", peersModule, "(ConsumerGroupJoin|ShareGroup)$", "1x"},
	{"zookeeper", ownModule, "ZooKeeperWatch$", "1x"},
	{"produce", peersModule, "Produce$/record=1KiB$", "1x"},
	{"produce-sizes", peersModule, "Produce$/record=(100B|16KiB|128KiB)$", "1x"},
	{"replicated", peersModule, "ProduceReplicated$/record=1KiB", "1x"},
	{"compressed", ownModule, "ValidateCompressed$", "0.3s"},
	{"compressed", peersModule, "ProduceCompressed$", "1x"},
	{"consume", peersModule, "Consume$", "1x"},
	{"kafka-tools", peersModule, "KafkaTools$", "1x"},
	{"ack", peersModule, "Ack$/on=.*/net=tcp", "1x"},
	{"ack", peersModule, "AckInTurns$/system=brokersim-rf3", "1x"},
	{"ack", peersModule, "EndToEnd$/on=memory", "1x"},
	{"transactions", ownModule, "Transactions$/version=2", "500x"},
	{"transactions", peersModule, "Transactions$/record=.*/on=memory", "1x"},
	{"transactions", peersModule, "ConcurrentTransactions$/on=memory", "1x"},
	{"transactions-disk", peersModule, "Transactions$/record=.*/on=disk", "1x"},
	{"transactions-disk", peersModule, "ConcurrentTransactions$/on=disk", "1x"},
}

// folderAndTags returns the two parts of the step's module.
func (s step) folderAndTags() (folder, tags string) {
	folder, tags, _ = strings.Cut(s.module, tagSeparator)
	return folder, tags
}

// measures reports whether the step runs the figure's benchmark. Like -bench, it matches each part of the name on its own.
func (s step) measures(f figure) bool {
	parts := strings.Split(f.name, "/")
	for i, pattern := range strings.Split("^"+s.bench, "/") {
		if i >= len(parts) || !regexp.MustCompile(pattern).MatchString(parts[i]) {
			return false
		}
	}
	return true
}

func sectionsOf(some []step) (names []string) {
	for _, s := range some {
		names = addOnce(names, s.section)
	}
	return names
}

// stepsOfSections returns the steps of the sections in a comma-separated list, or all steps if the list is empty.
func stepsOfSections(only string) ([]step, error) {
	names := strings.Fields(strings.ReplaceAll(only, ",", " "))
	for _, name := range names {
		if all := sectionsOf(steps); !slices.Contains(all, name) {
			return nil, fmt.Errorf("-only: %q is none of %s%s", name, strings.Join(all, ", "), nearest.Hint(name, all))
		}
	}
	return slices.DeleteFunc(slices.Clone(steps), func(s step) bool { return len(names) > 0 && !slices.Contains(names, s.section) }), nil
}

// splitPeerSteps separates the steps of bench from those of bench/peers, and merges the latter into one step. That step's
// process does all runs itself, because Apache Kafka takes long to start.
func splitPeerSteps(chosen []step) (own []step, peers step) {
	var names, patterns []string
	for _, s := range chosen {
		if s.module != peersModule {
			own = append(own, s)
		} else {
			names, patterns = addOnce(names, s.section), append(patterns, s.bench)
		}
	}
	return own, step{strings.Join(names, ","), peersModule, strings.Join(patterns, "|^Benchmark"), "1x"}
}
