package broker

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLease_NoActiveCoordinatorExtendsOnlyValidLease(t *testing.T) {
	at := time.UnixMilli
	l := lease{sessionTimeout: time.Second}
	l.heartbeatAcked(at(0), false)
	l.noActiveCoordinator(at(200), at(999))
	require.Equal(t, at(1200), l.end(), "from when the first node was asked")
	l.noActiveCoordinator(at(1000), at(1200))
	require.Equal(t, at(1200), l.end(), "it ran out before the last one had answered")

	l.heartbeatAcked(at(2000), false)
	l.heartbeatAcked(at(2200), true)
	l.noActiveCoordinator(at(2400), at(2400))
	require.Equal(t, at(3000), l.end(), "the broker knows that it is fenced")
}

func TestLease_LateHeartbeatResponseDoesNotShortenIt(t *testing.T) {
	at := time.UnixMilli
	l := lease{sessionTimeout: time.Second}
	l.heartbeatAcked(at(0), false)
	l.noActiveCoordinator(at(900), at(900))
	l.heartbeatAcked(at(200), false)
	require.Equal(t, at(1900), l.end())
}
