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

	"github.com/brokersim/brokersim/internal/base/wording"
	"github.com/brokersim/brokersim/internal/search/exact"
	"github.com/brokersim/brokersim/internal/search/explore"
)

// This file writes the output of a failed Explore or Replay: the story's failure, the faults, the call of Replay, and
// the viewer's file.

// failSearch ends the test with the result of a search that has found a failure.
func (p *player) failSearch(result explore.Result) {
	o := result.Shrunk
	if len(o.Schedule.Faults) == 0 || o.Failures[0].Usage {
		p.failWithoutFaults(o, result.Timeout())
	}
	summary := fmt.Sprintf("Run %d failed with %s; ", result.Number, wording.Plural(len(result.Found.Injected()), "fault"))
	switch {
	case o.Fatal:
		summary += "this process cannot repeat it to find those that matter"
	case p.expired(true):
		summary += fmt.Sprintf("the test's deadline has stopped their reduction at %d", len(o.Injected()))
	default:
		summary += fmt.Sprintf("%s reduced them to %d", wording.Plural(result.ShrinkRuns, "more run"), len(o.Injected()))
	}
	printed := o.Schedule
	if !exact.Enabled() { // with the overlay, even a fault that is skipped changes the order of the goroutines
		printed.Faults = o.Injected()
	}
	shown, repetition := p.repeat(o, result.Timeout())
	p.fail(shown, "", summary+". To run it again:\n\n"+p.replayCall(printed)+"\n", repetition)
}

// failWithoutFaults ends the test of a story that needs no fault to fail.
func (p *player) failWithoutFaults(o explore.Outcome, timeout time.Duration) {
	if o.Failures[0].Usage {
		p.fail(explore.Outcome{Failures: o.Failures[:1]}, "")
	}
	shown, repetition := p.repeat(o, timeout)
	p.fail(shown, "the story fails without any fault:", "To run it again:\n\n"+p.replayCall(o.Schedule)+"\n", repetition, logOf(shown))
}

// failReplay ends the test with a run of Replay that has failed.
func (p *player) failReplay(failed explore.Outcome) {
	if len(failed.Schedule.Faults) == 0 || failed.Failures[0].Usage {
		p.failWithoutFaults(failed, explore.MaxLength)
	}
	if !failed.Fatal {
		if plain := p.play(explore.Schedule{Seed: failed.Schedule.Seed}, explore.MaxLength, ""); plain.Failed() {
			p.failWithoutFaults(plain, explore.MaxLength)
		}
	}
	shown, repetition := p.repeat(failed, explore.MaxLength)
	p.fail(shown, "", fmt.Sprintf("The seed of this run was %d.", shown.Schedule.Seed), repetition, logOf(shown))
}

// maxTimeline is how many lines of a run's timeline follow its failure.
const maxTimeline = 20

// fail ends the test. It prints the heading, then the run's failures, explanation, timeline and programs, and then the other paragraphs.
func (p *player) fail(o explore.Outcome, heading string, paragraphs ...string) {
	lines := []string{heading}
	for _, f := range o.Failures {
		lines = append(lines, f.String())
	}
	if n := len(o.Timeline); n > maxTimeline {
		o.Timeline = slices.Concat(o.Timeline[:maxTimeline/2], []string{"     ..."}, o.Timeline[n-maxTimeline/2:])
	}
	lines = append(lines, o.Panic) // the timeline and the output may not reach back to it
	lines = append(lines, o.Hints...)
	if e := o.Explanation; e != nil && e.Record != nil {
		lines = append(lines, e.Text()...)
		if len(o.Timeline) == 0 || len(o.Injected()) == 1 && !slices.ContainsFunc(o.Timeline[1:], isNoStart) {
			o.Timeline = nil // the explanation has all of it
		} else {
			lines = append(lines, "All faults and restarts:")
		}
	}
	for _, line := range slices.Concat(lines, o.Timeline, describePrograms(o.Programs, true), paragraphs) {
		if line != "" {
			fmt.Fprintln(p.t.Output(), line)
		}
	}
	p.t.FailNow()
}

func isNoStart(line string) bool { return !strings.HasSuffix(line, " starts again") }

// How many lines of each program's output, and how many of its waits, follow a failure.
const (
	maxShownOutput = 15
	maxShownWaits  = 6
)

// describePrograms returns what the programs have printed, and where they wait. If brief is true, it returns only the end of
// the output and the likeliest waits.
func describePrograms(programs []explore.ProgramReport, brief bool) (lines []string) {
	for _, p := range programs {
		output, waits := p.Output, p.Waits
		if brief {
			output, waits = output[max(0, len(output)-maxShownOutput):], waits[:min(p.Likely, maxShownWaits)]
		}
		if len(output) > 0 {
			lines = append(lines, fmt.Sprintf("%s has printed%s:", p.Name, omitted(len(p.Output)-len(output), "earlier line")))
			lines = append(lines, output...)
		}
		if len(waits) > 0 {
			lines = append(lines, fmt.Sprintf("%s waits here%s:", p.Name, omitted(len(p.Waits)-len(waits), "other place")))
		}
		for _, w := range waits {
			lines = append(lines, "  "+w.Text)
		}
	}
	return lines
}

func omitted(n int, noun string) string {
	if n == 0 {
		return ""
	}
	return " (without " + wording.Plural(n, noun) + ")"
}

// savePrograms writes all that is known of the programs to a file in dir. It returns a line that names the file, or "" if the
// failure itself shows everything.
func savePrograms(dir string, programs []explore.ProgramReport) string {
	all, file := describePrograms(programs, false), filepath.Join(dir, "programs.txt")
	if slices.Equal(all, describePrograms(programs, true)) || os.WriteFile(file, []byte(strings.Join(all, "\n")+"\n"), 0o644) != nil {
		return ""
	}
	return fmt.Sprintf("The programs' whole output and all their goroutines are in %s.\n", file)
}

func logOf(o explore.Outcome) string {
	if len(o.Log) == 0 {
		return ""
	}
	return "\nThe log of the run:\n" + strings.Join(o.Log, "\n")
}

// replayCall returns Go code that runs the story under the schedule.
func (p *player) replayCall(s explore.Schedule) string {
	name := "yourStory" // for a function literal or a method
	if f := runtime.FuncForPC(reflect.ValueOf(p.story).Pointer()); f != nil {
		if _, function, _ := strings.Cut(path.Base(f.Name()), "."); !strings.Contains(function, ".") {
			name = function
		}
	}
	return fmt.Sprintf("\tbrokertest.Replay(t, %s, `\n\t\t%s`)", name, strings.ReplaceAll(s.String(), "\n", "\n\t\t"))
}

// repeat runs a failed schedule again. It returns the run that the page shows, or else the failed one, and the lines that name
// the page and say how well the failure repeats.
func (p *player) repeat(failed explore.Outcome, timeout time.Duration) (explore.Outcome, string) {
	if failed.Fatal || failed.Crashed {
		return failed, ""
	}
	var second exact.Report
	if exact.Enabled() {
		second = p.play(failed.Schedule, timeout, "").Steps
	}
	exactness := exact.Compare(failed.Steps, second)
	shown, err := p.record(failed, timeout)
	var text strings.Builder
	switch {
	case err != nil:
		return failed, fmt.Sprintf("The viewer's file cannot be saved: %v", err)
	case shown.attempts == 0:
		return failed, fmt.Sprintf("It did not fail again in %d attempts, so there is no file for the viewer; %s.", replaySeeds, exactness)
	case shown.page != "":
		fmt.Fprintf(&text, "To step through it, open %s in a browser.\n", shown.page)
		text.WriteString(savePrograms(filepath.Dir(shown.page), shown.outcome.Programs))
	}
	return shown.outcome, text.String() + fmt.Sprintf("It failed again at attempt %d; %s.", shown.attempts, exactness)
}

// A recording is a repetition of a failed run, with the viewer and a history.
type recording struct {
	attempts int    // 0 if none has failed
	page     string // the viewer's file, if the run had a cluster
	outcome  explore.Outcome
}

// record runs a failed schedule with the seeds that Replay would use, until it fails at the same check.
func (p *player) record(failed explore.Outcome, timeout time.Duration) (r recording, err error) {
	dir, err := p.artifactDir()
	if err != nil {
		return r, err
	}
	for i := range replaySeeds {
		again := p.play(explore.Schedule{Seed: failed.Schedule.Seed + uint64(i), Faults: failed.Schedule.Faults}, timeout, dir)
		if again.FailsLike(failed) {
			r.attempts, r.outcome = i+1, again
			break
		}
		if again.Fatal {
			return r, fmt.Errorf("its run has failed differently: %v", again.Failures[len(again.Failures)-1])
		}
	}
	if page := filepath.Join(dir, "page.html"); r.attempts > 0 && fileExists(page) {
		r.page = page
	} else if !keepsArtifacts(p.t) {
		err = os.RemoveAll(dir)
	}
	return r, err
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
