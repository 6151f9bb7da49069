package history

import "errors"

// These are the violations that [Group.Broken] finds from the reports of [Group.Processed].
var (
	// ErrUnprocessed means that a record is in a topic that the group consumes, and was never processed.
	ErrUnprocessed = errors.New("unprocessed")
	// ErrReprocessed means that a record was processed more than once; see [Group.ForbidReprocessing].
	ErrReprocessed = errors.New("reprocessed")
)

// processing is what a group has reported as processed, and what the test expects of it.
type processing struct {
	records            map[topicPartition]map[int64]processedRecord
	topics             []string // given to MustProcess
	allowBacklog, once bool
}

type processedRecord struct {
	times int
	by    string // the member that processed it last; "" if it is not known
}

// Processed reports that the program has finished its work for a record, for example that it has stored the record's
// row. After the first call, the group must process every record of the topics that it consumes; see the package
// comment.
func (g *Group) Processed(topic string, partition int32, offset int64) {
	g.recordProcessed(topicPartition{topic, partition}, offset, "")
}

// Processed is [Group.Processed]. An error about a record that was processed twice names the member.
func (m *Member) Processed(topic string, partition int32, offset int64) {
	m.group.recordProcessed(topicPartition{topic, partition}, offset, m.name)
}

func (g *Group) recordProcessed(at topicPartition, offset int64, by string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	p := &g.processing
	if p.records == nil {
		p.records = map[topicPartition]map[int64]processedRecord{}
	}
	if p.records[at] == nil {
		p.records[at] = map[int64]processedRecord{}
	}
	p.records[at][offset] = processedRecord{p.records[at][offset].times + 1, by}
}

// MustProcess requires the group to process every record of these topics, and of all others that it consumes, even
// if the program never calls Processed or never joins the group.
func (g *Group) MustProcess(topic string, more ...string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.processing.topics = append(append(g.processing.topics, topic), more...)
}

// AllowBacklog lets a test end before the group has processed the records at and beyond its committed offsets. An
// unprocessed record below a committed offset is still a violation.
func (g *Group) AllowBacklog() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.processing.allowBacklog = true
}

// ForbidReprocessing makes it a violation to process a record more than once. By default that is allowed, because
// Kafka delivers at least once.
func (g *Group) ForbidReprocessing() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.processing.once = true
}

// CountProcessed returns how many different records were processed, and how many further calls of Processed repeated
// one of them.
func (g *Group) CountProcessed() (records, repeats int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, partition := range g.processing.records {
		records += len(partition)
		for _, r := range partition {
			repeats += r.times - 1
		}
	}
	return records, repeats
}

// checkRequested reports whether the test has asked for the check of processed records.
func (p *processing) checkRequested() bool { return len(p.records) > 0 || len(p.topics) > 0 }
