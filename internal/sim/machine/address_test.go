package machine

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/network"
)

// A host that this machine lacks is neither advertised to clients nor dialed.
func TestAddress_MissingHostIsNotAdvertised(t *testing.T) {
	n := network.New(1)
	defer n.Close()
	a := &Address{hosts: []string{"192.0.2.1", "127.0.0.1"}, reserved: func(int) bool { return false }}
	l, err := a.open(n.Host("broker-1"))
	require.NoError(t, err)
	defer l.Close()
	require.Equal(t, l.Addr().String(), a.Advertised())
	require.Equal(t, l.Addr().String(), a.Bound())
}

// An address that takes a free port avoids the ports that are reserved for other addresses.
func TestAFreePortIsNotReserved(t *testing.T) {
	n := network.New(1)
	defer n.Close()
	var refused []int
	a := &Address{hosts: []string{"127.0.0.1"}, reserved: func(port int) bool {
		refused = append(refused, port)
		return len(refused) < 3
	}}
	l, err := a.open(n.Host("broker-1"))
	require.NoError(t, err)
	defer l.Close()
	require.Len(t, refused, 3)
	require.Equal(t, refused[2], a.port)
}
