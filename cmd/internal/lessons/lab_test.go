//go:build synctests

package lessons

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/brokertest"
)

// Each task is solved by the last button of its solution, and not by an attempt that comes close.
func TestLab_ChecksTheGoalOfEachTask(t *testing.T) {
	attempts := map[string]struct{ miss, solution string }{
		"log":          {"Send a record, Read all records", "Block copying to broker 2, Send a record, Read all records"},
		"failover":     {"Crash broker 1, Start broker 1", "Crash broker 1, Crash broker 2, Start broker 1, Start broker 2"},
		"acks":         {"Send with acks=1", "Crash broker 2, Crash broker 3, Send with acks=all, Send with acks=1"},
		"stale-leader": {"Cut off broker 1, Send with acks=all, Repair the network", "Cut off broker 1, Send with acks=1, Repair the network"},
		"unclean":      {"Crash broker 1, Send with acks=all", "Crash broker 2, Send with acks=all, Crash broker 1, Start broker 2"},
		"consumers":    {"Ann reads a record, Ann processes it, Ann saves her position, Crash Ann", "Ann reads a record, Ann saves her position, Crash Ann"},
	}
	for _, l := range syllabus() {
		t.Run(l.ID, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				var lab Lab
				defer lab.Close()
				reached := func(request, argument string) bool {
					text, err := lab.Respond(t.Context(), request, argument)
					require.NoError(t, err, argument)
					var p progress
					require.NoError(t, json.Unmarshal(text, &p))
					return p.Reached
				}
				attempt := func(buttons string) (done bool) {
					done = reached("start", l.ID)
					for label := range strings.SplitSeq(buttons, ", ") {
						require.False(t, done, "before %q of %q", label, buttons)
						reached("press", label)
						time.Sleep(5 * time.Second)
						done = reached("state", "")
					}
					return done
				}
				require.False(t, attempt(attempts[l.ID].miss))
				require.True(t, attempt(attempts[l.ID].solution))
			})
		})
	}
}

func TestLab_ExplainsWrongRequests(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		var lab Lab
		defer lab.Close()
		for _, c := range [][3]string{
			{"state", "", "no task is running"}, {"start", "nine", `there is no lesson "nine"`}, {"start", "failover", ""},
			{"press", "Explode", `no button "Explode"`}, {"jump", "", `no request "jump"`},
			{"press", "Crash broker 1", ""}, {"press", "Crash broker 1", "broker 1 is not running"},
			{"stop", "", ""}, {"press", "Start broker 1", "no task is running"},
		} {
			if _, err := lab.Respond(t.Context(), c[0], c[1]); c[2] == "" {
				require.NoError(t, err)
			} else {
				require.ErrorContains(t, err, c[2])
			}
		}
	})
}
