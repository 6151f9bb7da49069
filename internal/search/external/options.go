package external

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/brokersim/brokersim/internal/base/nearest"
	"github.com/brokersim/brokersim/internal/search/explore"
	"github.com/brokersim/brokersim/internal/search/traffic"
	"github.com/brokersim/brokersim/metadata"
)

// Options has the settings of a search. Each field is a flag of "brokersim explore", which its errors name.
type Options struct {
	ServiceOptions

	Command   []string
	Name      string // of the program in schedules
	Instances int
	Root      string   // the directory that each instance gets a copy of; "" means the top of the project
	Templates []string // files that are copied into each instance's directory, with their placeholders filled in
	Setup     string   // a shell command that prepares each instance's directory

	Input        string // the topic that the search feeds
	Partitions   int
	Topics       []string // further topics
	BrokerConfig []string

	Samples []Sample // are used in turn
	Records int      // how many records a run begins with
	// Some runs have a backlog, some have gaps between their offsets, and all but the first have bad records.
	Backlog, Gaps, BadRecords bool

	Outputs []string // "stdout", "stderr", "file:NAME", "topic:NAME" or "check:COMMAND"
	Check   string   // a shell command that prints the results
	Expect  string   // traffic.AtLeastOnce, Once or InOrder

	FirstDeployment bool // the program's groups have no committed offsets at the start
	Runs            int  // with faults; 0 means the systematic ones
	Seed            uint64
	Only, Skip      []string      // kinds of faults
	Replay          string        // a schedule, whose lines may be separated by semicolons
	Parallel        int           // runs side by side; 0 means as many as the program's cost allows
	MaxTime         time.Duration // after which no further schedule is tried; 0 means no limit

	RealTimeouts bool // no run shortens a timeout
	Confirm      bool // a failure is confirmed before it is reported
	// Quiet and Stall replace the limits that the search derives from the run without faults, unless they are 0.
	Quiet, Stall time.Duration
	StartTimeout time.Duration // how long a process may take to connect

	Artifacts string // the directory for the logs and the viewer's file of a failure; "" means a new temporary one
}

// plainRecords is how many records a run begins with by default.
const plainRecords = 12

// Defaults returns the options of a command line without flags.
func Defaults() Options {
	return Options{
		Name: "app", Instances: 1, Partitions: 2, Samples: []Sample{{Key: "key-{key}", Value: `{"id": "{token}"}`}}, Records: plainRecords,
		Backlog: true, Gaps: true, Expect: traffic.AtLeastOnce, Seed: 1, Confirm: true, StartTimeout: time.Minute,
	}
}

// The limits of the options.
const (
	maxInstances  = 16
	maxPartitions = 64
	maxRecords    = 5000
	maxRuns       = 100_000
	maxParallel   = 64
)

var programName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_.-]{0,63}$`)

func isProgramName(name string) bool {
	return programName.MatchString(name) && !slices.Contains([]string{"cluster", "peer", "coordinator", "broker"}, strings.TrimRight(name, "-0123456789"))
}

// topics returns the topics that the cluster has from its start, except for those of results.
func (o Options) topics() []string {
	if o.Input == "" {
		return o.Topics
	}
	return append([]string{o.Input}, o.Topics...)
}

// check returns an error for the first option that is wrong.
func (o Options) check() error {
	for _, n := range []struct {
		flag             string
		value, low, high int
	}{
		{"instances", o.Instances, 1, maxInstances}, {"partitions", o.Partitions, 1, maxPartitions}, {"records", o.Records, 1, maxRecords},
		{"runs", o.Runs, 0, maxRuns}, {"parallel", o.Parallel, 0, maxParallel},
	} {
		if n.value < n.low || n.value > n.high {
			return fmt.Errorf("--%s is %d; give a number from %d to %d", n.flag, n.value, n.low, n.high)
		}
	}
	expectations := []string{traffic.AtLeastOnce, traffic.Once, traffic.InOrder}
	switch {
	case len(o.Command) == 0 && len(o.Programs) == 0:
		return errors.New(`the program is missing; put its command line after "--", as in: brokersim explore --in orders -- python billing.py`)
	case o.Input == "" && !o.byRequest():
		return errors.New("--in is missing; name the topic that the program reads, or give it requests with --post or --feed")
	case !isProgramName(o.Name):
		return fmt.Errorf("--name %.80q cannot name a program in a schedule; use letters, digits and hyphens, and not the name of a part of the cluster", o.Name)
	case !slices.Contains(expectations, o.Expect):
		return fmt.Errorf("--expect %.40q is not known; use %s%s", o.Expect, strings.Join(expectations, ", "), nearest.Hint(o.Expect, expectations))
	case !slices.ContainsFunc(o.Samples, Sample.hasToken):
		return fmt.Errorf("the records have no token by which the search could find their results; put %s into --record", tokenPlaceholder)
	case o.Quiet < 0 || o.Stall < 0 || o.MaxTime < 0 || o.StartTimeout <= 0:
		return errors.New(`--quiet, --stall, --max-time and --start-timeout are times above zero, such as "30s"`)
	}
	for _, topic := range o.topics() {
		if strings.Contains(topic, ":") {
			return fmt.Errorf("%.80q cannot be a topic: give only its name; --partitions sets the partitions of all topics", topic)
		}
		if err := metadata.ValidateTopicName(topic); err != nil {
			return fmt.Errorf("%.80q cannot be a topic: %w", topic, err)
		}
	}
	return o.checkService()
}

// kinds returns the kinds of faults that the options allow.
func (o Options) kinds() (kinds []explore.Kind, err error) {
	drawn := func(names []string) []string {
		return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == outageKind.Name })
	}
	kinds = explore.Kinds
	if len(o.Only) > 0 {
		if kinds, err = explore.Select(kinds, drawn(o.Only), true); err != nil {
			return nil, fmt.Errorf("--only: %w", err)
		}
		for _, k := range kinds {
			if err := checkKind(k.Name); err != nil {
				return nil, fmt.Errorf("--only: %w", err)
			}
		}
	}
	if kinds, err = explore.Select(kinds, drawn(o.Skip), false); err != nil {
		return nil, fmt.Errorf("--skip: %w", err)
	}
	selected := len(o.Only) == 0 || slices.Contains(o.Only, outageKind.Name)
	if len(o.Services) > 0 && selected && !slices.Contains(o.Skip, outageKind.Name) {
		kinds = append(kinds, outageKind)
	}
	if len(kinds) == 0 {
		return nil, errors.New("--only and --skip leave no fault; allow at least one")
	}
	return kinds, nil
}

// instanceNames returns the name of each instance in a schedule.
func (o Options) instanceNames() (names []string) {
	for _, p := range splitNames(o.Programs) {
		names = append(names, p.name)
	}
	if len(names) > 0 {
		return names
	}
	if o.Instances == 1 {
		return []string{o.Name}
	}
	for i := range o.Instances {
		names = append(names, fmt.Sprintf("%s-%d", o.Name, i+1))
	}
	return names
}
