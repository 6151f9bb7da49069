package external

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/search/explore"
)

func TestTally_Check(t *testing.T) {
	records := makeRecords(5, func(*Options) {}) // 1 and 5 have the same key
	for _, c := range []struct {
		expect        string
		first, second []int // the results in two streams
		kind          string
		numbers       []int
	}{
		{AtLeastOnce, []int{5, 1, 2, 2, 3, 4}, nil, "", nil},
		{AtLeastOnce, []int{1, 3, 5}, nil, lost, []int{2, 4}},
		{Once, []int{1, 2, 3}, []int{3, 4, 5}, duplicate, []int{3}},
		{Once, []int{1, 1, 3, 4, 5}, nil, lost, []int{2}},
		{InOrder, []int{4, 3, 2, 1, 5, 1, 5}, nil, "", nil},
		{InOrder, []int{5, 1, 2, 3, 4, 5}, nil, outOfOrder, []int{5}},
		{InOrder, []int{5, 2, 3, 4}, []int{1}, "", nil},
		{InOrder, []int{5, 1, 2, 3, 4}, []int{1}, "", nil},
	} {
		var results tally
		for _, n := range c.first {
			results.add("first", n)
		}
		for _, n := range c.second {
			results.add("second", n)
		}
		kind, affected := results.check(records, c.expect)
		var numbers []int
		for _, r := range affected {
			numbers = append(numbers, r.Number)
		}
		require.Equal(t, c.kind, kind, c)
		require.Equal(t, c.numbers, numbers, c)
	}
}

func TestLimits_Decide(t *testing.T) {
	l, s := limits{quiet: 3 * time.Second, stall: time.Minute}, time.Second
	for name, c := range map[string]struct {
		position
		expect string
		want   decision
	}{
		"complete results need no commit":       {position{complete: true}, AtLeastOnce, checkResults},
		"a duplicate may still come":            {position{complete: true, settled: true, idle: 9 * s}, Once, goOn},
		"no duplicate comes after the commit":   {position{complete: true, committed: true, settled: true, idle: s}, Once, checkResults},
		"a committed record has no result":      {position{committed: true, hasLast: true, consuming: true, settled: true, idle: 3 * s}, AtLeastOnce, checkResults},
		"its result may be on its way":          {position{committed: true, hasLast: true, consuming: true, settled: true, idle: 2 * s}, AtLeastOnce, goOn},
		"a transaction hides results":           {position{committed: true, hasLast: true, consuming: true, idle: 30 * s}, AtLeastOnce, goOn},
		"a restarted program has not fetched":   {position{committed: true, hasLast: true, settled: true, idle: 30 * s}, AtLeastOnce, goOn},
		"the program may work on the last ones": {position{committed: true, consuming: true, settled: true, idle: 9 * s}, AtLeastOnce, goOn},
		"a program that never commits":          {position{fetched: true, hasLast: true, consuming: true, settled: true, idle: 12 * s}, AtLeastOnce, checkResults},
		"a record that is retried holds back the commit": {
			position{fetched: true, hasLast: true, commits: true, consuming: true, settled: true, idle: 50 * s}, AtLeastOnce, goOn,
		},
		"a program that commits in batches": {
			position{fetched: true, hasLast: true, commits: true, abandoned: true, consuming: true, settled: true, idle: 12 * s}, AtLeastOnce, checkResults,
		},
		"a prefetch is no work":     {position{fetched: true, consuming: true, settled: true, idle: 60 * s}, AtLeastOnce, flushOrStall},
		"a batch waits for the end": {position{fetched: true, batches: true, consuming: true, settled: true, idle: 12 * s}, AtLeastOnce, flushOrStall},
		"nothing is fetched":        {position{consuming: true, settled: true, idle: 60 * s}, AtLeastOnce, reportStall},
	} {
		require.Equal(t, c.want, l.decide(c.position, c.expect), name)
	}
}

func TestLimits_OutlastTheProgramsTimeouts(t *testing.T) {
	o := Defaults()
	require.Equal(t, limits{3 * time.Second, time.Minute}, limitsFor(&o, false, 0, 45*time.Second))
	require.Equal(t, limits{16 * time.Second, 345 * time.Second}, limitsFor(&o, true, 8*time.Second, 5*time.Minute))
	o.Quiet, o.Stall = time.Second, 2*time.Second
	require.Equal(t, limits{time.Second, 2 * time.Second}, limitsFor(&o, true, 8*time.Second, 5*time.Minute))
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
	schedules := plan(s, explore.Kinds, 1, 0)
	for request := range counts {
		for _, kind := range []string{"crash", "restart", "isolate"} {
			require.True(t, slices.ContainsFunc(schedules, func(s explore.Schedule) bool {
				return s.Faults[0].Point == explore.Sends("app", request) && s.Faults[0].Kind == kind
			}), "%s at %s", kind, request)
		}
	}
	longer := plan(s, explore.Kinds, 1, len(schedules)+50)
	require.Equal(t, schedules, longer[:len(schedules)])
	for _, schedule := range longer {
		parsed, err := explore.Parse(schedule.String(), explore.Kinds)
		require.NoError(t, err)
		require.Equal(t, schedule.String(), parsed.String())
		require.LessOrEqual(t, len(schedule.Faults), maxDrawn)
		for _, f := range schedule.Faults {
			require.LessOrEqual(t, f.N, s.Counts[f.Point])
		}
	}
}

func TestPlan_DrawsKindsThatAreNotSystematic(t *testing.T) {
	kinds, err := explore.Select(explore.Kinds, []string{"stop"}, true)
	require.NoError(t, err)
	schedules := plan(survey(map[string]int{"Fetch": 9}), kinds, 1, 0)
	require.Len(t, schedules, randomRuns)
	require.Equal(t, "stop", schedules[0].Faults[0].Kind)
}

func TestParallelism_FollowsTheCost(t *testing.T) {
	const gib = 1 << 30
	require.Equal(t, 16, parallelism(cost{cpu: 400 * time.Millisecond}, 5*time.Second, 2, 0))
	require.Equal(t, 2, parallelism(cost{cpu: 8 * time.Second}, 14*time.Second, 2, 0))
	require.Equal(t, 1, parallelism(cost{cpu: time.Minute}, 14*time.Second, 2, 0))
	require.Equal(t, 4, parallelism(cost{cpu: time.Second, memory: gib}, time.Minute, 8, 8*gib))
}

func TestRepeatWithoutFaults_SuspectsKeptStateOnlyIfEveryRunFails(t *testing.T) {
	failed, passed := result{finding: &Finding{Kind: stall}}, result{}
	for _, c := range []struct {
		runs []result
		want string
	}{
		{[]result{failed, failed}, "keeps state between runs"},
		{[]result{passed}, "fails intermittently without faults"},
		{[]result{failed, passed}, "fails intermittently without faults"},
		{[]result{{err: errors.New("its port is in use")}}, "its port is in use"},
	} {
		p := pool{size: 1, play: func(_ context.Context, s explore.Schedule) (res result) {
			res, c.runs = c.runs[0], c.runs[1:]
			return res
		}}
		require.ErrorContains(t, repeatWithoutFaults(t.Context(), p, 1, failed).err, c.want)
		require.Empty(t, c.runs)
	}
}

func TestOptions_NameWhatIsWrong(t *testing.T) {
	for want, change := range map[string]func(*Options){
		"the program is missing":                   func(o *Options) { o.Command = nil },
		"--in is missing":                          func(o *Options) { o.Input = "" },
		`"a b" cannot be a topic`:                  func(o *Options) { o.Topics = []string{"a b"} },
		"give a number from 1 to 16":               func(o *Options) { o.Instances = 0 },
		`--name "broker" cannot`:                   func(o *Options) { o.Name = "broker" },
		`did you mean "once"`:                      func(o *Options) { o.Expect = "onec" },
		"put {token} into --record":                func(o *Options) { o.Values = []string{"{}"} },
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
	s := &search{report: Report{Faults: map[string]int{}, Requests: []string{"Produce", "Fetch"}}}
	s.count(result{outcome: explore.Outcome{
		Schedule: schedule, Survey: survey(map[string]int{"Produce": 28}), Faults: []explore.FaultResult{{Injected: true}, {}, {}, {}},
	}})
	require.Contains(t, s.exercised(0), "at 1 of the 2 kinds of request")
	require.Len(t, s.report.missed, 3)
	for i, want := range []string{`"app sends Produce" had only reached #28`, `did you mean "Produce"?`, "its last records before that time"} {
		require.Contains(t, s.report.missed[i], want)
		require.NotRegexp(t, "Calm|story", s.report.missed[i])
	}
}
