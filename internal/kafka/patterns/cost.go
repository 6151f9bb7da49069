package patterns

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	// maxUnicodeClasses limits the classes such as \pL. The parser copies and sorts hundreds of ranges for each.
	maxUnicodeClasses = 100
	// maxFoldedRunes limits the ranges beyond ASCII in an expression that ignores case. The parser looks up the other
	// case of each character in them.
	maxFoldedRunes = 250_000
	// maxNestedBytes limits the length of an expression times its nested groups of the form (?:...). The parser copies
	// the contents of such a group into the one around it.
	maxNestedBytes = 500_000
)

var ignoresCase = regexp.MustCompile(`\(\?[msU]*i`)

// CheckCost returns an error if the parser could take long for an expression, whose length the caller has limited. It
// does not know the structure of the expression, and so it overestimates: it also counts what is quoted, and takes
// every hyphen for a range.
func CheckCost(regex string) error {
	const remedy = "use ASCII classes such as [a-z], or a dot"
	switch {
	case strings.Count(regex, `\p`)+strings.Count(regex, `\P`) > maxUnicodeClasses:
		return fmt.Errorf(`it has more than %d Unicode classes such as \pL; %s`, maxUnicodeClasses, remedy)
	case foldedRunes(regex) > maxFoldedRunes:
		return fmt.Errorf("it ignores case, and its ranges beyond ASCII have more than %d characters; %s", maxFoldedRunes, remedy)
	case strings.Count(regex, "(?")*len(regex) > maxNestedBytes && outerGroups(regex)*len(regex) > maxNestedBytes:
		return errors.New("it has too many nested groups for its length; use fewer")
	}
	return nil
}

// outerGroups returns an upper bound on the groups that begin with (? and have other groups inside.
func outerGroups(regex string) (n int) {
	for _, rest := range strings.Split(regex, "(")[1:] {
		if !strings.HasPrefix(rest, "?") {
			continue
		}
		end := strings.IndexByte(rest, ')')
		if _, err := syntax.Parse("("+rest[:end+1], syntax.Perl); err != nil {
			n++
		}
	}
	return n
}

// foldedRunes returns an upper bound on the characters beyond ASCII whose other case the parser looks up.
func foldedRunes(regex string) (n int) {
	if !ignoresCase.MatchString(regex) {
		return 0
	}
	for _, rest := range strings.Split(regex, "-")[1:] {
		if last := firstRune(rest); last > unicode.MaxASCII {
			n += int(min(last, lastCasedRune))
		}
	}
	return n
}

// lastCasedRune is the last character that has another case. The parser skips those after it.
var lastCasedRune = rune(unicode.CaseRanges[len(unicode.CaseRanges)-1].Hi)

// firstRune returns an upper bound on the character with which a part of an expression begins.
func firstRune(s string) rune {
	const highestShortEscape = 0o777 // \777; \xFF is lower
	if braced, ok := strings.CutPrefix(s, `\x{`); ok {
		digits, _, _ := strings.Cut(braced, "}")
		n, _ := strconv.ParseUint(digits, 16, 31) // The parser rejects what is no number.
		return rune(n)
	}
	if len(s) > 1 && s[0] == '\\' && strings.Contains("x01234567", s[1:2]) {
		return highestShortEscape
	}
	r, size := utf8.DecodeRuneInString(s)
	if size == 0 {
		return 0
	}
	return r
}
