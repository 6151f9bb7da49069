package main

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/brokersim/brokersim/internal/base/nearest"
)

// A document quotes a figure between two HTML comments, which are not rendered:
//
//	<!--=start-->7.6 ms<!--/-->
const quoteBegins, quoteEnds = "<!--=", "<!--/-->"

var quoted = regexp.MustCompile(quoteBegins + `([\w-]+)-->[^<\n]*` + quoteEnds)

// fill replaces each quoted figure in the document with its current value.
func (r *results) fill(document string) (filled string, err error) {
	open := strings.Count(document, quoteBegins)
	filled = quoted.ReplaceAllStringFunc(document, func(old string) string {
		open--
		name := quoted.FindStringSubmatch(old)[1]
		q, ok := quotes[name]
		if !ok {
			err = fmt.Errorf("bench/report/quotes.go has no figure %q%s", name, nearest.Hint(name, slices.Collect(maps.Keys(quotes))))
			return old
		}
		return quoteBegins + name + "-->" + q.format(r) + quoteEnds
	})
	if open > 0 {
		return "", errors.New("a figure that begins with " + quoteBegins + " must end with " + quoteEnds + " in the same line")
	}
	return filled, err
}

// A quote is a figure that documents can include, with the function that formats it.
type quote struct {
	figure
	show func(float64) string
}

// format returns the formatted median, followed by the number of runs if there were fewer than five.
func (q quote) format(r *results) string {
	switch e := r.entries[q.figure]; {
	case e.runs == 0:
		return "not measured"
	case e.runs == 1:
		return q.show(e.median()) + " (one run)"
	case e.runs < 5:
		return fmt.Sprintf("%s (%d runs)", q.show(e.median()), e.runs)
	default:
		return q.show(e.median())
	}
}

// formatTwoDigits formats v with two significant digits, because further digits are not reproducible.
func formatTwoDigits(v float64) string {
	v, _ = strconv.ParseFloat(strconv.FormatFloat(v, 'e', 1, 64), 64)
	if size := math.Abs(v); size >= 1 && size < 10 {
		return strconv.FormatFloat(v, 'f', 1, 64)
	}
	text := strconv.FormatFloat(v, 'f', -1, 64)
	for i := len(text) - 3; v >= 1000 && i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

func withUnit(unit string) func(float64) string {
	return func(v float64) string { return formatTwoDigits(v) + " " + unit }
}

func millis(ms float64) string {
	if ms >= 995 {
		return formatTwoDigits(ms/1000) + " s"
	}
	return formatTwoDigits(ms) + " ms"
}

func micros(us float64) string { return millis(us / 1e3) }
func nanos(ns float64) string  { return millis(ns / 1e6) }
