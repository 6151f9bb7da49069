package network

import (
	"io"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// franz-go asks for a producer id again at once if the first request of a connection ends in a reset.
func TestTimePassesForAClientThatNeverPauses(t *testing.T) {
	for name, drop := range map[string]Action{"request": DropRequest, "response": DropResponse} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T, n *Network) {
				l, err := n.Host("broker-1").Listen("broker-1:9092", true)
				require.NoError(t, err)
				n.Intercept(clients, broker, metadataKey, drop)
				tryConnect := func() {
					k := &kafkaConn{t: t, net: n}
					k.client, err = n.Host(Clients).DialContext(t.Context(), "tcp", l.Addr().String())
					require.NoError(t, err)
					defer k.client.Close()
					k.server, err = l.Accept()
					require.NoError(t, err)
					go k.serve()
					_, _ = k.client.Write(request(metadataKey, 1, "again"))
					_, err = io.ReadAll(k.client)
					require.ErrorIs(t, err, syscall.ECONNRESET)
				}
				tries := func(count int) time.Duration {
					began := time.Now()
					for range count {
						tryConnect()
					}
					return time.Since(began)
				}
				require.Zero(t, tries(maxInstantDrops))
				require.Equal(t, 5*dropDelay, tries(5))
				time.Sleep(time.Nanosecond)
				require.Zero(t, tries(maxInstantDrops), "after any pause of its own")
			})
		})
	}
}
