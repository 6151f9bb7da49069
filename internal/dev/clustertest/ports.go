package clustertest

import (
	"fmt"
	"math/rand/v2"
	"net"
	"testing"

	"github.com/stretchr/testify/require"
)

// FreePorts returns the first of n consecutive ports of 127.0.0.1 that are currently free. It picks them
// at random, so that concurrent tests are unlikely to choose the same ones.
func FreePorts(t testing.TB, n int) int {
	t.Helper()
	for range 1000 {
		port := 21000 + rand.IntN(11000)
		var held []net.Listener
		for i := range n {
			if l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port+i)); err == nil {
				held = append(held, l)
			}
		}
		for _, l := range held {
			l.Close()
		}
		if len(held) == n {
			return port
		}
	}
	require.FailNow(t, "no free ports")
	return 0
}
