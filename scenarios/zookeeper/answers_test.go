package zookeeper

import (
	"net"
	"os"
	"strings"
	"testing"
)

func TestResponsesMatchZooKeeper(t *testing.T) {
	runScenario(t, func(s *scenario) {
		script, err := os.ReadFile("testdata/answers.txt")
		s.NoError(err)
		p, lines := NewPlayer(func() net.Conn { return s.dial(2) }), strings.Split(string(script), "\n")
		for i, line := range lines {
			request, want, is := strings.Cut(line, Arrow)
			if !is {
				continue
			}
			if difference, differs := strings.CutPrefix(lines[i+1], "\there: "); differs {
				ours, reason, _ := strings.Cut(difference, " # ")
				s.True(ours != want && reason != "", "line %d must differ from ZooKeeper's response and give a reason", i+2)
				want = ours
			}
			if got := p.Play(request); got != want {
				s.t.Errorf("line %d: %s\nwant %s\ngot  %s", i+1, request, want, got)
			}
		}
	})
}
