package peers

import (
	"context"
	"fmt"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const toolRecords = 250_000

// The summary lines of the two tools. In each, the first group is the number of records, and the second their rate.
// The consumer's rate is its last column, fetch.nMsg.sec, which leaves out the time for joining the group.
var (
	producerSummary = regexp.MustCompile(`(?m)^(\d+) records sent, ([\d.]+) records/sec .* 99\.9th\.$`)
	consumerSummary = regexp.MustCompile(`(?m)^(?:[^,\n]+, ){4}(\d+), (?:[^,\n]+, ){4}([\d.]+)$`)
)

// BenchmarkKafkaTools runs kafka-producer-perf-test and then kafka-consumer-perf-test with their default settings, for
// 250,000 records of 1 KiB in six partitions with three replicas. It reports the rates that the tools print.
func BenchmarkKafkaTools(b *testing.B) {
	if why := kafka().skipReason(); why != "" {
		b.Skip(why)
	}
	b.Run("on=disk", func(b *testing.B) {
		usedHeap.runEach(b, []system{brokersimSystem(3, "disk"), kafka()}, 6, func(b *testing.B, c cluster) {
			s := c.(*kafkaAPICluster)
			touchPageCache(b, toolRecords<<10)
			var produced, consumed float64
			for b.Loop() {
				produced += s.runTool(b, producerSummary, "ProducerPerformance", "--record-size", "1024", "--throughput", "-1")
				consumed += s.runTool(b, consumerSummary, "ConsumerPerformance", "--group", s.topic+"-"+newUUID())
			}
			b.ReportMetric(produced/float64(b.N), "produced/s")
			b.ReportMetric(consumed/float64(b.N), "consumed/s")
			s.requireRecords(b, int64(toolRecords*b.N))
		})
	})
}

// runTool runs a class of Kafka's tools with the heap that its script gives it, and returns the rate in its summary.
func (c *kafkaAPICluster) runTool(b *testing.B, summary *regexp.Regexp, class string, args ...string) float64 {
	jars, err := classpath()
	require.NoError(b, err)
	ctx, cancel := context.WithTimeout(b.Context(), 5*time.Minute)
	defer cancel()
	out, err := exec.CommandContext(ctx, "java", append([]string{
		"-Xmx512M", "-Duser.language=en", "-cp", jars, "org.apache.kafka.tools." + class,
		"--bootstrap-server", strings.Join(c.addrs, ","), "--topic", c.topic, "--num-records", fmt.Sprint(toolRecords),
	}, args...)...).CombinedOutput()
	require.NoError(b, err, "%s", out)
	m := summary.FindStringSubmatch(string(out))
	require.NotNil(b, m, "%s", out)
	records, err := strconv.Atoi(m[1])
	require.NoError(b, err)
	require.GreaterOrEqual(b, records, toolRecords, "%s", out)
	rate, err := strconv.ParseFloat(m[2], 64)
	require.NoError(b, err)
	return rate
}
