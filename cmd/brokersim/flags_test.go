package main

import (
	"bytes"
	"context"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
)

func TestEveryFlagIsDocumented(t *testing.T) {
	page, err := os.ReadFile("../../docs/cli.md")
	require.NoError(t, err)
	flags := regexp.MustCompile(`--[a-z-]+`).FindAllString(upCommand().Flags().FlagUsages(), -1)
	require.Greater(t, len(flags), 10)
	for _, flag := range flags {
		require.Regexp(t, `(?m)^\|.*`+"`"+strings.TrimSpace(flag)+"`", string(page))
	}
}

// An empty flag value, as from an unset variable, must not select the default, which would start a different cluster.
func TestEmptyFlagsAreRejected(t *testing.T) {
	flags := regexp.MustCompile(`--([a-z-]+) (string|int|float)`).FindAllStringSubmatch(upCommand().Flags().FlagUsages(), -1)
	require.Greater(t, len(flags), 5)
	for _, match := range flags {
		flag := match[1]
		t.Run(flag, func(t *testing.T) {
			var out, errs bytes.Buffer
			stopped, stop := context.WithCancel(t.Context())
			stop() // a cluster that starts all the same ends at once
			require.Equal(t, 2, execute(stopped, []string{"up", "--" + flag + "="}, strings.NewReader(""), &out, &errs))
			require.Equal(t, 1, strings.Count(errs.String(), "\n"), "one line: %s", errs.String())
			require.Contains(t, errs.String(), `""`)
			require.Contains(t, errs.String(), "--"+flag)
		})
	}
}

func TestMessagesNameFlagsAndNoOptions(t *testing.T) {
	for args, wantText := range map[string]string{
		"-n 0":                      "--brokers 0: ",
		"-t Brokers:3:9":            `--topic "Brokers:3:9": `,
		"-c retention":              "--config: ",
		"--feature x=1":             `--feature "x=1": `,
		"--listener a=b@there":      `--listener "a=b@there": `,
		"-n 1 --racks a,b":          "--racks: 2 racks for 1 broker;",
		"--racks a,,b":              "--racks",
		"--listen there":            "--advertise",
		"--data-dir /dev/null":      `--data-dir "/dev/null": `,
		"--page --zookeeper 9092":   "--zookeeper 9092: ",
		"--zookeeper 9093 --page 0": "--zookeeper 9093: ",
		"--page 70000":              `"70000" is not a port`,
		"8080 --page":               "only flags",
	} {
		var out bytes.Buffer
		require.Equal(t, 2, execute(t.Context(), strings.Fields("up "+args), strings.NewReader(""), &out, &out), args)
		require.Contains(t, out.String(), wantText)
		for option := range flagOf {
			require.NotRegexp(t, ` `+option+`\b`, out.String())
		}
	}
}

func TestOptionsToFlags_DropsTheOptionAfterItsFlag(t *testing.T) {
	require.Equal(t, "use --racks instead", optionsToFlags("use --racks (Racks in Go) instead"))
}

func TestUp_RacksReachClients(t *testing.T) {
	s := start(t, "--coordinators 1 --racks east,west")
	brokers, err := kadm.NewClient(retryingClient(t, s.servers)).ListBrokers(t.Context())
	require.NoError(t, err)
	racks := map[int32]*string{}
	for _, b := range brokers {
		racks[b.NodeID] = b.Rack
	}
	require.Equal(t, map[int32]*string{1: new("east"), 2: new("west"), 3: nil}, racks)
	s.end(t)
}
