package metadata

import (
	"errors"
	"math"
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
