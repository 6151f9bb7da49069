package replication

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/metadata"
)

func show(st Status) string {
	line := fmt.Sprintf("broker %d: %s in epoch %d, %sLEO %d, HW %d", st.Broker, st.Role, st.LeaderEpoch, from(st.LogStartOffset), st.LogEndOffset, st.HighWatermark)
	if st.Role != Leading {
		return line
	}
	if st.LogStartOffset > 0 {
		line += fmt.Sprintf(", low watermark %d", st.LowWatermark)
	}
	line += fmt.Sprintf(", ISR %v", st.ISR)
	if !slices.Equal(slices.Sorted(slices.Values(st.ISR)), slices.Sorted(slices.Values(st.MaximalISR))) {
		line += fmt.Sprintf(", maximal %v", st.MaximalISR)
	}
	for _, f := range st.Followers {
		at := "not seen"
		if f.LogEndOffset >= 0 {
			at = fmt.Sprint("at ", f.LogEndOffset)
		}
		line += fmt.Sprintf("; %d %s", f.Broker, at)
	}
	return line
}

// from says where a log starts, if anything was deleted from it.
func from(start int64) string {
	if start == 0 {
		return ""
	}
	return fmt.Sprintf("start %d, ", start)
}

func outcome(p *produced) string {
	switch {
	case p.err != nil:
		return name(p.err)
	case p.at.Duplicate:
		return fmt.Sprintf("acked, at %d as before", p.at.BaseOffset)
	}
	return fmt.Sprintf("acked at %d", p.at.BaseOffset)
}

// name returns what clients call an error.
func name(err error) string {
	if err == nil {
		return "taken"
	}
	for _, known := range []error{
		metadata.ErrNotLeaderOrFollower, metadata.ErrFencedLeaderEpoch, metadata.ErrUnknownLeaderEpoch,
		metadata.ErrOffsetNotAvailable, metadata.ErrOffsetOutOfRange, metadata.ErrNotEnoughReplicas,
		metadata.ErrNotEnoughReplicasAfterAppend, metadata.ErrInvalidUpdateVersion, metadata.ErrIneligibleReplica,
		metadata.ErrStaleBrokerEpoch, metadata.ErrNotController, metadata.ErrInvalidRequest,
		metadata.ErrPolicyViolation, metadata.ErrEligibleLeadersNotAvailable, metadata.ErrDuplicateBrokerRegistration, metadata.ErrOutOfOrderSequenceNumber,
	} {
		if errors.Is(err, known) {
			return strings.ToUpper(strings.ReplaceAll(known.Error(), " ", "_"))
		}
	}
	return err.Error()
}
