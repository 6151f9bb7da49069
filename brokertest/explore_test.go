package brokertest

import (
	"context"
	"log"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/internal/search/exact"
)

// transfers is a story whose program moves money in two steps. onRestart, if not nil, is called when the program finds that
// it was interrupted between them. It uses no client, so that its runs are cheap and always alike.
func transfers(r *Run, onRestart func()) {
	r.Start(small()...)
	var debits, credits atomic.Int32
	<-r.Go("bank", func(_ context.Context, p *Program) error {
		if debits.Load() != credits.Load() && onRestart != nil {
			onRestart()
		}
		for credits.Load() < 5 {
			time.Sleep(100 * time.Millisecond)
			if p.Do("debit", func() { debits.Add(1) }) != nil || p.Do("credit", func() { credits.Add(1) }) != nil {
				break
			}
		}
		return nil
	})
	r.Calm()
	if lost := debits.Load() - credits.Load(); lost != 0 {
		r.Errorf("lost transfers: %d", lost)
	}
}

func bank(r *Run) { transfers(r, nil) }

const crashBetweenSteps = `when bank does credit #\d: crash bank for \S+`

// searches are tests that run in a child process, each with a pattern for the output that follows its name.
var searches = map[string]struct {
	test   func(*testing.T)
	args   []string
	env    string
	passes bool
	want   string
}{
	"a bug": {test: func(t *testing.T) { Explore(t, bank) },
		want: `^ *explore_test.go:\d+: lost transfers: \d\n +\d+\.\d+s  ` + crashBetweenSteps + `\n.*bank starts again\n` +
			` *Run \d+ failed with \d faults?; \d+ more runs? reduced them to 1. To run it again:\s+` +
			"brokertest.Replay\\(t, bank, `\\s+seed \\d+\\s+when bank does credit #\\d: crash bank for 100ms`\\)\\s+" +
			`To step through it, open (\S+page.html) in a browser.\n *It failed again at attempt 1; the replay was`},
	"a bug, in parallel": {test: func(t *testing.T) { Explore(t, bank, Parallel(), Only("crash")) }, env: "GOMAXPROCS=4",
		want: `^ *explore_test.go:\d+: lost transfers`},
	"no bug": {test: func(t *testing.T) { Explore(t, bank, Runs(3), Without("crash")) }, args: []string{"-test.v"}, env: "BROKERSIM_RUNS=7", passes: true,
		want: `^ *explore_test.go:\d+: 7 runs passed in \S+, with \d+ faults: [1-9]\d* in programs, \d+ in brokers, \d+ in the coordinator\n.*warning: in no run did bank connect.*\n.*not tried: .*Rejections.*\n--- PASS`},
	"progress": {test: func(t *testing.T) { progressInterval = 0; Explore(t, bank, Runs(2), Only("pause")) }, passes: true,
		want: `1 of 2 runs have passed, with \d faults?\n.*2 of 2 runs have passed`},
	"the deadline": {test: func(t *testing.T) { Explore(t, bank, Runs(1e9), Only("pause")) }, args: []string{"-test.timeout=10s"}, passes: true,
		want: `warning: the search stopped after \d+ of 1000000000 runs, because the test's deadline is near`},
	"no fault takes place": {test: func(t *testing.T) { Explore(t, func(r *Run) { r.Start(small()...) }, Runs(2), Only("crash")) }, passes: true,
		want: `warning: no fault took place`},
	"an idle program": {test: func(t *testing.T) {
		Explore(t, func(r *Run) {
			r.Start(small()...)
			<-r.Go("cook", func(context.Context, *Program) error { time.Sleep(time.Second); return nil })
		}, Runs(2))
	}, passes: true, want: `warning: in no run did cook produce, commit, call a program or call Do before Calm`},

	"no fault is needed": {test: func(t *testing.T) {
		Explore(t, func(r *Run) { r.Start(small()...); r.Log("a hint"); r.Error("wrong") })
	},
		want: `(?s)^ *the story fails without any fault:\n *explore_test.go:\d+: wrong\n.*a hint`},
	"a skip":           {test: func(t *testing.T) { Explore(t, func(r *Run) { r.Skip("no database") }) }, args: []string{"-test.v"}, passes: true, want: `no database\n--- SKIP`},
	"an unknown fault": {test: func(t *testing.T) { Explore(t, bank, Only("crsah")) }, want: `Only: there is no fault "crsah".*did you mean "crash"`},
	"no fault is left": {test: func(t *testing.T) { Explore(t, bank, Only()) }, want: `leave no fault`},
	"no run":           {test: func(t *testing.T) { Explore(t, bank, Runs(0)) }, want: `at least one run`},
	"bad runs":         {test: func(t *testing.T) { Explore(t, bank) }, env: "BROKERSIM_RUNS=many", want: `BROKERSIM_RUNS is "many"; set it to a number`},
	"inside Virtual":   {test: func(t *testing.T) { Virtual(t, func(t *testing.T) { Explore(t, bank) }) }, want: `call them outside Virtual`},
	"the real test": {test: func(t *testing.T) { Explore(t, func(r *Run) { transfers(r, func() { t.Error("interrupted") }) }) },
		want: `(?s)used the \*testing.T instead of its Run.*` + crashBetweenSteps},

	"a client of the real test": {test: func(t *testing.T) { Explore(t, func(r *Run) { franz.Client(t, r.Start(small()...)) }) },
		want: `^ *explore_test.go:\d+: this call runs in virtual time, but has got the \*testing.T from outside it; in a story pass r`},

	"a panic in another goroutine": {test: func(t *testing.T) {
		Explore(t, func(r *Run) { transfers(r, func() { go panic("unbalanced"); select {} }) })
	}, want: `(?s)panic: unbalanced.*the process ended during this run:.*` + crashBetweenSteps},
	"an exit": {test: func(t *testing.T) { Explore(t, func(r *Run) { transfers(r, func() { log.Fatal("unbalanced") }) }) },
		want: `(?s)unbalanced.*the process ended during this run:.*` + crashBetweenSteps},
	"a mutex": {test: func(t *testing.T) {
		watchdogInterval = 100 * time.Millisecond
		var mu sync.Mutex
		Explore(t, func(r *Run) { transfers(r, func() { mu.Lock(); mu.Lock() }) })
	}, want: `(?s)virtual time stands still: goroutine \d+ waits for a mutex.*explore_test.go.*` + crashBetweenSteps},
	"a server before Start": {test: func(t *testing.T) {
		watchdogInterval = 100 * time.Millisecond
		Explore(t, func(r *Run) { httptest.NewServer(nil); r.Start(small()...); time.Sleep(time.Second) })
	}, want: `(?s)waits for a real socket.*start the server after Start`},
	"a loop that never waits": {test: func(t *testing.T) {
		watchdogInterval = 100 * time.Millisecond
		var stop atomic.Bool
		Explore(t, func(r *Run) {
			transfers(r, func() {
				for !stop.Load() {
				}
			})
		})
	}, want: `(?s)the run has made no progress.*goroutine \d+ never waits.*explore_test.go.*` + crashBetweenSteps},

	"a loop of requests that never waits": {test: func(t *testing.T) {
		watchdogInterval = 200 * time.Millisecond
		Replay(t, func(r *Run) {
			r.Start(small()...)
			<-r.Go("cook", func(ctx context.Context, p *Program) error {
				for cl := franz.Client(r, p); ; {
					_ = cl.Ping(ctx)
				}
			})
		}, "")
	}, want: `the run has made no progress.*virtual time stands still, because a loop never waits: "cook sends \w+"`},

	"a loop of requests that lasts as long as a fault": {test: func(t *testing.T) {
		Explore(t, func(r *Run) {
			c := r.Start(small()...)
			<-r.Go("cook", func(ctx context.Context, p *Program) error {
				cl := franz.Client(r, p)
				for range 10 {
					for busy := true; busy; busy = len(c.Snapshot().Faults) > 0 {
						_ = cl.Ping(ctx)
					}
					time.Sleep(time.Millisecond)
				}
				return nil
			})
		}, Runs(1), Only("slow-disk"))
	}, passes: true, want: `warning: cook has sent requests without waiting`},

	"a loop that ignores the end of the story": {test: func(t *testing.T) {
		watchdogInterval = 100 * time.Millisecond
		Replay(t, func(r *Run) {
			r.Start(small()...)
			r.Go("cook", func(ctx context.Context, _ *Program) error {
				for {
					<-ctx.Done()
				}
			})
		}, "")
	}, want: `(?s)the run has made no progress.*goroutine \d+ never waits.*explore_test.go`},

	"a replay that fails": {test: func(t *testing.T) { Replay(t, bank, "seed 5\nwhen bank does credit #2: crash bank for 1s") },
		want: `(?s)^ *explore_test.go:\d+: lost transfers: 1\n.*The seed of this run was 5.*The log of the run:.*bank is killed`},
	"a replay that passes": {test: func(t *testing.T) { Replay(t, bank, "when bank does debit #2: crash bank for 1s") }, passes: true, want: `^PASS\n`},
	"a replay that does not fit": {test: func(t *testing.T) {
		Replay(t, bank, "at 0s: kill broker-1 for 1s\nwhen bank does debit #9: crash bank for 1s")
	},
		want: `lacked 1 fault:\s+"when bank does debit #9: crash bank for 1s": the last occurrence before Calm was #5\nFAIL`},
	"a replay that needs no fault": {test: func(t *testing.T) { Replay(t, func(r *Run) { r.Fatal("wrong") }, "at 0s: kill broker-1 for 1s") },
		want: `^ *the story fails without any fault:`},
	"a replay that cannot be parsed": {test: func(t *testing.T) { Replay(t, bank, "seed 1\nat 1s: kill bank for 1s") }, want: `line 2 of the schedule`},

	"the tag": {test: func(t *testing.T) {
		Explore(t, func(r *Run) {
			r.Start(small(brokersim.Topic("orders", 1, 1))...)
			<-r.Go("cook", func(ctx context.Context, p *Program) error {
				franz.Client(r, p, kgo.ConsumerGroup("kitchen"), kgo.ConsumeTopics("orders")).PollFetches(ctx)
				return nil
			})
		})
	}, want: `^ *run this test with "go test -tags synctests"[^\n]*\nFAIL`},
}

func TestExplore_Output(t *testing.T) {
	const variable = "BROKERTEST_SEARCH"
	if s, child := searches[os.Getenv(variable)]; child {
		s.test(t)
		return
	}
	t.Parallel()
	top := t.Name()
	for name, s := range searches {
		t.Run(name, func(t *testing.T) {
			if name == "the tag" && (hasSynctestsTag || exact.Enabled()) {
				t.Skip("the tag is not missing")
			}
			t.Parallel()
			child, temp := exec.Command(os.Args[0], append(s.args, "-test.run=^"+top+"$")...), t.TempDir()
			child.Env = append(os.Environ(), variable+"="+name, "GOMAXPROCS=1", "TMPDIR="+temp, "TMP="+temp, "BROKERSIM_RUNS=", "BROKERSIM_SEED=")
			if s.env != "" {
				child.Env = append(child.Env, s.env)
			}
			output, err := child.CombinedOutput()
			require.Equal(t, s.passes, err == nil, "%s", output)
			output = regexp.MustCompile(`^(--- FAIL|=== RUN).*\n`).ReplaceAll(output, nil)
			match := regexp.MustCompile(s.want).FindSubmatch(output)
			require.NotNil(t, match, "the output does not match %s:\n%s", s.want, output)
			for _, file := range match[1:] {
				page, err := os.ReadFile(string(file))
				require.NoError(t, err)
				require.Regexp(t, `lost transfers: \d`, string(page))
				require.Contains(t, string(page), "The schedule injects")
				require.Regexp(t, `when bank does credit #\d: crash bank`, string(page))
			}
		})
	}
}
