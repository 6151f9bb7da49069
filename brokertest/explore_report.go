package brokertest

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/brokersim/brokersim/internal/exact"
	"github.com/brokersim/brokersim/internal/explore"
)

// This file writes the output of a failed Explore or Replay: the story's failure, the faults, the call of Replay, and
// the viewer's file.

// failSearch ends the test with the result of a search that has found a failure.
func (p *player) failSearch(result explore.Result) {
	o := result.Shrunk
	if len(o.Schedule.Faults) == 0 {
		p.failWithoutFaults(o, result.Timeout())
	}
	summary := fmt.Sprintf("Run %d failed with %s; ", result.Number, plural(len(result.Found.Injected()), "fault"))
	if o.Fatal {
		summary += "it cannot be repeated in this process to remove those that do not matter"
	} else {
		summary += fmt.Sprintf("%s reduced them to %d", plural(result.ShrinkRuns, "more run"), len(o.Injected()))
	}
	p.fail(o, "", summary+". To run it again:\n\n"+p.replayCall(o.Schedule)+"\n", p.repeat(played{Outcome: o}, result.Timeout()))
}

// failWithoutFaults ends the test of a story that needs no fault to fail.
func (p *player) failWithoutFaults(o explore.Outcome, timeout time.Duration) {
	if o.Failures[0].Text == missingTag {
		p.fail(explore.Outcome{Failures: o.Failures}, "")
	}
	p.fail(o, "the story fails without any fault:", "To run it again:\n\n"+p.replayCall(o.Schedule)+"\n", p.repeat(played{Outcome: o}, timeout), logOf(o))
}

// failReplay ends the test with a run of Replay that has failed.
func (p *player) failReplay(failed played) {
	if len(failed.Schedule.Faults) == 0 || failed.Failures[0].Text == missingTag {
		p.failWithoutFaults(failed.Outcome, explore.MaxLength)
	}
	if !failed.Fatal {
		if plain := p.play(explore.Schedule{Seed: failed.Schedule.Seed}, explore.MaxLength, ""); plain.Failed() {
			p.failWithoutFaults(plain.Outcome, explore.MaxLength)
		}
	}
	p.fail(failed.Outcome, "", fmt.Sprintf("The seed of this run was %d.", failed.Schedule.Seed), p.repeat(failed, explore.MaxLength), logOf(failed.Outcome))
}

// maxTimeline is how many lines of a run's timeline follow its failure.
const maxTimeline = 20

// fail ends the test. It prints the heading, the run's failures and its timeline, and then the other paragraphs.
func (p *player) fail(o explore.Outcome, heading string, paragraphs ...string) {
	lines := []string{heading}
	for _, f := range o.Failures {
		lines = append(lines, f.String())
	}
	if n := len(o.Timeline); n > maxTimeline {
		o.Timeline = slices.Concat(o.Timeline[:maxTimeline/2], []string{"     ..."}, o.Timeline[n-maxTimeline/2:])
	}
	for _, line := range slices.Concat(lines, o.Timeline, paragraphs) {
		if line != "" {
			fmt.Fprintln(p.t.Output(), line)
		}
	}
	p.t.FailNow()
}

func logOf(o explore.Outcome) string {
	if len(o.Log) == 0 {
		return ""
	}
	return "\nThe log of the run:\n" + strings.Join(o.Log, "\n")
}

// replayCall returns Go code that runs the story under the schedule.
func (p *player) replayCall(s explore.Schedule) string {
	name := "story" // for a function literal or a method
	if f := runtime.FuncForPC(reflect.ValueOf(p.story).Pointer()); f != nil {
		if _, function, _ := strings.Cut(path.Base(f.Name()), "."); !strings.Contains(function, ".") {
			name = function
		}
	}
	return fmt.Sprintf("\tbrokertest.Replay(t, %s, `\n\t\t%s`)", name, strings.ReplaceAll(s.String(), "\n", "\n\t\t"))
}

// repeat runs a failed schedule again, with the seeds that Replay would use, until it fails at the same check. That run saves
// the viewer's file. repeat returns the text that names the file and says how well the failure repeats.
func (p *player) repeat(failed played, timeout time.Duration) string {
	if failed.Fatal {
		return ""
	}
	dir, err := p.artifactDir()
	if err != nil {
		return fmt.Sprintf("The viewer's file cannot be saved: %v", err)
	}
	s, tries := failed.Schedule, uint64(0)
	for ; tries < replaySeeds && (tries == 0 || !p.expired(true)); tries++ {
		again := p.play(explore.Schedule{Seed: s.Seed + tries, Faults: s.Faults}, timeout, dir)
		if again.Fatal {
			break
		}
		if !again.FailsLike(failed.Outcome) {
			continue
		}
		text := ""
		if page := filepath.Join(dir, "page.html"); fileExists(page) {
			text = fmt.Sprintf("To step through it, open %s in a browser.\n", page)
		}
		return text + fmt.Sprintf("It failed again at attempt %d; %s.", tries+1, p.exactness(again, timeout, dir))
	}
	return fmt.Sprintf("It did not fail again in %s, so there is no file for the viewer; %s.",
		plural(int(tries), "attempt"), p.exactness(p.play(s, timeout, ""), timeout, ""))
}

// exactness says whether a second run of the same schedule takes the same steps.
func (p *player) exactness(first played, timeout time.Duration, artifactDir string) string {
	if !exact.Enabled() {
		return exact.Compare(exact.Report{}, exact.Report{})
	}
	return exact.Compare(first.steps, p.play(first.Schedule, timeout, artifactDir).steps)
}

// artifactDir returns a directory for the viewer's file that remains after the test.
func (p *player) artifactDir() (string, error) {
	if keepsArtifacts(p.t) {
		return p.t.ArtifactDir(), nil
	}
	return os.MkdirTemp("", "brokersim-")
}

func fileExists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}
