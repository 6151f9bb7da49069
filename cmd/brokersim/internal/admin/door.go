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

// OpenDoor lets the verbs of other processes through the page's control door. So that they find it also
// while all brokers are down, it leaves a note of the page's port under each broker's port, until the
// returned function is called. The notes hold no secret, and without them --page still leads there.
func OpenDoor(s *live.Server, c *brokersim.Cluster, do func(line string, out io.Writer) error) (remove func()) {
	s.Admit(c, do)
	var notes []string
	for _, addr := range c.Addrs() {
		if path, err := note(addr); err == nil && os.MkdirAll(filepath.Dir(path), 0o700) == nil && os.WriteFile(path, []byte(s.URL()), 0o600) == nil {
			notes = append(notes, path)
		}
	}
	return func() {
		for _, path := range notes {
			_ = os.Remove(path) // one that stays misleads nobody: see door
		}
	}
}

func note(broker string) (string, error) {
	dir, err := os.UserCacheDir()
	return filepath.Join(dir, "brokersim", "page-of-"+portOf(broker)), err
}

func portOf(addr string) string { return addr[strings.LastIndex(addr, ":")+1:] }

func withPage(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().String("page", "", `port or address that "up --page" printed (default: found by --brokers)`)
	return cmd
}

// pagePort reads a port, or the address of a page on this machine.
func pagePort(typed string) (int, error) {
	addr := strings.TrimSuffix(strings.TrimPrefix(word(typed), "http://"), "/")
	port, err := strconv.ParseUint(strings.TrimPrefix(strings.TrimPrefix(addr, "127.0.0.1:"), "localhost:"), 10, 16)
	if err != nil {
		return 0, misused("--page %.60q: want a page on this machine, such as 8080 or http://127.0.0.1:8080/", typed)
	}
	return int(port), nil
}

func (c *call) door() (*live.Door, error) {
	knock := func(page string) (*live.Door, error) {
		port, err := pagePort(page)
		if err != nil {
			return nil, err
		}
		return live.Knock(c.ctx, port)
	}
	if c.given("page") {
		return knock(c.cmd.Flag("page").Value.String())
	}
	seeds, err := c.addresses()
	if err != nil {
		return nil, err
	}
	for _, seed := range seeds {
		if !loopback(seed) {
			return nil, misused("%s is not a loopback address, and the control door opens only on its own machine; run this there", seed)
		}
		path, err := note(seed)
		if err != nil {
			break
		}
		if page, err := os.ReadFile(path); err == nil {
			// A process that was killed leaves its note, and the port may be another cluster's by now.
			door, err := knock(string(page))
			if err == nil && slices.ContainsFunc(door.Brokers, func(addr string) bool { return portOf(addr) == portOf(seed) }) {
				return door, nil
			}
		}
	}
	return nil, fmt.Errorf(`found no control door for %s; start the cluster with "brokersim up --page", or name its page with --page`, strings.Join(seeds, ","))
}

// Line returns a command that sends itself through the control door, as a line such as "kill 2".
func Line(use, short string) *cobra.Command {
	least := 0
	if _, takes, ok := strings.Cut(use, " "); ok && !strings.HasPrefix(takes, "[") {
		least = 1
	}
	return withPage(Env{}.verb(use, short, least, many, func(c *call) error {
		door, err := c.door()
		if err != nil {
			return err
		}
		line := strings.Join(strings.Fields(c.cmd.Name()+" "+strings.Join(c.args, " ")), " ")
		c.progress.say("waiting for the end of " + strconv.Quote(line))
		said, err := door.Do(c.ctx, line)
		if err != nil {
			return err
		}
		var text strings.Builder
		for l := range strings.Lines(cmp.Or(said, line+": done")) {
			text.WriteString(Text(strings.TrimSuffix(l, "\n")) + "\n")
		}
		return c.print(object{"line": line, "output": said}, text.String())
	}))
}
