package fetch

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/broker/internal/hosted"
)

// A reassignment can start a new leader epoch with the same leader while a response with the latest high watermark is
// in flight. The follower ignores that response, so the high watermark must be sent again.
func TestFetch_ResendsHighWatermarkInNewLeaderEpoch(t *testing.T) {
	s, req := sessionOf(2, 0), fetchOf(0)
	p := s.pop()
	p.read = readState{highWatermark: 306}
	p.response(&hosted.LeaderHints{}, 18)
	s.update(req)
	require.False(t, p.hasChanges())
	req.Topics[0].Partitions[0].CurrentLeaderEpoch++
	s.update(req)
	require.True(t, p.hasChanges())
}
