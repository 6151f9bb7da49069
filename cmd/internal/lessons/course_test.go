package lessons

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/brokertest"
)

func TestRecord_FailsIfAScreenIsUntrue(t *testing.T) {
	for want, script := range map[string][]step{
		`the screen "Wrong": log1=AB is not true: the cluster has log1=A`: {screen{Title: "Wrong", facts: "leader=1 log1=AB"}},
		"leader=2 is not true":       {screen{facts: "leader=1"}, samePicture{facts: "leader=2"}},
		"before the timeout ran out": {crash(1), restartSoon(), screen{facts: "broker1=killed", timeout: brokerTimeout()}},
		`uses "ISR" before it is`:    {screen{Text: "It is in sync.", facts: "leader=1"}},
		"may explain only one term":  {screen{Text: "A *record* has an *offset*.", facts: "leader=1"}},
	} {
		t.Run(want, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				start := []step{setup{replicas: []int32{1, 2}}, producer{acks: "all"}.write(1)}
				_, err := record(t.Context(), []Lesson{{script: append(start, script...)}})
				require.ErrorContains(t, err, want)
			})
		})
	}
}

// restartSoon starts broker 1 two seconds from now.
func restartSoon() action {
	return func(_ context.Context, s *stage) error {
		time.AfterFunc(2*time.Second, func() { s.cluster.Broker(1).Start() })
		return nil
	}
}

func TestCheck_RejectsFactsThatSayNothing(t *testing.T) {
	require.ErrorContains(t, State{}.check("log3="), "the cluster has no log3")
	require.ErrorContains(t, State{}.check(""), "no fact is listed")
}

func TestQuestions_HaveOneAnswerAndDoNotGiveItAway(t *testing.T) {
	asked, positions := map[string]bool{}, map[int]int{}
	for _, l := range syllabus() {
		before := len(asked)
		for _, s := range l.script {
			var q *question
			switch s := s.(type) {
			case screen:
				q = s.Question
			case samePicture:
				q = s.Question
			}
			if q == nil {
				continue
			}
			require.False(t, asked[q.Ask], "the page stores answers by their question: %s", q.Ask)
			asked[q.Ask] = true
			rights := 0
			for i, c := range q.Choices {
				require.NotEmpty(t, c.Why, c.Text)
				if c.Right {
					rights++
					positions[i]++
					require.NotContains(t, strings.ToLower(q.Hint), strings.ToLower(c.Text))
				}
			}
			require.Equal(t, 1, rights, q.Ask)
		}
		require.GreaterOrEqual(t, len(asked)-before, 3, l.Title)
	}
	for position, n := range positions {
		require.Less(t, n, len(asked)/2, "choice %d is right too often", position+1)
	}
}
