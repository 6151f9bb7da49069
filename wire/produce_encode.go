package wire

import "github.com/twmb/franz-go/pkg/kmsg"

// appendProduceResponse encodes a Produce response as kmsg would, but without reflection for each partition. ok is
// false unless the response has a flexible version and no error messages, record errors, leader hints or tags.
func appendProduceResponse(dst []byte, r *kmsg.ProduceResponse) (b []byte, ok bool) {
	const nothingElse = "\x01\x00\x00" // no bad records, no message, no tags
	ok = r.IsFlexible() && len(r.Brokers)+r.UnknownTags.Len() == 0
	e := encoder{b: dst, flexible: true}
	e.length(len(r.Topics))
	for i := 0; i < len(r.Topics) && ok; i++ {
		t := &r.Topics[i]
		ok = t.UnknownTags.Len() == 0
		if r.Version < 13 {
			e.text(t.Topic)
		} else {
			e.b = append(e.b, t.TopicID[:]...)
		}
		e.length(len(t.Partitions))
		for j := 0; j < len(t.Partitions) && ok; j++ {
			p := &t.Partitions[j]
			ok = p.ErrorMessage == nil && len(p.ErrorRecords)+p.UnknownTags.Len() == 0 &&
				p.CurrentLeader.LeaderID == -1 && p.CurrentLeader.LeaderEpoch == -1
			e.int32(p.Partition)
			e.int16(p.ErrorCode)
			e.int64(p.BaseOffset)
			e.int64(p.LogAppendTime)
			e.int64(p.LogStartOffset)
			e.b = append(e.b, nothingElse...)
		}
		e.noTags()
	}
	e.int32(r.ThrottleMillis)
	e.noTags()
	return e.b, ok
}
