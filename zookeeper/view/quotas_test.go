package view

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/metadata"
)

// quotaOfAnn sets the quota of the user "ann" with a client id, or alone. The rate 0 removes it.
func quotaOfAnn(client string, rate float64) metadata.Delta {
	d := metadata.QuotasChanged{Entity: metadata.QuotaEntity{User: metadata.QuotaName{Kind: metadata.QuotaNamed, Name: "ann"}}}
	if client != "" {
		d.Entity.ClientID = metadata.QuotaName{Kind: metadata.QuotaNamed, Name: client}
	}
	if rate > 0 {
		d.Quotas = map[string]float64{metadata.ProducerByteRate: rate}
	}
	return d
}

func stateOf(im *metadata.Image) clusterState { return clusterState{Cluster: Cluster{Image: im}} }

func TestQuotaChanges_NameTheChangedZnodes(t *testing.T) {
	const ann = "/config/users/ann"
	im := metadata.NewImage("c")
	apply := func(deltas ...metadata.Delta) []znode.Change {
		before := im
		im = im.Apply(im.Offset()+1, deltas)
		return changesOf(stateOf(before), stateOf(im), deltas)
	}
	changes := func(kind znode.ChangeKind, below ...string) (all []znode.Change) {
		for _, path := range below {
			all = append(all, znode.Change{Kind: kind, Path: ann + path})
		}
		return all
	}
	require.Equal(t, changes(znode.Created, "", "/clients", "/clients/a", "/clients/b"), apply(quotaOfAnn("a", 1), quotaOfAnn("b", 1)))
	require.Equal(t, changes(znode.DataChanged, "/clients/b", ""), apply(quotaOfAnn("b", 2), quotaOfAnn("", 1)))
	require.Equal(t, changes(znode.Deleted, "/clients/a"), apply(quotaOfAnn("a", 0)))
	require.Equal(t, changes(znode.Deleted, "/clients/b", "/clients"), apply(quotaOfAnn("b", 0)))
	require.Equal(t, changes(znode.Deleted, ""), apply(quotaOfAnn("", 0)))
}

func TestQuotaChange_CostsTheSameAmongMany(t *testing.T) {
	allocationsAmong := func(n int) float64 {
		var all []metadata.Delta
		for i := range n {
			all = append(all, quotaOfAnn(strconv.Itoa(i), 1))
		}
		before, one := metadata.NewImage("c").Apply(1, all), []metadata.Delta{quotaOfAnn("new", 1)}
		after := before.Apply(2, one)
		return testing.AllocsPerRun(1, func() { changesOf(stateOf(before), stateOf(after), one) })
	}
	require.Less(t, allocationsAmong(1000), 2*allocationsAmong(10))
}
