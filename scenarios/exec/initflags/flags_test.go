package initflags

import (
	"flag"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

var brokers = flag.String("brokers", "", "the bootstrap servers")

func init() { flag.Parse() }

var _ = func() bool { testing.Init(); os.Args = append(os.Args, "-brokers=localhost:9092"); return true }()

func TestFlagsOfInit_ReachTheProgram(t *testing.T) {
	clustertest.NeedOverlay(t)
	brokertest.Replay(t, func(r *brokertest.Run) {
		r.Start()
		var got string
		<-r.Exec("billing", func() { got = *brokers })
		require.Equal(r, "localhost:9092", got)
	}, "")
}
