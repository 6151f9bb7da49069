package answers

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/klauspost/compress/s2"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/partition/batchtest"
)

func produce() []Case {
	pizza := batchtest.NewBatch("one pizza")
	changed := func(change func(b []byte)) []byte {
		b := batchtest.NewBatch("one pizza", "another pizza")
		change(b)
		return b
	}
	keyed := batchtest.Record{Key: []byte("k"), Value: []byte("v")}
	return []Case{
		{Name: "produce", Given: topic("menu"), Ask: requests(produceRequest("menu", pizza))},
		{Name: "produce to an unknown topic", Ask: requests(produceRequest("nothing", pizza))},
		{Name: "produce to an unknown partition", Ask: requests(toPartition(7, produceRequest("menu", pizza)))},
		{Name: "produce with acks=7", Ask: requests(withAcks(7, produceRequest("menu", pizza)))},
		{Name: "produce with a transactional id, without a transaction", Ask: requests(transactionalID("nobody").sends(10, "menu", pizza))},

		{Name: "a batch with a wrong checksum", Ask: requests(produceRequest("menu", changed(func(b []byte) { b[17]++ })))},
		{Name: "a batch whose first offset is not 0", Ask: requests(produceRequest("menu", batchtest.Spec{BaseOffset: 5, Records: batchtest.Values("a")}.Bytes()))},
		{Name: "a batch with fewer records than it says", Ask: requests(produceRequest("menu", changed(func(b []byte) { b[60] = 3; b[26] = 2; batchtest.FixLengthAndCRC(b) })))},
		{Name: "a batch that is cut off", Ask: requests(produceRequest("menu", pizza[:len(pizza)-3]))},
		{Name: "two batches for one partition", Ask: requests(produceRequest("menu", append(batchtest.NewBatch("a"), batchtest.NewBatch("b")...)))},
		{Name: "no batch", Ask: requests(produceRequest("menu", []byte{}))},
		{Name: "a batch without records", Ask: requests(produceRequest("menu", batchtest.Spec{}.Bytes()))},
		{Name: "a control batch", Ask: requests(produceRequest("menu", batchtest.Spec{Control: true, Records: batchtest.Values("a")}.Bytes()))},
		{Name: "a transactional batch", Ask: requests(produceRequest("menu", batchtest.Spec{Transactional: true, Producer: &batchtest.Producer{ID: 1}, Records: batchtest.Values("a")}.Bytes()))},
		{Name: "a message of format 0", Ask: requests(produceRequest("menu", message(0)))},
		{Name: "a message of format 1", Ask: requests(produceRequest("menu", message(1)))},

		{Name: "lz4 with blocks that are linked", Ask: requests(produceRequest("menu", compressedBatch(3, linkedLZ4)))},
		{Name: "S2 sold as snappy", Ask: requests(produceRequest("menu", compressedBatch(2, func(b []byte) []byte { return s2.Encode(nil, b) })))},
		{Name: "a codec that does not exist", Ask: requests(produceRequest("menu", compressedBatch(6, func(b []byte) []byte { return b })))},
		{Name: "gzip that is none", Ask: requests(produceRequest("menu", compressedBatch(1, func(b []byte) []byte { return b })))},

		{Name: "a batch larger than max.message.bytes", Given: topic("small", "max.message.bytes=1000"), Ask: requests(produceRequest("small", batchtest.Sized(1, 2000)))},
		{Name: "a batch larger than segment.bytes", Given: topic("narrow", "segment.bytes=1048576", "max.message.bytes=4194304"),
			Ask: requests(produceRequest("narrow", batchtest.Sized(1, 2<<20)))},

		{Name: "records from a time that is too far ahead", Ask: requests(produceRequest("menu", batchtest.Spec{Records: []batchtest.Record{
			{Value: []byte("now")}, {Value: []byte("in 9999"), Timestamp: 253370764800000}, {Value: []byte("in 9999"), Timestamp: 253370764800000},
		}}.Bytes()))},
		{Name: "records from a time that is too long ago", Given: topic("recent", "message.timestamp.before.max.ms=1000"),
			Ask: requests(produceRequest("recent", batchtest.Spec{Records: []batchtest.Record{{Value: []byte("in 1970"), Timestamp: 1000}, {Value: []byte("in 1970"), Timestamp: 2000}}}.Bytes()))},
		{Name: "records without a key in a compacted topic", Given: topic("compacted", "cleanup.policy=compact"),
			Ask: requests(produceRequest("compacted", batchtest.Spec{Records: []batchtest.Record{keyed, {Value: []byte("v")}, {Value: []byte("v")}}}.Bytes()))},

		{Name: "an idempotent producer that begins in the middle", Given: topic("numbered"), Ask: requests(produceRequest("numbered", idempotentBatch(100, 0, 5)))},
		{Name: "an idempotent producer that leaves a gap", Given: requests(produceRequest("numbered", idempotentBatch(101, 0, 0))), Ask: requests(produceRequest("numbered", idempotentBatch(101, 0, 5)))},
		{Name: "an idempotent producer that repeats itself", Ask: requests(produceRequest("numbered", idempotentBatch(101, 0, 0)))},
		{Name: "an idempotent producer whose epoch is over", Given: requests(produceRequest("numbered", idempotentBatch(102, 3, 0))), Ask: requests(produceRequest("numbered", idempotentBatch(102, 2, 1)))},
		{Name: "an idempotent producer that begins a new epoch in the middle", Ask: requests(produceRequest("numbered", idempotentBatch(102, 4, 5)))},
	}
}

// idempotentBatch returns a batch of an idempotent producer.
func idempotentBatch(producer int64, epoch int16, sequence int32) []byte {
	return batchtest.Spec{Producer: &batchtest.Producer{ID: producer, Epoch: epoch, Sequence: sequence}, Records: batchtest.Values("a")}.Bytes()
}

func toPartition(p int32, req *kmsg.ProduceRequest) *kmsg.ProduceRequest {
	req.Topics[0].Partitions[0].Partition = p
	return req
}

func withAcks(acks int16, req *kmsg.ProduceRequest) *kmsg.ProduceRequest {
	req.Acks = acks
	return req
}

// compressedBatch returns a batch whose records are transformed by compress and whose attributes name codec. The two
// need not match.
func compressedBatch(codec byte, compress func([]byte) []byte) []byte {
	const attributes, records = 22, 61
	b := batchtest.Sized(2, 2000)
	b = append(b[:records:records], compress(b[records:])...)
	b[attributes] |= codec
	return batchtest.FixLengthAndCRC(b)
}

// linkedLZ4 returns an lz4 frame with the flag for linked blocks. It has one uncompressed block.
func linkedLZ4(b []byte) []byte {
	frame := []byte{0x04, 0x22, 0x4d, 0x18, 0x40, 0x40, 0xc0}
	frame = binary.LittleEndian.AppendUint32(frame, 1<<31|uint32(len(b)))
	return append(append(frame, b...), 0, 0, 0, 0)
}

// message returns a message in format 0 or 1, which predate record batches.
func message(format byte) []byte {
	body := []byte{format, 0}
	if format == 1 {
		body = binary.BigEndian.AppendUint64(body, batchtest.Timestamp)
	}
	body = append(binary.BigEndian.AppendUint32(body, 1<<32-1), 0, 0, 0, 1, 'v') // a null key and a value
	m := binary.BigEndian.AppendUint32(make([]byte, 8), uint32(4+len(body)))
	return append(binary.BigEndian.AppendUint32(m, crc32.ChecksumIEEE(body)), body...)
}
