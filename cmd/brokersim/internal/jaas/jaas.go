// Package jaas reads Java's login configuration: the value of sasl.jaas.config, or a file with named sections.
package jaas

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/brokersim/brokersim/internal/base/textlines"
)

// An Entry is one login module with its options.
type Entry struct {
	Section string // such as "KafkaServer"; "" in sasl.jaas.config
	Module  string
	Options map[string]string
}

// Parse returns the entries of sasl.jaas.config, each of the form: MODULE required NAME="VALUE" ...;
// Unlike Kafka, it does not need the last semicolon. Its errors never quote the text, which holds passwords.
func Parse(text string) ([]Entry, error) { return parse(text, "=;") }

// ParseFile is like Parse, for a file whose entries are in sections: NAME { ... };
func ParseFile(text string) ([]Entry, error) { return parse(text, "=;{}") }

// A token is a word or a string, or else one character of punctuation.
type token struct {
	text        string
	punctuation bool
}

func parse(text, punctuation string) (entries []Entry, _ error) {
	tokens, err := tokenize(textlines.Normalize(text), punctuation)
	if err != nil {
		return nil, err
	}
	is := func(i int, mark string) bool { return i < len(tokens) && tokens[i] == token{mark, true} }
	isText := func(i int) bool { return i < len(tokens) && !tokens[i].punctuation }
	for section := ""; len(tokens) > 0; {
		switch {
		case is(0, ";"), is(0, "}"):
			tokens = tokens[1:]
			continue
		case isText(0) && is(1, "{"):
			section, tokens = tokens[0].text, tokens[2:]
			continue
		case !isText(0) || !isText(1) || !slices.Contains(controlFlags, strings.ToLower(tokens[1].text)):
			return nil, errors.New(`write the login module, "required", and then the options, without quotes around the whole`)
		}
		e := Entry{section, tokens[0].text, map[string]string{}}
		for tokens = tokens[2:]; isText(0); tokens = tokens[3:] {
			if !is(1, "=") || !isText(2) {
				return nil, fmt.Errorf(`option %d is not of the form name="value"; put each value in quotes`, len(e.Options)+1)
			}
			e.Options[tokens[0].text] = tokens[2].text
		}
		if is(0, "=") {
			return nil, errors.New(`a value contains "="; put it in quotes`)
		}
		entries = append(entries, e)
	}
	return entries, nil
}

var controlFlags = []string{"required", "requisite", "sufficient", "optional"}

func tokenize(text, punctuation string) (tokens []token, _ error) {
	for {
		text = strings.TrimLeftFunc(text, isSpace)
		var closed bool
		switch {
		case text == "":
			return tokens, nil
		case strings.HasPrefix(text, "//"):
			_, text, _ = strings.Cut(text, "\n")
		case strings.HasPrefix(text, "/*"):
			if _, text, closed = strings.Cut(text[2:], "*/"); !closed {
				return nil, errors.New("a comment has no end; close it with */")
			}
		case strings.IndexByte(punctuation, text[0]) >= 0:
			tokens, text = append(tokens, token{text[:1], true}), text[1:]
		case text[0] == '"' || text[0] == '\'':
			var value string
			if value, text, closed = cutString(text[1:], text[0]); !closed {
				return nil, errors.New("a quote is not closed; close it")
			}
			tokens = append(tokens, token{text: value})
		case strings.HasPrefix(text, "“") || strings.HasPrefix(text, "”") || strings.HasPrefix(text, "‘") || strings.HasPrefix(text, "„"):
			return nil, errors.New(`a value has typographic quotes; replace them by straight ones (")`)
		default:
			end := wordLength(text, punctuation)
			tokens, text = append(tokens, token{text: text[:end]}), text[end:]
		}
	}
}

func isSpace(r rune) bool { return r <= ' ' || r == '\u00a0' || r == '\ufeff' }

func wordLength(text, punctuation string) int {
	for i, r := range text {
		if isSpace(r) || r == '"' || r == '\'' || strings.ContainsRune(punctuation, r) || strings.HasPrefix(text[i:], "/*") {
			return i
		}
	}
	return len(text)
}

// cutString returns the value of a string up to its closing quote, and the text after that quote. The escapes are those
// of java.io.StreamTokenizer.
func cutString(text string, quote byte) (value, rest string, closed bool) {
	var plain strings.Builder
	for i := 0; i < len(text); i++ {
		c := text[i]
		if c == quote {
			return plain.String(), text[i+1:], true
		}
		if c == '\\' && i+1 < len(text) {
			i++
			if r, digits := octal(text[i:]); digits > 0 {
				plain.WriteRune(r)
				i += digits - 1
				continue
			}
			if c = text[i]; strings.IndexByte(escapeLetters, c) >= 0 {
				c = "\a\b\f\n\r\t\v"[strings.IndexByte(escapeLetters, c)]
			}
		}
		plain.WriteByte(c)
	}
	return "", "", false
}

const escapeLetters = "abfnrtv"

// octal reads the longest octal number below 256 with up to three digits.
func octal(text string) (r rune, digits int) {
	for digits = min(3, len(text)); digits > 0; digits-- {
		if n, err := strconv.ParseUint(text[:digits], 8, 8); err == nil {
			return rune(n), digits
		}
	}
	return 0, 0
}

var escape = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`)

// Quote returns a value as a string that Parse and Java read back unchanged.
func Quote(value string) string { return `"` + escape.Replace(value) + `"` }
