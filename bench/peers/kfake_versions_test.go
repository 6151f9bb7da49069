package peers

import (
	"flag"
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var rewrite = flag.Bool("rewrite", false, "record kfake's ApiVersions response")

// The table of requests in docs/comparison.md takes kfake's versions from a recorded file, so that the main module
// need not depend on kfake. This test checks that the file is current.
func TestKfakeVersionsAreRecorded(t *testing.T) {
	const file = "../../scenarios/admin/testdata/kfake_versions.txt"
	fake, err := kfake.NewCluster(kfake.NumBrokers(1))
	require.NoError(t, err)
	defer fake.Close()
	cl, err := kgo.NewClient(kgo.SeedBrokers(fake.ListenAddrs()...))
	require.NoError(t, err)
	defer cl.Close()
	resp, err := kmsg.NewPtrApiVersionsRequest().RequestWith(t.Context(), cl)
	require.NoError(t, err)
	require.Zero(t, resp.ErrorCode)
	text := []byte("# Key, lowest and highest version. In bench/peers: go test -run KfakeVersions -rewrite\n")
	for _, k := range resp.ApiKeys {
		text = fmt.Appendln(text, k.ApiKey, k.MinVersion, k.MaxVersion)
	}
	if *rewrite {
		require.NoError(t, os.WriteFile(file, text, 0o644))
	}
	recorded, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, string(text), string(recorded))
}
