package transactions

import (
	"fmt"
	"regexp"
	"regexp/syntax"

	"github.com/brokersim/brokersim/internal/kafka/patterns"
)

// These constants limit a pattern in ListTransactions. The memory for parsing depends on a pattern's length, and that for
// compiling and matching on its expanded size: the 7 bytes of a{1000} expand to 1,000 elements.
const (
	maxPatternBytes    = 1024
	maxPatternElements = 2048
)

// compilePattern returns the pattern of a ListTransactions request, or nil if it has none.
func compilePattern(text *string) (*regexp.Regexp, error) {
	if text == nil || *text == "" {
		return nil, nil
	}
	if len(*text) > maxPatternBytes {
		return nil, fmt.Errorf("it has %d bytes, and %d are allowed; use a shorter pattern", len(*text), maxPatternBytes)
	}
	if err := patterns.CheckCost(*text); err != nil {
		return nil, err
	}
	parsed, err := syntax.Parse(*text, syntax.Perl)
	if err != nil {
		return nil, fmt.Errorf("%w; use the syntax of RE2", err)
	}
	if n := countPatternElements(parsed); n > maxPatternElements {
		return nil, fmt.Errorf("it has %d elements with its repetitions written out, and %d are allowed; use * or + instead of counts", n, maxPatternElements)
	}
	pattern, err := regexp.Compile(*text)
	if err != nil {
		return nil, err
	}
	pattern.Longest()
	return pattern, nil
}

// countPatternElements counts the characters, classes, groups and operators of a pattern, with its repetitions written
// out. Package syntax limits nested counts to a product of 1,000, so the result cannot overflow.
func countPatternElements(re *syntax.Regexp) (n int) {
	for _, sub := range re.Sub {
		n += countPatternElements(sub)
	}
	switch re.Op {
	case syntax.OpLiteral:
		return len(re.Rune)
	case syntax.OpConcat:
		return n
	case syntax.OpRepeat:
		return n * max(1, re.Min, re.Max)
	default:
		return n + 1
	}
}
