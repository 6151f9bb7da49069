package partition

import "fmt"

// ProducerStates returns all that a log knows of its idempotent producers, for tests to compare.
func ProducerStates(l *Log) map[int64]string {
	defer l.logEnd.lockWriter()()
	all := map[int64]string{}
	for id, p := range l.producers.byID {
		all[id] = fmt.Sprint(p.epoch, p.last)
		for i := max(0, p.n-batchesPerProducer); i < p.n; i++ {
			all[id] += fmt.Sprint(" ", p.batches[i%batchesPerProducer])
		}
	}
	return all
}

// CheckSnapshot reports whether b is a valid snapshot at an offset, and whether it has this package's
// extension.
func CheckSnapshot(b []byte, at int64) (ok, extended bool) {
	s, ok := decodeSnapshot(b, at)
	return ok, s.extended
}

// RecodeSnapshot decodes a snapshot and encodes it again, without the extension if kafka is true.
func RecodeSnapshot(b []byte, at int64, kafka bool) []byte {
	s, ok := decodeSnapshot(b, at)
	if !ok {
		return nil
	}
	s.extended = s.extended && !kafka
	return encodeSnapshot(s)
}

// SnapshotWithoutMarkers encodes a snapshot again with version 2 of the extension.
func SnapshotWithoutMarkers(b []byte, at int64) []byte {
	s, _ := decodeSnapshot(b, at)
	s.markersEnd = 0
	return encodeSnapshot(s)
}
