package admin

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"text/tabwriter"
	"unicode"
	"unicode/utf8"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/output"
)

// EscapeText escapes control characters and invalid UTF-8 in s, so that a terminal displays them instead of interpreting them.
func EscapeText(s string) string {
	var b strings.Builder
	for s != "" {
		r, n := utf8.DecodeRuneInString(s)
		if r == utf8.RuneError && n == 1 || unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp) {
			b.WriteString(strings.Trim(strconv.Quote(s[:n]), `"`))
		} else {
			b.WriteString(s[:n])
		}
		s = s[n:]
	}
	return b.String()
}

type object = map[string]any

// A table is printed in columns, or as a JSON array with an object for each row.
type table struct {
	columns []string
	rows    [][]any
}

func newTable(columns ...string) *table { return &table{columns: columns} }

func (t *table) add(cells ...any) { t.rows = append(t.rows, cells) }

func (t *table) MarshalJSON() ([]byte, error) {
	objects := make([]object, len(t.rows))
	for i, row := range t.rows {
		objects[i] = object{}
		for j, v := range row {
			if ids, ok := v.([]int32); ok && ids == nil {
				v = []int32{}
			}
			objects[i][t.columns[j]] = v
		}
	}
	return json.Marshal(objects)
}

func (t *table) String() string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, strings.ToUpper(strings.ReplaceAll(strings.Join(t.columns, "\t"), "_", "-")))
	for _, row := range t.rows {
		cells := make([]string, len(row))
		for i, v := range row {
			cells[i] = cell(v)
		}
		fmt.Fprintln(w, strings.Join(cells, "\t"))
	}
	_ = w.Flush() // writing to a Builder cannot fail
	return b.String()
}

// section returns the table as a further paragraph, if it has rows.
func (t *table) section() string {
	if len(t.rows) == 0 {
		return ""
	}
	return "\n" + t.String()
}

func cell(v any) string {
	text := fmt.Sprint(v)
	switch v.(type) {
	case nil:
		text = ""
	case []int32:
		text = strings.ReplaceAll(strings.Trim(text, "[]"), " ", ",")
	}
	return cmp.Or(EscapeText(text), "-")
}

// nilIfNegative turns the protocol's -1 into an empty table cell.
func nilIfNegative[N int32 | int64](n N) any {
	if n < 0 {
		return nil
	}
	return n
}

// print writes the result: the value with --json, or else the text.
func (c *call) print(value any, text string) error {
	c.progress.stop()
	if c.json {
		return output.IgnoreClosedPipe(writeJSON(c.cmd.OutOrStdout(), value))
	}
	_, err := io.WriteString(c.cmd.OutOrStdout(), text)
	return output.IgnoreClosedPipe(err)
}

func (c *call) show(t *table) error { return c.print(t, t.String()) }

// writeJSON writes value as one line of JSON. It also escapes the control characters that JSON permits unescaped.
func writeJSON(out io.Writer, value any) error {
	encoded, err := json.Marshal(value)
	if err != nil {
		return err
	}
	line := make([]byte, 0, len(encoded)+1)
	for _, r := range string(encoded) {
		if r > '~' && unicode.In(r, unicode.Cc, unicode.Bidi_Control) {
			line = fmt.Appendf(line, `\u%04x`, r)
		} else {
			line = utf8.AppendRune(line, r)
		}
	}
	_, err = out.Write(append(line, '\n'))
	return err
}

// PrintError prints an error as one line.
func PrintError(errs io.Writer, err error) {
	message := strings.TrimPrefix(err.Error(), "brokersim: ") // the library's errors have this prefix, too
	fmt.Fprintf(errs, "brokersim: %s\n", EscapeText(strings.ReplaceAll(message, "\n", "; ")))
}
