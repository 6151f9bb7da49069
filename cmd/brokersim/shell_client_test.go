package main

import (
	"regexp"
	"testing"
)

func TestShell_RunsSubcommandsWatchesAndQuits(t *testing.T) {
	s := start(t, "--coordinators 1")
	s.out.waitFor(t, "you can type")
	s.send(t, "Topic create orders\nproduce orders 'one  pizza'\nconsume orders")
	s.out.waitFor(t, "one  pizza")
	s.send(t, "watch orders")
	s.out.waitFor(t, "── replicas")
	s.send(t, "produce orders another")
	s.out.waitFor(t, "── replicas")
	s.send(t, "help topic create")
	s.out.waitFor(t, "--partitions")
	s.send(t, "help")
	s.out.waitFor(t, "consume ...")
	s.send(t, "topik list")
	s.errs.waitFor(t, `did you mean "topic"?`)
	s.send(t, "quit")
	s.out.waitFor(t, "stopping")
	s.end(t)
	events := regexp.MustCompile(`(?m)^ *[0-9.]+ m?s .*`) // in a pipe each is one line, however long
	requireFits(t, events.ReplaceAllString(s.out.String(), ""))
}
