package broker

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A move ends the leader epoch and keeps the leader, while an answer with the last high watermark is under way.
func TestAFollowerIsToldAgainInItsNextLeaderEpoch(t *testing.T) {
	s, req := sessionOf(2, 0), fetchOf(0)
	p := s.pop()
	p.look = look{highWatermark: 306}
	p.answer(&leaderHints{}, fetchVersion)
	s.update(req)
	require.False(t, p.news())
	req.Topics[0].Partitions[0].CurrentLeaderEpoch++
	s.update(req)
	require.True(t, p.news())
}
