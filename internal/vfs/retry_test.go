package vfs

import (
	"errors"
	"io/fs"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestRetry_WaitsOnlyForAFileThatIsOpenElsewhere(t *testing.T) {
	for name, c := range map[string]struct {
		err, want  error
		lasts, max time.Duration
	}{
		"open for a moment": {ErrOpen, nil, 100 * time.Millisecond, 200 * time.Millisecond},
		"open for ever":     {ErrOpen, ErrOpen, time.Hour, retryTimeout},
		"another error":     {fs.ErrNotExist, fs.ErrNotExist, time.Millisecond, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			err := retry(func(err error) bool { return errors.Is(err, ErrOpen) }, func() error {
				if time.Since(began) < c.lasts {
					return c.err
				}
				return nil
			})
			require.Equal(t, c.want, err, name)
			require.LessOrEqual(t, time.Since(began), c.max, name)
		})
	}
}
