package external

import (
	"fmt"
	"slices"
	"strings"
)

// circumstances has the facts about a whole run that help to explain a finding.
type circumstances struct {
	outputs      outputs
	transactions bool     // the program uses them
	faults       bool     // the run had any
	onlySIGTERM  bool     // its one fault was a restart
	usualTopics  []string // see profile.unchecked
	// lateResults is true if results appeared only at the program's end in the run without faults.
	lateResults bool
}

// explain returns the kind of a finding, which may be more exact than the tally's, and its likely cause. r is the first
// record that it affects.
func explain(kind string, r recordHistory, c circumstances) (exactKind, cause string) {
	switch {
	case kind == lost && r.writes == 0 && (r.skipped || r.deliveries == 0):
		return skipped, "the program began to read after the record, although it had committed no offset that covers it. " +
			"It probably starts at the latest offset: give it a fixed group.id, and set auto.offset.reset (for a share group, share.auto.offset.reset) to earliest"
	case kind == lost:
		return lost, causeOfLoss(r, c)
	case kind == duplicate:
		return duplicate, causeOfDuplicate(r, c)
	case r.writes > 0 && !r.idempotent && c.faults:
		return kind, "the producer is not idempotent, so a retry can overtake a later write. Set enable.idempotence=true. " +
			"The program may also work on several records of one key at a time"
	}
	return kind, "the program works on several records of one key at a time, or retries a record after later ones"
}

func causeOfLoss(r recordHistory, c circumstances) string {
	switch {
	case r.otherTopic != "" && !slices.Contains(c.usualTopics, "topic:"+r.otherTopic):
		return fmt.Sprintf("the program wrote the record to %s, which it did not do without a fault. "+
			"If that is a dead-letter topic, whose records count as results, add --out topic:%[1]s", r.otherTopic)
	case r.writes > 0 && r.acks == 0:
		return "the program writes with acks=0, so it does not learn that no broker has stored a result. Set acks=all"
	case r.write == acknowledged && r.acks == 1:
		return "the program writes with acks=1. The leader acknowledged the result, and lost its leadership before a follower had a copy. Set acks=all"
	case r.ignoredAfterRestart():
		without := "a result"
		if len(c.outputs.topics) > 0 {
			without = "trying to write a result"
		}
		return "a later start of the program got the record again, and committed it without " + without + ". " +
			"Does the program mark work as done before the write, for example in a database? Mark it only after the result is safe"
	case r.inTransaction && r.committed && !r.committedInTransaction:
		return "the result was written in a transaction that was not committed, but the offset was committed outside it. " +
			"Commit the offsets in the transaction (sendOffsetsToTransaction)"
	case r.inTransaction && r.write == acknowledged:
		return "the result was written in a transaction that was aborted, and the program went on without reading the record again. " +
			"After an abort, seek to the committed offsets"
	case r.write == rejected:
		return fmt.Sprintf("a broker rejected the result with %s, and the program went on. Check the outcome of each write, and do not commit after an error", r.rejection)
	case r.writes > 0 && r.committed && r.writeAtCommit != acknowledged:
		return "the program committed the record before a broker had acknowledged its result. Wait for the write, and check its outcome, before you commit"
	case !c.faults:
		return "the program drops the record even without a fault. If it filters records, feed only those that it keeps; if it has further outputs, add them with --out"
	case c.lateResults:
		return "the program keeps results in a buffer until it ends, and commits their records earlier. Flush the output before each commit"
	case c.onlySIGTERM && r.committed:
		return "the program committed the record, and ended after SIGTERM before its work on it was done. Finish the work before the last commit; closing a consumer may commit too"
	case r.passedOver:
		return "the program fetched the record, and began to read after it when it started again. It stores its position before the result is safe"
	case r.committed && len(c.outputs.topics) > 0:
		return "the program committed the record before it had sent the result. Commit only after the write has been acknowledged; " +
			"a client or a framework that commits by itself does not know what is still in progress"
	case r.committed:
		return "the program committed the record before its work on it was done. Commit only after the work; " +
			"a client or a framework that commits by itself does not know what is still in progress"
	}
	return "the program fetched the record and went past it without a result. Its log may show an error that it has ignored"
}

func causeOfDuplicate(r recordHistory, c circumstances) string {
	switch {
	case r.writes > 0 && c.transactions && !r.inTransaction:
		return "the program uses transactions, but wrote this result outside of one. Write it with the transactional producer"
	case r.inTransaction && !r.committedInTransaction:
		return "the result was written in a transaction, but the offset was not committed in it. Commit the offsets in the transaction (sendOffsetsToTransaction)"
	case r.deliveries > 1 && r.writes > 0 && !r.inTransaction:
		return "the program got the record again, because its commit had not happened, and wrote a second result. " +
			"Write the results and commit the offsets in one transaction"
	case r.deliveries > 1:
		return "the program got the record again, because its commit had not happened, and repeated its work. " +
			"Make the work idempotent, for example with a unique key, or use --expect at-least-once"
	case r.writes > 1 && !r.idempotent:
		return "the producer repeated a write whose response it had not received, and is not idempotent. Set enable.idempotence=true"
	}
	return "the program got the record once, and gave two results for it. If it prints a token in several lines, let --out or --check see only one of them"
}

// describe returns the sentence that names a finding's records.
func describe(kind string, records []Record, all int, input string, o outputs) string {
	first := records[0]
	subject := fmt.Sprintf("record %d (%s-%d, offset %d, token %s)", first.Number, input, first.Partition, first.Offset, first.Token)
	sentence := map[string]string{
		lost:       "%s has no result in %v",
		skipped:    "%s was skipped, and has no result in %v",
		duplicate:  "%s has more than one result in %v",
		outOfOrder: "the result of %s precedes that of an earlier record with the same key in %v",
	}[kind]
	sentence = fmt.Sprintf(sentence, subject, o)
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
	return fmt.Sprintf("%s. That also holds for %s %s, of %d in all", sentence, noun, list, all)
}
