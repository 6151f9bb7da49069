package external

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/search/explore"
	"github.com/brokersim/brokersim/internal/search/traffic"
)

func TestLimits_Decide(t *testing.T) {
	l, s := limits{quiet: 3 * time.Second, stall: time.Minute}, time.Second
	for name, c := range map[string]struct {
		position
		expect string
		want   decision
	}{
		"complete results need no commit":       {position{complete: true}, traffic.AtLeastOnce, checkResults},
		"a resumed instance may undo them":      {position{complete: true, resuming: true}, traffic.AtLeastOnce, goOn},
		"a duplicate may still come":            {position{complete: true, settled: true, idle: 9 * s}, traffic.Once, goOn},
		"no duplicate comes after the commit":   {position{complete: true, committed: true, settled: true, idle: s}, traffic.Once, checkResults},
		"a committed record has no result":      {position{committed: true, hasLast: true, consuming: true, settled: true, idle: 3 * s}, traffic.AtLeastOnce, checkResults},
		"its result may be on its way":          {position{committed: true, hasLast: true, consuming: true, settled: true, idle: 2 * s}, traffic.AtLeastOnce, goOn},
		"a transaction hides results":           {position{committed: true, hasLast: true, consuming: true, idle: 30 * s}, traffic.AtLeastOnce, goOn},
		"a restarted program has not fetched":   {position{committed: true, hasLast: true, settled: true, idle: 30 * s}, traffic.AtLeastOnce, goOn},
		"the program may work on the last ones": {position{committed: true, consuming: true, settled: true, idle: 9 * s}, traffic.AtLeastOnce, goOn},
		"a program that never commits":          {position{fetched: true, hasLast: true, consuming: true, settled: true, idle: 12 * s}, traffic.AtLeastOnce, checkResults},
		"a record that is retried holds back the commit": {
			position{fetched: true, hasLast: true, commits: true, consuming: true, settled: true, idle: 50 * s}, traffic.AtLeastOnce, goOn,
		},
		"a program that commits in batches": {
			position{fetched: true, hasLast: true, commits: true, abandoned: true, consuming: true, settled: true, idle: 12 * s}, traffic.AtLeastOnce, checkResults,
		},
		"a prefetch is no work":     {position{fetched: true, consuming: true, settled: true, idle: 60 * s}, traffic.AtLeastOnce, flushOrStall},
		"a batch waits for the end": {position{fetched: true, batches: true, consuming: true, settled: true, idle: 12 * s}, traffic.AtLeastOnce, flushOrStall},
		"nothing is fetched":        {position{consuming: true, settled: true, idle: 60 * s}, traffic.AtLeastOnce, reportStall},
	} {
		require.Equal(t, c.want, l.decide(c.position, c.expect), name)
	}
}

func TestLimits_OutlastTheProgramsTimeouts(t *testing.T) {
	o := Defaults()
	require.Equal(t, limits{3 * time.Second, time.Minute}, limitsFor(&o, false, 0, 45*time.Second))
	require.Equal(t, limits{16 * time.Second, 345 * time.Second}, limitsFor(&o, true, 8*time.Second, 5*time.Minute))
	o.Quiet, o.Stall = time.Minute, time.Second
	require.Equal(t, limits{time.Minute, time.Minute}, limitsFor(&o, true, 0, 0))
	o.Quiet, o.Stall = time.Second, 2*time.Second
	require.Equal(t, limits{time.Second, 2 * time.Second}, limitsFor(&o, false, 8*time.Second, 5*time.Minute))
	require.Equal(t, 47*time.Second, limitsFor(&o, true, 0, 45*time.Second).stall, "a confirmation must outlast the session")
}

func survey(counts map[string]int) explore.Survey {
	s := explore.Survey{Length: 5 * time.Second, Counts: map[explore.Point]int{}, Targets: [3][]string{{"app"}, {"broker-1"}, {"coordinator-1"}}}
	for request, n := range counts {
		s.Counts[explore.Sends("app", request)], s.Counts[explore.Gets("app", request)] = n, n
	}
	return s
}

func TestPlan_TriesThreeFaultsAtEachKindOfRequest(t *testing.T) {
	counts := map[string]int{"ApiVersions": 3, "JoinGroup": 1, "Fetch": 40, "Produce": 12, "OffsetCommit": 2, "GetTelemetrySubscriptions": 1}
	s := survey(counts)
	schedules := planFor(s, explore.Kinds, 0)
	for request := range counts {
		for _, kind := range []string{"crash", "restart", "isolate"} {
			require.True(t, slices.ContainsFunc(schedules, func(s explore.Schedule) bool {
				return len(s.Faults) == 1 && s.Faults[0].Point == explore.Sends("app", request) && s.Faults[0].Kind == kind
			}), "%s at %s", kind, request)
		}
	}
	longer := planFor(s, explore.Kinds, len(schedules)+50)
	require.Equal(t, schedules, longer[:len(schedules)])
	for _, schedule := range longer {
		parsed, err := parseSchedule(oneLine(schedule))
		require.NoError(t, err)
		require.Equal(t, schedule.String(), parsed.String())
		require.LessOrEqual(t, len(schedule.Faults), maxDrawn)
		for _, f := range schedule.Faults {
			if !f.Point.NeedsResults() {
				require.LessOrEqual(t, f.N, s.Counts[f.Point])
			}
		}
	}
}

func TestPlan_DrawsKindsThatAreNotSystematic(t *testing.T) {
	kinds, err := explore.Select(explore.Kinds, []string{"stop"}, true)
	require.NoError(t, err)
	schedules := planFor(survey(map[string]int{"Fetch": 9}), kinds, 0)
	require.Len(t, schedules, randomRuns+3, "three runs only vary the input")
	require.Equal(t, "stop", schedules[0].Faults[0].Kind)
}

func TestParallelism_FollowsTheCost(t *testing.T) {
	const gib = 1 << 30
	require.Equal(t, 16, parallelism(cost{cpu: 400 * time.Millisecond}, 5*time.Second, 2, 0))
	require.Equal(t, 2, parallelism(cost{cpu: 8 * time.Second}, 14*time.Second, 2, 0))
	require.Equal(t, 1, parallelism(cost{cpu: time.Minute}, 14*time.Second, 2, 0))
	require.Equal(t, 4, parallelism(cost{cpu: time.Second, memory: gib}, time.Minute, 8, 8*gib))
}

func planFor(s explore.Survey, kinds []explore.Kind, runs int) []explore.Schedule {
	o := Defaults()
	return planner{options: &o, survey: s, kinds: kinds}.plan(runs)
}

func TestPlan_VariesTheInputUnderAnySelectionOfFaults(t *testing.T) {
	s := survey(map[string]int{"Fetch": 40, "Produce": 12, "TxnOffsetCommit": 9, "EndTxn": 9})
	all := fmt.Sprint(planFor(s, explore.Kinds, 0))
	for _, want := range []string{"commits early #1: crash", "reject-write", "reject-commit", "reject-transaction", "gives result"} {
		require.Contains(t, all, want)
	}
	kinds, err := explore.Select(explore.Kinds, []string{"kill"}, true)
	require.NoError(t, err)
	only := fmt.Sprint(planFor(s, kinds, 0))
	require.Contains(t, only, "input backlog")
	require.Contains(t, only, "input gaps")
	require.NotRegexp(t, "crash|reject", only)
	require.NotContains(t, fmt.Sprint(planner{options: &Options{}, survey: s, kinds: explore.Kinds}.plan(200)), "input")
}

func TestPlan_RejectsAWriteToEachTopic(t *testing.T) {
	s := survey(map[string]int{"Produce": 24})
	s.Counts[explore.Writes("app", "invoices")], s.Counts[explore.Writes("app", "audit")] = 12, 12
	all := fmt.Sprint(planner{options: &Options{}, survey: s, kinds: explore.Kinds, topics: []string{"invoices", "audit"}}.plan(0))
	require.Regexp(t, `(?s)writes invoices #\d+: reject-write.*writes audit #\d+: reject-write`, all)
}

func TestPace_GivesASlowProgramASmallerBacklog(t *testing.T) {
	s, err := parseSchedule("input backlog 300; when app gives result #60: crash app for 1s")
	require.NoError(t, err)
	require.Equal(t, s, (&pace{perRecord: time.Millisecond}).fit(s, nil))
	require.Equal(t, "seed 1; input backlog 30; when app gives result #6: crash app for 1s", oneLine((&pace{perRecord: 300 * time.Millisecond}).fit(s, nil)))
	require.Equal(t, 31, (&pace{}).fit(s, []Sample{{Value: strings.Repeat("x", 512<<10)}}).Input.Backlog)
}

func TestOptions_NameWhatIsWrong(t *testing.T) {
	for want, change := range map[string]func(*Options){
		"the program is missing":                   func(o *Options) { o.Command = nil },
		`"backlog" needs a number from 1 to 1000`:  func(o *Options) { o.Replay = "input backlog" },
		`as in "input backlog 300 gaps"`:           func(o *Options) { o.Replay = "input holes" },
		"rejects the Produce request that":         func(o *Options) { o.Replay = "at 1s: reject-write app" },
		"--in is missing":                          func(o *Options) { o.Input = "" },
		"give only its name":                       func(o *Options) { o.Topics = []string{"orders:2:3"} },
		`"a b" cannot be a topic`:                  func(o *Options) { o.Topics = []string{"a b"} },
		"give a number from 1 to 16":               func(o *Options) { o.Instances = 0 },
		`--name "broker" cannot`:                   func(o *Options) { o.Name = "broker" },
		`did you mean "once"`:                      func(o *Options) { o.Expect = "onec" },
		"put {token} into --record":                func(o *Options) { o.Samples = []Sample{{Value: "{}"}} },
		"use stdout, stderr, file:":                func(o *Options) { o.Outputs = []string{"invoices"} },
		"topic that the search feeds":              func(o *Options) { o.Outputs = []string{"topic:orders"} },
		`--only: there is no fault`:                func(o *Options) { o.Only = []string{"explode"} },
		"--replay: line 1 of the":                  func(o *Options) { o.Replay = "seed 1; crash app" },
		`put it before "--"`:                       func(o *Options) { o.Command = []string{"sh", "--replay", "seed 4; at 1s: crash app for 1s"} },
		"among the program's arguments":            func(o *Options) { o.Command = []string{"sh", "--replay=seed 1"} },
		"runs billing; give the --name":            func(o *Options) { o.Name, o.Replay = "billing", "when app sends Produce #2: kill peer for 1s" },
		`"app", but this search runs app-1, app-2`: func(o *Options) { o.Instances, o.Replay = 2, "at 1s: crash app for 1s" },
		"--template: stat missing.cfg":             func(o *Options) { o.Templates = []string{"missing.cfg"} },
	} {
		o := Defaults()
		o.Command, o.Input = []string{"sh"}, "orders"
		change(&o)
		report, err := Search(t.Context(), o, func(Progress) { t.Fatal("the search has begun") })
		if checkSystem() != nil {
			want = "run it in WSL"
		}
		require.ErrorContains(t, err, want)
		require.Equal(t, "error", report.Verdict)
	}
}

func TestOptions_AcceptTheClustersNamesAndAProgramsOwnReplayFlag(t *testing.T) {
	o := Defaults()
	o.Command = []string{"sh", "--replay", "events.log", "--replay=", "--replay"}
	o.Replay = "at 1s: kill broker-2 for 1s; when cluster reports leader.elected #1: kill coordinator for 1s; when app gets Fetch #1: isolate peer for 1s"
	schedule, err := o.replaySchedule()
	require.NoError(t, err)
	require.Len(t, schedule.Faults, 3)
}

func TestReport_CountsAFaultAtAResponseAndExplainsTheMissedOnes(t *testing.T) {
	schedule, err := parseSchedule("when app gets Produce #1: crash app for 1s; when app sends Produce #200: crash app for 1s; " +
		"when app sends Prodcue #1: crash app for 1s; at 50s: crash app for 1s")
	require.NoError(t, err)
	s := newSearch(Defaults(), nil)
	s.report.Requests = []string{"Produce", "Fetch"}
	s.count(result{outcome: explore.Outcome{
		Schedule: schedule, Survey: survey(map[string]int{"Produce": 28}), Faults: []explore.FaultResult{{Injected: true}, {}, {}, {}},
	}})
	require.Contains(t, s.exercised(0), "at 1 of the 2 kinds of request")
	require.Len(t, s.coverage.misses, 3)
	for i, want := range []string{"its last records was #28", `did you mean "Produce"?`, "only 5s had passed"} {
		require.Contains(t, s.coverage.misses[i].Explain(endOfFaults), want)
		require.NotRegexp(t, "Calm|story", s.coverage.misses[i].Explain(endOfFaults))
	}
}

func TestDescribe_ClaimsNoKeyForARecordWithoutOne(t *testing.T) {
	for key, want := range map[string]string{"key-1": "the same key", "": "the same partition"} {
		records := traffic.Records{{Input: traffic.Input{Number: 2, Key: key}}}
		require.Contains(t, describe(traffic.OutOfOrder, records, 2, "orders", outputs{}), want)
	}
}
