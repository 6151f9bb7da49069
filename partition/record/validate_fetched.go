package record

import "github.com/brokersim/brokersim/metadata"

// CheckFetched returns the size of the whole batches at the front of b that may be
// appended.
func CheckFetched(b []byte, leaderEpoch int32) (size int, err error) {
	rest := b
	for {
		batch, after := cutFirstBatch(rest)
		if batch == nil {
			if len(rest) >= HeaderSize {
				if why := Batch(rest).HeaderFault(); why != "" {
					return 0, batchError{metadata.ErrCorruptMessage, why}
				}
			}
			return len(b) - len(rest), nil
		}
		if batch.Checksum() != batch.CRC() {
			return 0, batchError{metadata.ErrCorruptMessage, "a checksum is wrong"}
		}
		if batch.LeaderEpoch() > leaderEpoch {
			return len(b) - len(rest), nil
		}
		rest = after
	}
}
