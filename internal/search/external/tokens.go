package external

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
)

// A token has 15 digits: a random prefix for the run, and the record's number. Digits survive a change of case, need no
// quoting in any language, and fit into a JSON number. The prefix keeps runs apart that share a database.
const (
	tokenPlaceholder = "{token}"
	numberDigits     = 4
)

// newTokenPrefix returns a 9 and ten lower digits, so that digits before a token cannot begin a second match.
func newTokenPrefix() string {
	prefix := []byte("9")
	for range 10 {
		prefix = append(prefix, byte('0'+rand.IntN(9)))
	}
	return string(prefix)
}

// A Record is a record that the search has fed to the program.
type Record struct {
	Number    int    `json:"number"` // from 1, in the order of the run
	Token     string `json:"token"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
	Key       string `json:"key"`
	Value     string `json:"value"`
}

// A recordMaker makes the records of one run. It gives the keys to the partitions in turn.
type recordMaker struct {
	options    *Options
	prefix     string
	made       int
	partitions map[string]int32 // by key
	ends       map[int32]int64
}

func newRecordMaker(o *Options, prefix string) *recordMaker {
	return &recordMaker{options: o, prefix: prefix, partitions: map[string]int32{}, ends: map[int32]int64{}}
}

// keys returns how many values {key} has. That many records in a row reach every partition.
func (m *recordMaker) keys() int { return 2 * m.options.Partitions }

func (m *recordMaker) next() Record {
	index := m.made
	m.made++
	r := Record{Number: m.made, Token: fmt.Sprintf("%s%0*d", m.prefix, numberDigits, m.made), Partition: int32(index % m.options.Partitions)}
	fill := strings.NewReplacer(tokenPlaceholder, r.Token, "{number}", strconv.Itoa(r.Number), "{key}", strconv.Itoa(1+index%m.keys()))
	r.Key, r.Value = fill.Replace(m.options.Key), fill.Replace(m.options.Values[index%len(m.options.Values)])
	if r.Key != "" {
		if _, known := m.partitions[r.Key]; !known {
			m.partitions[r.Key] = int32(len(m.partitions) % m.options.Partitions)
		}
		r.Partition = m.partitions[r.Key]
	}
	r.Offset = m.ends[r.Partition]
	m.ends[r.Partition]++
	return r
}

// A tokenScanner finds a run's tokens in a stream, in constant memory, however the stream is split into writes.
//
// A line often repeats its token, as in "order 17: invoice 17", and that is one result. A line with different tokens is a
// list of results, so each occurrence in it counts.
type tokenScanner struct {
	prefix []byte
	found  func(number int)
	whole  bool // the stream is one result, such as a record, even if it has several lines

	rest          []byte // the end of the previous write, in which a token may begin
	first, copies int    // the line's first token, and how often the line has repeated it
	isList        bool
}

func newTokenScanner(prefix string, found func(number int)) *tokenScanner {
	return &tokenScanner{prefix: []byte(prefix), found: found}
}

// tokensIn calls found with the tokens in the parts of one record.
func tokensIn(prefix string, found func(number int), parts ...[]byte) {
	s := tokenScanner{prefix: []byte(prefix), found: found, whole: true}
	for _, part := range parts {
		_, _ = s.Write(part)
		s.rest = nil
	}
}

func (s *tokenScanner) Write(b []byte) (int, error) {
	data := append(s.rest, b...)
	for {
		start := bytes.Index(data, s.prefix)
		end := start + len(s.prefix) + numberDigits
		if start < 0 || end > len(data) {
			if start < 0 {
				start = max(0, len(data)-len(s.prefix))
			}
			s.pass(data[:start])
			s.rest = bytes.Clone(data[start:])
			return len(b), nil
		}
		s.pass(data[:start])
		if number, err := strconv.ParseUint(string(data[end-numberDigits:end]), 10, 16); err == nil && number > 0 {
			s.note(int(number))
		} else {
			end = start + 1
		}
		data = data[end:]
	}
}

// pass skips text that has no token.
func (s *tokenScanner) pass(text []byte) {
	if !s.whole && bytes.IndexByte(text, '\n') >= 0 {
		s.first, s.copies, s.isList = 0, 0, false
	}
}

func (s *tokenScanner) note(number int) {
	switch {
	case s.first == 0:
		s.first = number
	case number == s.first && !s.isList:
		s.copies++
		return
	default:
		for s.isList = true; s.copies > 0; s.copies-- {
			s.found(s.first)
		}
	}
	s.found(number)
}
