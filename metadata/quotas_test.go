package metadata

import (
	"errors"
	"math"
	"runtime"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestQuotasAreChecked(t *testing.T) {
	user, ip := QuotaEntity{User: QuotaName{Kind: QuotaDefault}}, QuotaEntity{IP: QuotaName{QuotaNamed, "127.0.0.1"}}
	require.NoError(t, errors.Join(user.Validate(), ip.Validate(), ValidateQuota(user, RequestPercentage, 0.5), ValidateQuota(ip, ConnectionCreationRate, 1)))
	for _, of := range []QuotaEntity{{}, {User: user.User, IP: ip.IP}, {User: QuotaName{Kind: QuotaNamed}}, {IP: QuotaName{QuotaNamed, "a name"}}} {
		require.ErrorIs(t, of.Validate(), ErrInvalidRequest, "%v", of)
	}
	for _, value := range []float64{0, -1, 1.5, 1e30, math.NaN(), math.Inf(1)} {
		require.ErrorIs(t, ValidateQuota(user, ProducerByteRate, value), ErrInvalidRequest, "%v", value)
	}
	require.ErrorIs(t, ValidateQuota(ip, ProducerByteRate, 1), ErrInvalidRequest)
	require.ErrorIs(t, ValidateQuota(user, ConnectionCreationRate, 1), ErrInvalidRequest)
}

func TestQuotasAreInTheImageUntilTheyAreRemoved(t *testing.T) {
	user := QuotaEntity{User: QuotaName{QuotaNamed, "ann"}}
	with := NewImage("c").Apply(1, []Delta{QuotasChanged{user, map[string]float64{RequestPercentage: 0.5}}})
	require.Equal(t, NewImage("c").Apply(2, nil).AppendTo(nil), with.Apply(2, []Delta{QuotasChanged{Entity: user}}).AppendTo(nil))
	read, err := DecodeImage(with.AppendTo(nil))
	require.NoError(t, err)
	require.Equal(t, map[string]float64{RequestPercentage: 0.5}, read.QuotasOf(user))
}

func TestParseIP_ReadsJavasLiterals(t *testing.T) {
	for want, names := range map[string][]string{
		"127.0.0.1": {"127.0.0.1", "127.000.000.001", "127.1", "127.0.1", "2130706433", "::ffff:127.0.0.1", "::FFFF:7f00:1", "localhost", "LocalHost"},
		"::1":       {"::1", "0:0:0:0:0:0:0:1", "[::1]", "0000::0001"},
		"fe80::a":   {"FE80::A", "fe80::a%eth0"},
	} {
		for _, name := range names {
			addr, ok := parseIP(name)
			require.True(t, ok, name)
			require.Equal(t, want, addr.String(), name)
		}
	}
	for _, name := range []string{"", "example.org", "256.0.0.1", "1.2.3.256", "1.2.3.4.5", "1..2", "+1", "4294967296", "[127.0.0.1]", "[::1", "127.0.0.1:9092"} {
		_, ok := parseIP(name)
		require.False(t, ok, name)
	}
}

func TestIPSpellings_FollowChangesAndSnapshots(t *testing.T) {
	set := func(name string, quotas map[string]float64) Delta {
		return QuotasChanged{QuotaEntity{IP: QuotaName{QuotaNamed, name}}, quotas}
	}
	one := map[string]float64{ConnectionCreationRate: 1}
	before := NewImage("c").Apply(1, []Delta{set("::1", one), set("[::1]", one), set("::2", one), set("127.0.0.1", one)})
	after := before.Apply(2, []Delta{set("::1", nil)})
	read, err := DecodeImage(before.AppendTo(nil))
	require.NoError(t, err)
	require.Equal(t, []string{"::1", "[::1]"}, slices.Collect(before.IPSpellings("::1")))
	require.Equal(t, []string{"::1", "[::1]"}, slices.Collect(read.IPSpellings("::1")))
	require.Equal(t, []string{"[::1]"}, slices.Collect(after.IPSpellings("::1")))
}

func TestApply_CopiesNeitherAllQuotasNorAllConfigs(t *testing.T) {
	for name, delta := range map[string]func(i int) Delta{
		"quotas": func(i int) Delta {
			return QuotasChanged{QuotaEntity{User: QuotaName{QuotaNamed, strconv.Itoa(i)}}, map[string]float64{RequestPercentage: 1}}
		},
		"configs": func(i int) Delta { return ResourceConfigured{BrokerResource(int32(i)), map[string]string{"a": "b"}} },
	} {
		bytesAmong := func(n int) uint64 {
			var all []Delta
			for i := range n {
				all = append(all, delta(i))
			}
			im := NewImage("c").Apply(1, all)
			encoded := im.AppendTo(nil)
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			for i := range 100 {
				im.Apply(2, []Delta{delta(n + i)})
			}
			runtime.ReadMemStats(&after)
			require.Equal(t, encoded, im.AppendTo(nil), "the earlier image must not change")
			return after.TotalAlloc - before.TotalAlloc
		}
		require.Less(t, bytesAmong(3000), 4*bytesAmong(300), name)
	}
}
