//go:build synctests

package examples

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/testmain"
	"github.com/brokersim/brokersim/page"
)

// Every run of every example has a name, chapters and no member ids. Its narration is that of the terminal, and its
// scoreboard ends with the figures of its verdict.
func TestEveryExample_ShowsItsNarrationAndVerdictInTheViewer(t *testing.T) {
	figure, said := regexp.MustCompile(`=(\d+)\b`), regexp.MustCompile(`(?m)^── (.*)$`)
	for _, e := range All {
		if e.Name == "find-the-bug" {
			continue // it shows the runs of a test, which have no narration
		}
		t.Run(e.Name, func(t *testing.T) {
			if e.Name != "unclean" && e.Name != "orders" {
				testmain.OnlyFullRun(t)
			}
			recorder := page.New(e.Shows)
			var out bytes.Buffer
			brokertest.Virtual(t, func(t *testing.T) {
				_, err := e.Run(t.Context(), &out, recorder.Option(), brokersim.InMemoryClients())
				require.NoError(t, err)
			})
			html, err := recorder.Page(nil)
			require.NoError(t, err)
			_, data, _ := strings.Cut(string(html), `id="recording">`)
			var recording struct {
				Runs []struct {
					Name  string
					Lines []struct {
						Kind, Say string
						Set       struct{ Score []struct{ N int } }
					}
				}
			}
			require.NoError(t, json.NewDecoder(strings.NewReader(data)).Decode(&recording))
			verdicts, chapters := 0, 0
			for n, run := range recording.Runs {
				require.NotEmpty(t, run.Name)
				printed := e.Name != "consumer-group" || n == 0 // it prints its comparison of protocols only as a table
				var score []struct{ N int }
				for _, l := range run.Lines {
					if l.Set.Score != nil {
						score = l.Set.Score
					}
					if strings.HasPrefix(l.Kind, "group.") {
						require.NotRegexp(t, `-[\w-]{22}`, l.Say)
					}
					if l.Kind == "story.chapter" && printed && said.MatchString(out.String()) {
						require.Contains(t, out.String(), "── "+l.Say+"\n")
					}
					if chapters += strings.Count(l.Kind, "story.chapter"); l.Kind == "story.verdict" {
						verdicts++
						require.NotEmpty(t, score)
						for i, count := range score {
							require.Equal(t, figure.FindAllStringSubmatch(l.Say, -1)[i][1], fmt.Sprint(count.N), l.Say)
						}
					}
				}
			}
			require.Positive(t, verdicts)
			require.Positive(t, chapters)
		})
	}
}
