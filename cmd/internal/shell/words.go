package shell

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// SplitWords splits a line of "brokersim up" at white space, and drops its comment.
//
// A whole word, or the part after its first "=", may be quoted, and those quotes are removed. Other quotes and all
// brackets are kept, so that JSON and apostrophes stay as they are typed. White space between such a pair
// of brackets or quotes does not end the word.
//
// A comment begins at a "#" that is a word of its own, or that begins the line.
//
// An error does not quote the line, which may hold a password.
func SplitWords(line string) (words []string, _ error) {
	index := newLineIndex(line)
	for at := 0; ; {
		from := strings.TrimLeftFunc(line[at:], unicode.IsSpace)
		if rest, hash := strings.CutPrefix(from, "#"); from == "" || hash && (words == nil || atWordEnd(rest)) {
			return words, nil
		}
		word, end, problem := index.cutWord(len(line) - len(from))
		if problem != "" {
			return nil, fmt.Errorf("word %d: %s", len(words)+1, problem)
		}
		words, at = append(words, word), end
	}
}

func atWordEnd(rest string) bool {
	r, _ := utf8.DecodeRuneInString(rest)
	return rest == "" || unicode.IsSpace(r)
}

// cutWord returns the word that begins at start and the position after it, or what is wrong with the word.
func (x *lineIndex) cutWord(start int) (word string, end int, problem string) {
	i, inValue := start, false // inValue: the word is past the only place where a quoted value can begin
	for !atWordEnd(x.line[i:]) {
		_, size := utf8.DecodeRuneInString(x.line[i:])
		before, char, next := x.line[start:i], x.line[i:i+size], i+size
		switch closers := closingQuotes[char]; {
		case closers != nil && !inValue && startsValue(before):
			text, end, ok := x.cutQuoted(next, closers)
			if !ok {
				return "", 0, `close the quote, at the end of a word; write \" for a quote within quotes`
			}
			return before + text, end, ""
		case closers != nil && endsWithPunctuation(before): // as in key:"a value"
			inValue = inValue || strings.HasSuffix(before, "=")
			if _, end, ok := x.cutQuoted(next, closers); ok {
				next = end
			}
		case char == "{" || char == "[":
			if end := x.afterClosingBracket(next); end > 0 {
				next = end
			} else if i < x.lastSpace && x.startsJSON(i) {
				return "", 0, "close the bracket, or put the value in single quotes"
			}
		}
		i = next
	}
	return x.line[start:i], i, ""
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

// cutQuoted returns the text from start to the closing quote, which must end a word, and the position after that quote.
// A backslash escapes a quote, unless that would leave the word unterminated, as in "C:\dir\".
func (x *lineIndex) cutQuoted(start int, closers []string) (text string, end int, ok bool) {
	for _, quote := range closers {
		found := x.find(quote)
		if at := firstFrom(found.unescaped, start); at >= 0 && atWordEnd(x.line[at+len(quote):]) {
			return strings.ReplaceAll(x.line[start:at], `\`+quote, quote), at + len(quote), true
		}
		if at := firstFrom(found.all, start); at >= 0 && atWordEnd(x.line[at+len(quote):]) {
			return x.line[start:at], at + len(quote), true
		}
	}
	return "", 0, false
}
