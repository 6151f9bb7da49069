package main

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// splitWords splits a line of "brokersim up" at white space, and drops its comment.
//
// A whole word, or the part after its first "=", may be quoted, and those quotes are removed. Other quotes and all
// brackets are kept, so that JSON and apostrophes stay as they are typed. White space between such a pair
// of brackets or quotes does not end the word.
//
// A comment begins at a "#" that is a word of its own, or that begins the line.
func splitWords(line string) (words []string, _ error) {
	for {
		line = strings.TrimLeftFunc(line, unicode.IsSpace)
		if rest, hash := strings.CutPrefix(line, "#"); line == "" || hash && (words == nil || atWordEnd(rest)) {
			return words, nil
		}
		word, rest, err := cutWord(line)
		if err != nil {
			return nil, err
		}
		words, line = append(words, word), rest
	}
}

func atWordEnd(rest string) bool {
	r, _ := utf8.DecodeRuneInString(rest)
	return rest == "" || unicode.IsSpace(r)
}

// jsonStart matches the beginning of a JSON object, or of an array of objects or strings.
var jsonStart = regexp.MustCompile(`^[{\[][\s{\[]*"`)

// cutWord returns the word at the beginning of the line, and what follows it.
func cutWord(line string) (word, rest string, _ error) {
	i := 0
	for !atWordEnd(line[i:]) {
		before, from := line[:i], line[i:]
		_, size := utf8.DecodeRuneInString(from)
		char := from[:size]
		switch {
		case closingQuotes[char] != nil && startsValue(before):
			text, rest, ok := cutQuoted(from[size:], closingQuotes[char])
			if !ok {
				return "", "", fmt.Errorf(`%.40q: close the quote, at the end of a word; write \" for a quote within quotes`, line)
			}
			return before + text, rest, nil
		case closingQuotes[char] != nil && endsWithPunctuation(before): // as in key:"a value"
			if _, rest, ok := cutQuoted(from[size:], closingQuotes[char]); ok {
				size = len(from) - len(rest)
			}
		case char == "{" || char == "[":
			if n := bracketedLength(from); n > 0 {
				size = n
			} else if jsonStart.MatchString(from) && len(strings.Fields(from)) > 1 {
				return "", "", fmt.Errorf("%.40q: close the bracket, or put the value in single quotes", line)
			}
		}
		i += size
	}
	return line[:i], line[i:], nil
}

// startsValue reports whether a quote that follows before opens a quoted value, whose quotes are removed.
func startsValue(before string) bool {
	name, isFlag := strings.CutSuffix(before, "=")
	return before == "" || isFlag && !strings.ContainsAny(name, `="'`)
}

func endsWithPunctuation(text string) bool { return strings.ContainsAny(text[len(text)-1:], ":=,;|(") }

// closingQuotes lists what may close each opening quote. Word processors and chat programs replace straight
// quotes by typographic ones, and sometimes only one of a pair.
var closingQuotes = map[string][]string{
	`"`: {`"`, "”"}, "“": {"”", `"`}, "”": {"”"}, "„": {"“", "”"}, "«": {"»"},
	"'": {"'", "’"}, "‘": {"’", "'"},
	"\x93": {"\x94"}, "\x91": {"\x92"}, // Windows-1252
}

// cutQuoted returns the text before the closing quote, which must end a word, and what follows that quote.
// A backslash escapes a quote, unless that would leave the word unterminated, as in "C:\dir\".
func cutQuoted(s string, closers []string) (text, rest string, ok bool) {
	for _, quote := range closers {
		if end := indexUnescaped(s, quote); end >= 0 && atWordEnd(s[end+len(quote):]) {
			return strings.ReplaceAll(s[:end], `\`+quote, quote), s[end+len(quote):], true
		}
		if text, rest, found := strings.Cut(s, quote); found && atWordEnd(rest) {
			return text, rest, true
		}
	}
	return "", "", false
}

// indexUnescaped returns the index of the first quote that no backslash escapes, or -1.
func indexUnescaped(s, quote string) int {
	for i := 0; i < len(s); i++ {
		if s[i] == '\\' {
			i++
		} else if strings.HasPrefix(s[i:], quote) {
			return i
		}
	}
	return -1
}

// bracketedLength returns the length of the text from an opening bracket to the one that closes it, or 0 if none
// does. Brackets within strings do not count.
func bracketedLength(s string) int {
	depth := 0
	for i := 0; i < len(s); i++ {
		switch c := s[i]; {
		case c == '{' || c == '[':
			depth++
		case c == '}' || c == ']':
			if depth--; depth == 0 {
				return i + 1
			}
		case (c == '"' || c == '\'') && strings.IndexByte("{[:,= \t", s[i-1]) >= 0:
			i += indexUnescaped(s[i+1:], s[i:i+1]) + 1
		}
	}
	return 0
}
