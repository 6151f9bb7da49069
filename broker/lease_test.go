package broker

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAVacancyProlongsOnlyALeaseThatHolds(t *testing.T) {
	at := time.UnixMilli
	l := lease{session: time.Second}
	l.answered(at(0), false)
	l.vacant(at(200), at(999))
	require.Equal(t, at(1200), l.end(), "from when the first node was asked")
	l.vacant(at(1000), at(1200))
	require.Equal(t, at(1200), l.end(), "it ran out before the last one had answered")

	l.answered(at(2000), false)
	l.answered(at(2200), true)
	l.vacant(at(2400), at(2400))
	require.Equal(t, at(3000), l.end(), "the broker knows that it is fenced")
}

func TestAHeartbeatFromBeforeAVacancyShortensNoLease(t *testing.T) {
	at := time.UnixMilli
	l := lease{session: time.Second}
	l.answered(at(0), false)
	l.vacant(at(900), at(900))
	l.answered(at(200), false)
	require.Equal(t, at(1900), l.end())
}
