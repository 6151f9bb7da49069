package brokertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestEventually_WaitsAndTimesOut(t *testing.T) {
	Virtual(t, func(t *testing.T) {
		var waited time.Duration
		f := run(t, func(tb TB) {
			c, began := Start(tb, small()...), time.Now()
			defer func() { waited = time.Since(began) }()
			c.Eventually("a second", func() bool { return time.Since(began) >= time.Second })
			c.Within(2*time.Second, "a bill", func() bool { return false })
		})
		require.Equal(t, "waited 2s for a bill", f.output[0])
		require.Equal(t, 3*time.Second, waited)
	})
}
