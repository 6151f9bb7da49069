package groups

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/broker/shards"
	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/metadata"
)

// A shard decodes the facts of the groups that commit offsets, and keeps them only as long as there
// are these groups.
func TestTheFactsOfDeletedGroupsAreForgotten(t *testing.T) {
	im := metadata.NewImage("").Apply(1, []metadata.Delta{
		metadata.GroupChanged{ID: "kept", Whole: true, Facts: consumergroup.AppendFacts(nil, consumergroup.Whole(&consumergroup.Facts{}))},
	})
	s := New(t.Context(), Config{Broker: shards.Broker{Image: func() *metadata.Image { return im }}}).newShard(&shards.Leadership{})
	s.facts["deleted"] = knownGroup{}
	_, err := s.of(im, "kept")
	require.NoError(t, err)
	s.forgetFacts()
	require.Len(t, s.facts, 1)
	require.Contains(t, s.facts, "kept")
}
