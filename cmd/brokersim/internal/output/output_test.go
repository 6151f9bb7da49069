package output

import (
	"context"
	"io"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWriter_BlocksOnlyForTheGraceAfterTheContextEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		reader, pipe := io.Pipe()
		defer reader.Close()
		w, began := Until(ctx, pipe), time.Now()
		go func() {
			time.Sleep(time.Hour + gracePeriod/2)
			reader.Read(make([]byte, 10))
		}()
		n, err := io.WriteString(w, "read late")
		require.NoError(t, err)
		require.Equal(t, 9, n)
		for range 2 {
			_, err = io.WriteString(w, "never read")
			require.ErrorIs(t, err, ErrAbandoned)
			require.Equal(t, time.Hour+gracePeriod, time.Since(began))
		}
	})
}

func TestIgnoreClosedPipe(t *testing.T) {
	reader, pipe, err := os.Pipe()
	require.NoError(t, err)
	defer pipe.Close()
	require.NoError(t, reader.Close())
	_, err = io.WriteString(Until(t.Context(), pipe), "x")
	require.Error(t, err)
	require.NoError(t, IgnoreClosedPipe(err))
	require.ErrorIs(t, IgnoreClosedPipe(io.ErrShortWrite), io.ErrShortWrite)
}
