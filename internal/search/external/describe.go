package external

import (
	"fmt"
	"strings"

	"github.com/brokersim/brokersim/internal/base/wording"
	"github.com/brokersim/brokersim/internal/search/explore"
	"github.com/brokersim/brokersim/internal/search/traffic"
)

// describe returns the sentence that names a finding's records.
func describe(kind string, records traffic.Records, all int, input string, o outputs) string {
	first := records[0]
	subject := fmt.Sprintf("record %d (%s-%d, offset %d, token %s)", first.Number, input, first.Partition, first.Offset, first.Token)
	if first.Request {
		subject = fmt.Sprintf("record %d (a request, token %s)", first.Number, first.Token)
	}
	if first.Optional && !first.Extra {
		subject = "the bad " + subject
	}
	sentence := map[string]string{
		traffic.Lost:       "%s has no result in %v",
		traffic.Skipped:    "%s was skipped, and has no result in %v",
		traffic.Duplicate:  "%s has more than one result in %v",
		traffic.OutOfOrder: "the result of %s precedes that of an earlier record with the same " + orderedBy(first.Key) + " in %v",
	}[kind]
	sentence = fmt.Sprintf(sentence, subject, describePlaces(o.places, " or "))
	if len(first.Absent) > 0 {
		sentence = fmt.Sprintf("%s is in %s, but not in %s", subject, describePlaces(first.Results.Places, " and "), describePlaces(first.Absent, " or "))
	}
	if len(records) == 1 {
		return sentence
	}
	const shown = 8
	var others []string
	for _, r := range records[1:min(len(records), shown)] {
		others = append(others, fmt.Sprint(r.Number))
	}
	noun, list := "record", strings.Join(others, ", ")
	if len(others) > 1 {
		noun += "s"
	}
	if len(records) > shown {
		list += fmt.Sprintf(" and %d others", len(records)-shown)
	}
	return fmt.Sprintf("%s. That also affects %s %s; the run had %d", sentence, noun, list, all)
}

// orderedBy names what a record with this key shares with the records whose order it must keep.
func orderedBy(key string) string {
	if key == "" {
		return "partition"
	}
	return "key"
}

// describeInput says how an input differs from the usual one.
func describeInput(in explore.Input) string {
	var parts []string
	if in.Backlog > 0 {
		parts = append(parts, "a backlog of "+wording.Plural(in.Backlog, "record"))
	}
	if in.Gaps {
		parts = append(parts, "gaps between offsets")
	}
	if in.BadRecords {
		parts = append(parts, "bad records")
	}
	if len(parts) == 0 {
		return wording.Plural(in.Records, "record")
	}
	return strings.Join(parts, " and ")
}
