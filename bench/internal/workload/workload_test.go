package workload

import (
	"flag"
	"io"
	"testing"

	"github.com/stretchr/testify/require"
)

func parse(args ...string) (*Workload, error) {
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	w := Flags(flags)
	return w, flags.Parse(args)
}

func TestFlags_AppearInNameAndSplitLoad(t *testing.T) {
	w, err := parse("-size=16KiB", "-clients=3", "-linger=5ms")
	require.NoError(t, err)
	require.Equal(t, []int{16384}, w.Sizes(100, 1024))
	require.Equal(t, "/clients=3/linger=5ms", w.Name("partitions", "clients", "linger"))
	shares := make([]int, 3)
	require.NoError(t, w.Distribute(11, func(client, records int) error { shares[client] = records; return nil }))
	require.Equal(t, []int{3, 4, 4}, shares)
}

func TestFlags_RejectBadValues(t *testing.T) {
	for _, arg := range []string{"-size=0", "-size=901KiB", "-size=1MB", "-clients=0", "-partitions=10001", "-linger=5", "-linger=-1s"} {
		_, err := parse(arg)
		require.ErrorContains(t, err, "name a", arg)
	}
}
