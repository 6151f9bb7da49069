package admin

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/properties"
)

// A clientFile is a client's properties file, for Java or for librdkafka. It records which lines have been read and what
// is wrong with them, so that no line is dropped without a word.
type clientFile struct {
	name      string
	lines     map[string]properties.Property // the last one of each key
	providers properties.Providers

	read     map[string]bool
	problems map[string]error  // by key
	remarks  map[string]string // by key; each is the end of a warning that begins with the key
}

// librdkafkaKeys show that a file is for librdkafka, in whose values a backslash is an ordinary character.
var librdkafkaKeys = []string{
	"sasl.username", "sasl.password", "sasl.oauthbearer.client.secret", "sasl.oauthbearer.config",
	"ssl.ca.location", "ssl.certificate.location", "ssl.key.location",
}

func openClientFile(name string) (*clientFile, error) {
	source, err := os.Open(name) // it may be a pipe, as in --command-config <(...)
	if err != nil {
		return nil, err
	}
	defer source.Close()
	var text bytes.Buffer
	list, err := properties.ReadVerbatim(name, io.TeeReader(source, &text))
	has := func(keys ...string) bool {
		return slices.ContainsFunc(list, func(p properties.Property) bool { return slices.Contains(keys, p.Key) })
	}
	if err == nil && (has("sasl.jaas.config") || !has(librdkafkaKeys...)) {
		list, err = properties.Read(name, &text)
	}
	f := &clientFile{name: name, lines: map[string]properties.Property{}, read: map[string]bool{}, problems: map[string]error{}, remarks: map[string]string{}}
	for _, p := range list {
		f.lines[p.Key] = p
	}
	f.providers = properties.Providers{Environ: os.Environ(), Config: func(key string) string {
		f.read[key] = true
		return f.lines[key].Value
	}}
	return f, err
}

// find returns the first of the keys that the file has, or "". The keys are names for the same setting.
func (f *clientFile) find(keys ...string) string {
	for _, key := range keys {
		if _, ok := f.lines[key]; ok {
			return key
		}
	}
	return ""
}

// get returns the value of the key that find returns, and marks its line as obeyed.
func (f *clientFile) get(keys ...string) string {
	key := f.find(keys...)
	if key == "" {
		return ""
	}
	f.read[key] = true
	value, unlisted, err := f.providers.Expand(f.lines[key].Value)
	if err != nil {
		f.fail(key, "%w", err)
	} else if unlisted != "" {
		f.remarks[key] = "has a reference that stays as it is written, because config.providers does not list its provider"
	}
	return value
}

// fail records the first problem of a key, which the file need not have.
func (f *clientFile) fail(key, format string, args ...any) {
	if f.problems[key] == nil {
		f.problems[key] = fmt.Errorf("%s: %s: %w", f.place(key), key, fmt.Errorf(format, args...))
	}
}

func (f *clientFile) ignore(key, reason string) { f.remarks[key] = "is ignored; " + reason }

func (f *clientFile) place(key string) string {
	if p, ok := f.lines[key]; ok {
		return fmt.Sprintf("%s:%d", f.name, p.Line)
	}
	return f.name
}

func (f *clientFile) byLine(a, b string) int {
	return cmp.Or(cmp.Compare(f.lines[a].Line, f.lines[b].Line), cmp.Compare(a, b))
}

// report returns all problems, or else prints a warning for each line that has not been obeyed.
func (f *clientFile) report(warnings io.Writer, whyUnread func(key string) string) error {
	var problems []error
	for _, key := range slices.SortedFunc(maps.Keys(f.problems), f.byLine) {
		problems = append(problems, f.problems[key])
	}
	if problems != nil {
		return errors.Join(problems...)
	}
	for _, key := range slices.SortedFunc(maps.Keys(f.lines), f.byLine) {
		if f.remarks[key] == "" && !f.read[key] {
			f.ignore(key, whyUnread(key))
		}
		if remark := f.remarks[key]; remark != "" {
			subject := fmt.Sprintf("%.80q", key)
			if !strings.Contains(key, ".") && key != "acks" && key != "retries" { // it may be the rest of a password or of a key in PEM
				subject = "this line"
			}
			fmt.Fprintf(warnings, "brokersim: warning: %s\n", EscapeText(f.place(key)+": "+subject+" "+remark))
		}
	}
	return nil
}
