package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAScriptUsesTheVerbsWatchesAndQuits(t *testing.T) {
	s := start(t, "--coordinators 1")
	s.out.hear(t, "you can type")
	s.say(t, "Topic create orders\nproduce orders 'one  pizza'\nconsume orders")
	s.out.hear(t, "one  pizza")
	s.say(t, "watch orders")
	s.out.hear(t, "── replicas")
	s.say(t, "produce orders another")
	s.out.hear(t, "── replicas")
	s.say(t, "help topic create")
	s.out.hear(t, "--partitions")
	s.say(t, "help")
	s.out.hear(t, "consume ...")
	s.say(t, "topik list")
	s.errs.hear(t, `did you mean "topic"?`)
	s.say(t, "quit")
	s.out.hear(t, "stopping")
	s.end(t)
	events := regexp.MustCompile(`(?m)^ *[0-9.]+ m?s .*`) // in a pipe each is one line, however long
	requireFits(t, events.ReplaceAllString(s.out.String(), ""))
}

func FuzzQuotedTextStaysAsTyped(f *testing.F) {
	f.Add(`{"a": "b  c"}`)
	f.Add("")
	f.Add("it's")
	f.Fuzz(func(t *testing.T, text string) {
		words, err := splitWords(` {"a":1}  '` + text + `' --key="a b"`)
		if !strings.Contains(text, "'") {
			require.NoError(t, err)
			require.Equal(t, []string{`{"a":1}`, text, "--key=a b"}, words)
		}
	})
}
