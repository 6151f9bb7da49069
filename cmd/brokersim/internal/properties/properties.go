// Package properties reads Java properties files, such as Kafka's server.properties.
package properties

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/textinput"
)

const maxFileBytes = 1 << 20

// A Property is a key with its value, and the line on which it begins.
type Property struct {
	Key, Value string
	Line       int
}

// Read returns the properties of a file in their order, including repeated keys. Its errors begin with name and the
// line number.
//
// It follows java.util.Properties, but also accepts every encoding of package textinput, and ignores white space at
// the end of a line.
func Read(name string, source io.Reader) ([]Property, error) { return read(name, source, true) }

// ReadVerbatim is like Read, for librdkafka's files: a backslash neither escapes a character nor continues a line.
func ReadVerbatim(name string, source io.Reader) ([]Property, error) {
	return read(name, source, false)
}

// readLines returns all lines of a file, including the empty ones.
func readLines(name string, source io.Reader) ([]string, error) {
	contents, err := io.ReadAll(io.LimitReader(source, maxFileBytes+1))
	if len(contents) > maxFileBytes {
		return nil, fmt.Errorf("%s: a properties file has at most %d MiB; is this the right file?", name, maxFileBytes>>20)
	}
	text, decodeErr := textinput.Decode(contents)
	lines := strings.Split(text, "\n")
	if err := cmp.Or(err, decodeErr); err != nil {
		return nil, fmt.Errorf("%s:%d: %w", name, len(lines), err)
	}
	return lines, nil
}

func read(name string, source io.Reader, hasEscapes bool) (all []Property, _ error) {
	lines, err := readLines(name, source)
	if err != nil {
		return nil, err
	}
	var pending strings.Builder              // the lines of a property so far
	first := 0                               // the number of the first of them; 0 between properties
	for i, line := range append(lines, "") { // the empty line ends a property that the last line continues
		line = strings.TrimFunc(line, isBlank)
		if first == 0 {
			if line == "" || line[0] == '#' || line[0] == '!' {
				continue
			}
			first = i + 1
		}
		if !hasEscapes {
			line = strings.ReplaceAll(line, `\`, `\\`)
		}
		if backslashes := len(line) - len(strings.TrimRight(line, `\`)); backslashes%2 == 1 {
			pending.WriteString(line[:len(line)-1])
			continue
		}
		pending.WriteString(line)
		if pending.Len() > 0 {
			key, value, err := split(pending.String())
			if err != nil {
				return nil, fmt.Errorf("%s:%d: %w", name, first, err)
			}
			all = append(all, Property{key, value, first})
		}
		pending.Reset()
		first = 0
	}
	return all, nil
}

// isBlank reports whether r is white space, or an invisible character that editors and web pages leave behind.
func isBlank(r rune) bool { return unicode.IsSpace(r) || r == '\u200b' || r == '\ufeff' || r == '\x1a' }

// split cuts a property at its first "=", ":" or white space that is not escaped.
func split(text string) (key, value string, err error) {
	end, escaped := len(text), false
	for i, r := range text {
		if !escaped && (r == '=' || r == ':' || isBlank(r)) {
			end = i
			break
		}
		escaped = !escaped && r == '\\'
	}
	value = strings.TrimLeftFunc(text[end:], isBlank)
	if strings.HasPrefix(value, "=") || strings.HasPrefix(value, ":") {
		value = value[1:]
	}
	if key, err = unescape(text[:end]); err != nil {
		return "", "", err
	}
	value, err = unescape(strings.TrimFunc(value, isBlank))
	return key, value, err
}

var controlEscapes = map[byte]byte{'t': '\t', 'n': '\n', 'r': '\r', 'f': '\f'}

func unescape(text string) (string, error) {
	var plain strings.Builder
	for {
		before, rest, _ := strings.Cut(text, `\`)
		plain.WriteString(before)
		switch {
		case rest == "":
			return plain.String(), nil
		case rest[0] == 'u':
			var units []uint16 // consecutive escapes may be a surrogate pair
			for text = text[len(before):]; strings.HasPrefix(text, `\u`); text = text[6:] {
				unit, err := strconv.ParseUint(text[2:min(6, len(text))], 16, 16)
				if err != nil || len(text) < 6 {
					return "", errors.New(`\u must be followed by four hexadecimal digits; write \\ for a backslash`)
				}
				units = append(units, uint16(unit))
			}
			plain.WriteString(string(utf16.Decode(units)))
		case controlEscapes[rest[0]] != 0:
			plain.WriteByte(controlEscapes[rest[0]])
			text = rest[1:]
		default:
			plain.WriteByte(rest[0])
			text = rest[1:]
		}
	}
}
