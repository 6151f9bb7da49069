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
	user, id, every := candidates("ANONYMOUS")[0], candidates("app")[0], metadata.QuotaName{Kind: metadata.QuotaDefault}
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

func TestExtremeRates(t *testing.T) {
	for rate, want := range map[float64]time.Duration{0: maxDelay, math.SmallestNonzeroFloat64: maxDelay, 1: 90 * time.Second, math.MaxFloat64: 0} {
		require.Equal(t, want, new(Bucket).Take(Limit{rate, burst}, 100, time.Unix(0, 0)), rate)
		require.Equal(t, min(want, time.Second), new(Bucket).TakeForgiving(Limit{rate, burst}, 100, time.Unix(0, 0)), rate)
	}
}

func TestALedgerIsBoundedAndForgets(t *testing.T) {
	var l Ledger
	charge := func(client int, second int64) bool {
		_, news := l.Charge(Quota{Party: Party{Client: strconv.Itoa(client)}, Limit: Limit{1, burst}}, (*Bucket).Take, 11, time.Unix(second, 0))
		return news
	}
	for client := range maxAccounts + 5 {
		require.Equal(t, client <= maxAccounts, charge(client, 0))
	}
	require.False(t, charge(0, 1))
	require.True(t, charge(0, 100))
	require.Len(t, l.accounts, 1)
}
