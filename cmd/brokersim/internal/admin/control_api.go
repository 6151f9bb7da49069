package admin

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/page/live"
)

// EnableControlAPI enables the viewer's control API for subcommands that run in other processes. So that they find the API
// even while all brokers are down, it writes the viewer's URL to one cache file per broker port. The returned
// function removes these files. They contain no secret, and --page reaches the API without them.
func EnableControlAPI(s *live.Server, c *brokersim.Cluster, do func(line string, out io.Writer) error) (remove func()) {
	s.Admit(c, do)
	var portFiles []string
	for _, addr := range c.Addrs() {
		if path, err := portFilePath(addr); err == nil && os.MkdirAll(filepath.Dir(path), 0o700) == nil && os.WriteFile(path, []byte(s.URL()), 0o600) == nil {
			portFiles = append(portFiles, path)
		}
	}
	return func() {
		for _, path := range portFiles {
			_ = os.Remove(path) // a leftover file is harmless, because controlAPI detects stale ones
		}
	}
}

func portFilePath(broker string) (string, error) {
	dir, err := os.UserCacheDir()
	return filepath.Join(dir, "brokersim", "page-of-"+portOf(broker)), err
}

func portOf(addr string) string { return addr[strings.LastIndex(addr, ":")+1:] }

func withPageFlag(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().String("page", "", `port or address that "up --page" printed (default: found by --brokers)`)
	return cmd
}

// pagePort parses the value of --page: a port, or the address of a viewer on this machine.
func pagePort(typed string) (int, error) {
	addr := strings.TrimSuffix(strings.TrimPrefix(normalizeKeyword(typed), "http://"), "/")
	port, err := strconv.ParseUint(strings.TrimPrefix(strings.TrimPrefix(addr, "127.0.0.1:"), "localhost:"), 10, 16)
	if err != nil {
		return 0, usageErrorf("--page %.60q: want the address of a viewer on this machine, such as 8080 or http://127.0.0.1:8080/", typed)
	}
	return int(port), nil
}

func (c *call) controlAPI() (*live.Door, error) {
	connect := func(page string) (*live.Door, error) {
		port, err := pagePort(page)
		if err != nil {
			return nil, err
		}
		return live.Knock(c.ctx, port)
	}
	if c.flagSet("page") {
		return connect(c.cmd.Flag("page").Value.String())
	}
	seeds, err := c.addresses()
	if err != nil {
		return nil, err
	}
	for _, seed := range seeds {
		if !loopback(seed) {
			return nil, usageErrorf("%s is not a loopback address, and the control API accepts only local connections; run this on the cluster's machine", seed)
		}
		path, err := portFilePath(seed)
		if err != nil {
			break
		}
		if page, err := os.ReadFile(path); err == nil {
			// A killed process leaves its file behind, and another cluster may be using the viewer's port by now.
			controlAPI, err := connect(string(page))
			if err == nil && slices.ContainsFunc(controlAPI.Brokers, func(addr string) bool { return portOf(addr) == portOf(seed) }) {
				return controlAPI, nil
			}
		}
	}
	return nil, fmt.Errorf(`found no control API for %s; start the cluster with "brokersim up --page", or give the viewer's address with --page`, strings.Join(seeds, ","))
}

// ShellCommand returns a subcommand that sends its name and arguments to the control API, as a shell command such as "kill 2".
func ShellCommand(use, short string) *cobra.Command {
	least := 0
	if _, takes, ok := strings.Cut(use, " "); ok && !strings.HasPrefix(takes, "[") {
		least = 1
	}
	return withPageFlag(Env{}.subcommand(use, short, least, unlimited, func(c *call) error {
		controlAPI, err := c.controlAPI()
		if err != nil {
			return err
		}
		line := strings.Join(strings.Fields(c.cmd.Name()+" "+strings.Join(c.args, " ")), " ")
		c.progress.setMessage("waiting for the end of " + strconv.Quote(line))
		output, err := controlAPI.Do(c.ctx, line)
		if err != nil {
			return err
		}
		var text strings.Builder
		for l := range strings.Lines(cmp.Or(output, line+": done")) {
			text.WriteString(EscapeText(strings.TrimSuffix(l, "\n")) + "\n")
		}
		return c.print(object{"line": line, "output": output}, text.String())
	}))
}
