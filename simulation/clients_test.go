package simulation_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/simulation"
)

// A client that has read on to offset 84 is sent back to 47. Whether it lost something depends on
// the records that it had received.
func TestIsDataLoss(t *testing.T) {
	back := &kgo.ErrDataLoss{ConsumedTo: 84, ResetTo: 47}
	for _, c := range []struct {
		what string
		err  error
		next int64 // after the last record that the reader received
		gone bool
	}{
		{"everything up to 84", back, 84, true},
		{"one record after 47", back, 48, true},
		{"nothing from 47 on: all of it was compacted", back, 47, false},
		{"nothing from 12 on", back, 12, false},
		{"replaced records", &kgo.ErrDataLoss{ConsumedTo: 84, ResetTo: 84}, 84, true},
		{"the whole log", fmt.Errorf("fetch: %w", kerr.OffsetOutOfRange), 84, true},
		{"a change of the leader", kerr.NotLeaderForPartition, 84, false},
	} {
		t.Run(c.what, func(t *testing.T) { require.Equal(t, c.gone, simulation.IsDataLoss(c.err, c.next)) })
	}
}
