package console

import (
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

var terminalToken = regexp.MustCompile(`(?s)\x1b\[(\d*)([A-Z])|.`)

// renderScreen returns the rows that a terminal shows after the given output.
func renderScreen(output string) []string {
	rows, x, y := []string{""}, 0, 0
	for _, m := range terminalToken.FindAllStringSubmatch(output, -1) {
		n, _ := strconv.Atoi(m[1])
		switch {
		case m[2] == "A":
			y -= max(n, 1)
		case m[2] == "D":
			x -= max(n, 1)
		case m[2] == "J":
			rows = append(rows[:y], rows[y][:x])
		case m[2] == "K":
			rows[y] = rows[y][:x]
		case m[0] == "\r":
			x = 0
		case m[0] == "\n":
			if x, y = 0, y+1; y == len(rows) {
				rows = append(rows, "")
			}
		default:
			rows[y] = rows[y][:x] + m[0] + rows[y][min(x+1, len(rows[y])):]
			x++
		}
	}
	return rows
}

func TestTypedTextStaysWholeBelowOutputAndPanel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var screen strings.Builder
		in, keys := io.Pipe()
		c := newConsole(in, &screen)
		c.setEditing(true)
		read := make(chan string)
		go func() {
			line, _ := c.ReadLine()
			read <- line
		}()
		fmt.Fprint(keys, "\x04ki")
		synctest.Wait()
		c.Pin("old\ntable\n")
		fmt.Fprint(c, "an ")
		fmt.Fprintln(c, "event")
		c.Pin("table")
		require.Equal(t, []string{"an event", "table", "> ki"}, renderScreen(screen.String()))
		fmt.Fprint(keys, "ll 1\n")
		require.Equal(t, "kill 1", <-read)
		require.Equal(t, []string{"an event", "> kill 1", "table", ""}, renderScreen(screen.String()))
	})
}

func TestOutputAndPanelFit(t *testing.T) {
	var screen strings.Builder
	c := newConsole(nil, &screen)
	c.resize(200, 3)
	c.setEditing(true)
	c.Pin("a\nb\nc\n")
	fmt.Fprintln(c, strings.Repeat("x", 101))
	require.Equal(t, []string{strings.Repeat("x", 100), "   x", "a", "(2 more rows)", ""}, renderScreen(screen.String()))
}
