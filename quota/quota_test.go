package quota

import (
	"math"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
)

type settings map[metadata.QuotaEntity]float64

func (s settings) Quota(of metadata.QuotaEntity, _ string) (float64, bool) { return s[of], s[of] > 0 }

func TestTheMostSpecificEntityCounts(t *testing.T) {
	user, id, every := matchingNames("ANONYMOUS")[0], matchingNames("app")[0], metadata.QuotaName{Kind: metadata.QuotaDefault}
	s := settings{}
	for i, e := range []metadata.QuotaEntity{
		{ClientID: every}, {ClientID: id}, {User: every}, {User: every, ClientID: every}, {User: every, ClientID: id},
		{User: user}, {User: user, ClientID: every}, {User: user, ClientID: id},
	} {
		s[e] = float64(i + 1)
		q, _ := OfClient(s, metadata.ProducerByteRate, "app")
		require.Equal(t, s[e], q.Limit.Rate, e)
		require.Equal(t, i == 2 || i == 5, q.Party.Shared, e)
	}
}

func TestEmptyClientID_MatchesNoClientIDEntity(t *testing.T) {
	every := metadata.QuotaName{Kind: metadata.QuotaDefault}
	s := settings{{ClientID: every}: 1, {User: every, ClientID: every}: 2, {User: matchingNames("ANONYMOUS")[0], ClientID: every}: 3}
	_, ok := OfClient(s, metadata.ProducerByteRate, "")
	require.False(t, ok)
	s[metadata.QuotaEntity{User: every}] = 4
	q, _ := OfClient(s, metadata.ProducerByteRate, "")
	require.EqualValues(t, 4, q.Limit.Rate)
}

func TestOfAddress_TakesTheLowestRateOfAllSpellings(t *testing.T) {
	var deltas []metadata.Delta
	for name, rate := range map[metadata.QuotaName]float64{matchingNames("::1")[0]: 5, matchingNames("0::1")[0]: 3, matchingNames("0:0::1")[0]: 4, {Kind: metadata.QuotaDefault}: 1} {
		deltas = append(deltas, metadata.QuotasChanged{Entity: metadata.QuotaEntity{IP: name}, Quotas: map[string]float64{metadata.ConnectionCreationRate: rate}})
	}
	im := metadata.NewImage("c").Apply(1, deltas)
	for ip, want := range map[string]float64{"::1": 3, "::2": 1} {
		q, _ := OfAddress(im, ip)
		require.Equal(t, want, q.Limit.Rate, ip)
	}
}

func TestExtremeRates(t *testing.T) {
	for rate, want := range map[float64]time.Duration{0: maxDelay, math.SmallestNonzeroFloat64: maxDelay, 1: 90 * time.Second, math.MaxFloat64: 0} {
		require.Equal(t, want, new(Bucket).Take(Limit{rate, burst}, 100, time.Unix(0, 0)), rate)
		require.Equal(t, min(want, time.Second), new(Bucket).TakeForgiving(Limit{rate, burst}, 100, time.Unix(0, 0)), rate)
	}
}

func TestUsageTracker_IsBoundedAndDropsIdleBuckets(t *testing.T) {
	var l UsageTracker
	charge := func(client int, second int64) bool {
		_, first := l.Charge(Quota{Party: BucketKey{Client: strconv.Itoa(client)}, Limit: Limit{1, burst}}, (*Bucket).Take, 11, time.Unix(second, 0))
		return first
	}
	for client := range maxAccounts + 5 {
		require.Equal(t, client <= maxAccounts, charge(client, 0))
	}
	require.False(t, charge(0, 1))
	require.True(t, charge(0, 100))
	require.Len(t, l.accounts, 1)
}
