package admin

import (
	"io"
	"strings"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/console"
)

type printer func(io.Writer, kgo.Record) error

// printer returns a function that writes records: unchanged to a pipe or file, and escaped to a terminal or the shell.
func (con *consumer) printer(c *call) (printer, error) {
	if c.json {
		return printJSON, nil
	}
	layout := strings.NewReplacer("%%", "%%", "%s", "%v").Replace(con.format)
	if con.separator != "" {
		layout = "%k" + con.separator.layout() + layout
	}
	format, err := kgo.NewRecordFormatter(layout)
	if err != nil {
		return nil, usageErrorf(`--format %.40q: %w; try '%%p %%o %%k %%v\n'`, layout, err)
	}
	escape := c.Cluster != nil || console.IsTerminal(c.cmd.OutOrStdout())
	text := func(b []byte) []byte { return []byte(EscapeText(string(b))) }
	var line []byte
	return func(out io.Writer, record kgo.Record) error {
		if escape {
			record.Key, record.Value = text(record.Key), text(record.Value)
			for i, h := range record.Headers {
				record.Headers[i] = kgo.RecordHeader{Key: EscapeText(h.Key), Value: text(h.Value)}
			}
		}
		line = format.AppendRecord(line[:0], &record)
		_, err := out.Write(line)
		return err
	}, nil
}

func printJSON(out io.Writer, r kgo.Record) error {
	headers := make([]object, len(r.Headers))
	for i, h := range r.Headers {
		headers[i] = object{}
		putBytes(headers[i], "key", []byte(h.Key))
		putBytes(headers[i], "value", h.Value)
	}
	o := object{"topic": r.Topic, "partition": r.Partition, "offset": r.Offset, "timestamp": r.Timestamp.UnixMilli(), "headers": headers}
	putBytes(o, "key", r.Key)
	putBytes(o, "value", r.Value)
	return writeJSON(out, o)
}

// putBytes stores b in o without loss. Bytes that are not valid UTF-8 are stored in base64, under name + "_base64".
func putBytes(o object, name string, b []byte) {
	switch {
	case b == nil:
		o[name] = nil
	case utf8.Valid(b):
		o[name] = string(b)
	default:
		o[name+"_base64"] = b
	}
}
