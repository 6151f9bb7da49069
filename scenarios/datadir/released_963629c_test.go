package datadir

import (
	"fmt"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/clients/gozk"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// Release 963629c wrote these directories. They hold 20 jobs, a KIP-848 group, a share group with a config, a SCRAM
// user, two ACLs and a znode with a digest ACL. A test in scenarios/rocketmq checks the gateway's state in them.
func TestDirectoriesOfRelease_963629c(t *testing.T) {
	clustertest.OnSamples(t, "963629c", func(t *testing.T, sample clustertest.Sample) {
		for start := range 2 { // the second start reads what this version has written
			sample.Open(t, time.Duration(start)*time.Hour, func(t *testing.T, c *brokertest.C) {
				root := franz.Client(t, franz.Secure(c, nil, plain.Auth{User: "root", Pass: "root-secret"}.AsMechanism()))
				requireSampleGroups(t, c, root)
				requireSampleRights(t, c, root)
				requireSampleZnode(t, c, "/private")
			}, brokersim.ZooKeeper(0))
		}
	})
}

func requireSampleGroups(t *testing.T, c *brokertest.C, root *kgo.Client) {
	c.Must(brokersim.All(brokersim.GroupKind("billing", "consumer"), brokersim.GroupKind("workers", "share")))
	committed, err := kadm.NewClient(root).FetchOffsets(t.Context(), "billing")
	require.NoError(t, err)
	require.EqualValues(t, 7, committed["jobs"][0].At)

	c.Must(brokersim.ShareStartOffset("workers", "jobs", 0, 12))
	share, _ := c.Snapshot().SharePartition("workers", "jobs", 0)
	require.Equal(t, []int64{12, 1}, []int64{share.Start, share.Lag}, "only job 12 was not accepted")

	configs, err := (&kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "workers", ConfigNames: []string{"share.auto.offset.reset"}},
	}}).RequestWith(t.Context(), root)
	require.NoError(t, err)
	require.Equal(t, "earliest", *configs.Resources[0].Configs[0].Value)
}

func requireSampleRights(t *testing.T, c *brokertest.C, root *kgo.Client) {
	described, err := kadm.NewClient(root).DescribeACLs(t.Context(),
		kadm.NewACLs().AnyResource().ResourcePatternType(kadm.ACLPatternAny).Operations().Allow().AllowHosts().Deny().DenyHosts())
	require.NoError(t, err)
	var acls []string
	for _, a := range described[0].Described {
		acls = append(acls, fmt.Sprintln(a.Principal, a.Permission, a.Operation, a.Pattern, a.Name))
	}
	require.ElementsMatch(t, []string{"User:ann ALLOW READ PREFIXED job\n", "User:ann DENY WRITE LITERAL jobs\n"}, acls)

	ann := franz.Secure(c, nil, scram.Auth{User: "ann", Pass: "ann-secret"}.AsSha256Mechanism())
	jobs := franz.Values(franz.ReadAll(t, ann, "jobs"))
	require.Len(t, jobs, 20)
	for i, job := range jobs {
		require.Equal(t, fmt.Sprint("job ", i), job)
	}
	writer := franz.Client(t, ann, kgo.DisableIdempotentWrite(), kgo.DefaultProduceTopic("jobs"))
	require.ErrorIs(t, writer.ProduceSync(t.Context(), kgo.StringRecord("job 20")).FirstErr(), kerr.TopicAuthorizationFailed)
}

func requireSampleZnode(t *testing.T, c *brokertest.C, path string) {
	conn, _, err := gozk.Connect(c, c.ZooKeeperAddrs(), 4*time.Second)
	require.NoError(t, err)
	defer conn.Close()
	_, _, err = conn.Get(path)
	require.ErrorIs(t, err, zk.ErrNoAuth)
	require.NoError(t, conn.AddAuth("digest", []byte("ann:ann-secret")))
	data, _, err := conn.Get(path)
	require.NoError(t, err)
	require.Equal(t, "for ann", string(data))
}
