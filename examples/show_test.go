package examples

import (
	"bytes"
	"context"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/docs"
	"github.com/brokersim/brokersim/examples/internal/story"
	"github.com/brokersim/brokersim/internal/dev/testmain"
)

var shortExample = Example{"short", "", func(_ context.Context, out io.Writer, _ ...brokersim.Option) (story.Outcome, error) {
	narrator := story.NewNarrator(out)
	narrator.Heading("cause")
	narrator.Say("effect on the ISR")
	return story.Verdict{}, nil
}}

func TestShow_StepWaitsForEnterBeforeEachOutcome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		in, keys := io.Pipe()
		defer keys.Close()
		ctx, interrupt := context.WithCancel(t.Context())
		played := make(chan error, 1)
		go func() { played <- (&Show{In: in, Out: &out, Aside: io.Discard, step: true}).Play(ctx, shortExample) }()
		synctest.Wait()
		require.Equal(t, "\n── cause\n", out.String())
		io.WriteString(keys, "\n")
		synctest.Wait()
		interrupt()
		require.ErrorIs(t, <-played, context.Canceled)
		require.Equal(t, "\n── cause\n    0.0 ms  effect on the ISR\n", out.String())
	})
}

func TestShow_SlowDelaysOnlyTheOutput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		began := time.Now()
		require.NoError(t, (&Show{Out: &out, Aside: &out, slow: true}).Play(t.Context(), shortExample))
		require.Greater(t, time.Since(began), time.Second)
		require.Contains(t, out.String(), " 0.0 ms  effect")
		require.Contains(t, out.String(), "words:  ISR")
	})
}

// A slowPresenter is an input that presses Enter once an hour.
type slowPresenter struct{ pressed int }

func (s *slowPresenter) Read(p []byte) (int, error) {
	time.Sleep(time.Hour)
	s.pressed++
	return copy(p, "\n"), nil
}

func TestEveryExample_SurvivesLongPausesAndFits100Columns(t *testing.T) {
	for _, e := range All {
		t.Run(e.Name, func(t *testing.T) {
			if e.Name != "unclean" {
				testmain.OnlyFullRun(t)
			}
			brokertest.Virtual(t, func(t *testing.T) {
				var out bytes.Buffer
				teacher := &slowPresenter{}
				show := Show{In: teacher, Out: &out, Aside: io.Discard, step: true, slow: true}
				require.NoError(t, show.Play(t.Context(), e, brokersim.InMemoryClients()), &out)
				require.GreaterOrEqual(t, teacher.pressed, 3)
				require.Zero(t, e.main([]string{"-h"}, nil, &out, &out))
				for line := range strings.SplitSeq(out.String(), "\n") {
					require.LessOrEqual(t, len([]rune(line)), 100, line)
				}
			})
		})
	}
}

func TestTheGlossaryNamesExamples(t *testing.T) {
	require.NotEmpty(t, docs.Glossary())
	for _, entry := range docs.Glossary() {
		require.True(t, entry.Demo == "" || slices.ContainsFunc(All, func(e Example) bool { return e.Name == entry.Demo }), entry)
	}
}
