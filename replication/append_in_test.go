package replication

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
)

// An append that was decided on the log of leader epoch 4 must fail in epoch 6, even though this broker leads
// again: another broker led in between and wrote records that the caller did not see. The append waits for the
// write lock during these changes.
func TestAppendIn_FailsInALaterEpoch(t *testing.T) {
	late := func(t *testing.T) (wrong string) {
		synctest.Test(t, func(t *testing.T) {
			r := standalone(t, vfs.NewMem(1), 0)
			r.Apply(led(4, 2), time.Now())
			r.mustAppend(t, acksAll, "a")
			require.NoError(t, r.writeLock.acquire(t.Context())) // as if another append were under way
			appended := make(chan error, 1)
			go func() {
				_, err := r.AppendIn(t.Context(), 4, newBatch(time.Now(), nil, "b"), acksAll, time.Now())
				appended <- err
			}()
			synctest.Wait()
			r.Apply(following(1, 5), time.Now())
			r.Apply(led(6, 2), time.Now())
			r.releaseWriteLock()
			err := <-appended
			if end := r.Log().LogEndOffset(); err == nil || end != 1 {
				wrong = fmt.Sprintf("an append for leader epoch 4 was written in epoch 6 (log end %d, append error %v)", end, err)
				return
			}
			require.ErrorIs(t, err, metadata.ErrNotLeaderOrFollower)
			_, err = r.AppendIn(t.Context(), 6, newBatch(time.Now(), nil, "c"), acksAll, time.Now())
			require.NoError(t, err)
			_, err = r.AppendIn(t.Context(), 7, newBatch(time.Now(), nil, "d"), acksAll, time.Now())
			require.ErrorIs(t, err, metadata.ErrNotLeaderOrFollower, "it does not lead in that epoch yet")
			require.EqualValues(t, 2, r.Log().LogEndOffset())
		})
		return wrong
	}
	require.Empty(t, late(t))
	defer guard.AppendInEpoch.Remove()()
	wrong := late(t)
	require.NotEmpty(t, wrong, "the test must fail when the guard is disabled")
	t.Log(wrong)
}
