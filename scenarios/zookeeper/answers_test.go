package zookeeper

import (
	"net"
	"os"
	"strings"
	"testing"
)

func TestAnswersAreZooKeepers(t *testing.T) {
	tell(t, func(s *story) {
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
				s.True(ours != want && reason != "", "line %d is no difference with a reason", i+2)
				want = ours
			}
			if got := p.Play(request); got != want {
				s.t.Errorf("line %d: %s\nwant %s\ngot  %s", i+1, request, want, got)
			}
		}
	})
}
