package record

import (
	"encoding/binary"
	"math"

	"github.com/brokersim/brokersim/metadata"
)

// A recordSummary is what checkRecords collects about the records of a batch.
type recordSummary struct {
	oldest, newest int64 // timestamps; oldest leaves out records that have none
	keyless        bool  // a record has no key
}

// checkRecords checks that b holds the records that the batch header declares: offsets 0, 1, 2,
// ..., lengths that fit, and nothing after the last record. It allocates nothing unless it fails.
func checkRecords(b []byte, header Batch) (recordSummary, error) {
	count := header.Count()
	none := NoTimestamp - header.BaseTimestamp()
	minDelta, maxDelta := int64(math.MaxInt64), int64(math.MinInt64)
	w := recordSummary{}
	for i := range count {
		size, n := varint(b, maxVarint32Bytes)
		if n == 0 || size < 0 || size > int64(len(b)-n) {
			return w, invalidRecordError(i, "its length does not fit the batch")
		}
		r, why := parse(b[n:n+int(size)], int64(i))
		if why != "" {
			return w, invalidRecordError(i, string(why))
		}
		if r.timestampDelta != none {
			minDelta = min(minDelta, r.timestampDelta)
		}
		maxDelta = max(maxDelta, r.timestampDelta)
		w.keyless = w.keyless || r.keyless
		b = b[n+int(size):]
	}
	if len(b) > 0 {
		return w, invalidRecordError(count-1, "bytes follow the last record")
	}
	w.oldest, w.newest = AddMillis(header.BaseTimestamp(), minDelta), AddMillis(header.BaseTimestamp(), maxDelta)
	return w, nil
}

func invalidRecordError(i int32, why string) error {
	return &Error{Records: []BadRecord{{i, why}}, Err: metadata.ErrInvalidRecord}
}

// A parsed record is what the checks need to know of one.
type parsed struct {
	timestampDelta int64
	keyless        bool
}

// parse checks one record, without its length.
func parse(b []byte, offset int64) (r parsed, why InvalidReason) {
	if len(b) == 0 {
		return r, "it is empty"
	}
	b = b[1:] // attributes: unused
	delta, n := varint(b, maxVarint64Bytes)
	if n == 0 {
		return r, "its timestamp is cut off"
	}
	r.timestampDelta = delta
	b = b[n:]
	if delta, n = varint(b, maxVarint32Bytes); n == 0 || delta != offset {
		return r, "its offset is not the next one"
	}
	b = b[n:]
	key, b, ok := skipField(b, maxVarint32Bytes)
	if !ok {
		return r, "its key does not fit"
	}
	r.keyless = key < 0
	if _, b, ok = skipField(b, maxVarint32Bytes); !ok {
		return r, "its value does not fit"
	}
	return r, validateHeaders(b)
}

func validateHeaders(b []byte) InvalidReason {
	count, n := varint(b, maxVarint32Bytes)
	if n == 0 || count < 0 || count > int64(len(b)) {
		return "its number of headers is wrong"
	}
	b = b[n:]
	for range count {
		size, rest, ok := skipField(b, maxVarint32Bytes)
		if !ok || size < 0 {
			return "the key of a header does not fit"
		}
		if _, b, ok = skipField(rest, maxVarint32Bytes); !ok {
			return "the value of a header does not fit"
		}
	}
	if len(b) > 0 {
		return "it is longer than its content"
	}
	return ""
}

// Clients read at most maxVarint32Bytes of any varint except a timestamp, even if the further bytes are only
// padding. So validation rejects longer varints, but records that are already in a log may have them.
const (
	maxVarint32Bytes = binary.MaxVarintLen32
	maxVarint64Bytes = binary.MaxVarintLen64
)

// skipField skips a length-prefixed field, whose length may take up to longest bytes. The length -1
// means null.
func skipField(b []byte, longest int) (size int64, rest []byte, ok bool) {
	size, n := varint(b, longest)
	if n == 0 || size < -1 || size > int64(len(b)-n) {
		return 0, b, false
	}
	return size, b[n+int(max(size, 0)):], true
}

// varint decodes a zigzag varint of n bytes; n is 0 if there is none, or if it takes more than
// longest.
func varint(b []byte, longest int) (v int64, n int) {
	if len(b) > 0 && b[0] < 0x80 { // by far the most frequent case
		return int64(b[0]>>1) ^ -int64(b[0]&1), 1
	}
	if v, n = binary.Varint(b); n > longest {
		n = 0
	}
	return v, max(n, 0)
}
