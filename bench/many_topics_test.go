package bench

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// BenchmarkOneMoreTopic measures the CPU time, client included, to create a topic, change one of its configs and delete
// it, in a cluster that already has many topics. Each topic has one partition with three replicas.
func BenchmarkOneMoreTopic(b *testing.B) {
	for _, n := range []int{100, 20_000} {
		b.Run(fmt.Sprintf("topics=%d", n), func(b *testing.B) { oneMoreTopic(b, n) })
	}
}

const changes = 200 // of each kind in one operation

func oneMoreTopic(b *testing.B, have int) {
	c := startLarge(b)
	defer func() { require.NoError(b, c.Close()) }()
	client := newClient(b, c)
	defer client.Close()
	admin := kadm.NewClient(client)
	name := func(i int) string { return fmt.Sprintf("topic-%d", i) }
	for made := 0; made < have; made += 1000 {
		var names []string
		for i := range min(have-made, 1000) {
			names = append(names, name(made+i))
		}
		created, err := admin.CreateTopics(b.Context(), 1, 3, nil, names...)
		require.NoError(b, err)
		require.NoError(b, created.Error())
	}
	must(b, c, brokersim.All(brokersim.FullISR(), clustertest.MetadataPropagated))

	minISR := "2"
	var create, alter, remove time.Duration
	each := func(total *time.Duration, what func(ctx context.Context, name string) error) {
		before := cpuTime()
		for i := range changes {
			require.NoError(b, what(b.Context(), name(have+i)))
		}
		*total += cpuTime() - before
	}
	for b.Loop() {
		each(&create, func(ctx context.Context, name string) error {
			_, err := admin.CreateTopic(ctx, 1, 3, nil, name)
			return err
		})
		each(&alter, func(ctx context.Context, name string) error {
			results, err := admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Name: "min.insync.replicas", Value: &minISR}}, name)
			if err != nil {
				return err
			}
			return results[0].Err
		})
		each(&remove, func(ctx context.Context, name string) error {
			_, err := admin.DeleteTopic(ctx, name)
			return err
		})
	}
	count := float64(b.N * changes)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(ms(create)/count, "create-ms")
	b.ReportMetric(ms(alter)/count, "alter-ms")
	b.ReportMetric(ms(remove)/count, "delete-ms")
}
