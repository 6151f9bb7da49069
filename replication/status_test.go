package replication

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// During a reset, which may be slow, the log starts above the follower's high watermark. Status must not expose
// that.
func TestTheStatusOfALogThatIsReset(t *testing.T) {
	r := standalone(t, vfs.NewMem(1), 0)
	r.Apply(following(1, 5), time.Now())
	require.NoError(t, r.Log().Reset(94))
	require.EqualValues(t, 94, r.Status().HighWatermark)
}
