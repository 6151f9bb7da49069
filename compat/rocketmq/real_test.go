package rocketmq

import (
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
)

var messages = flag.Int("messages", 50_000, "how many messages TestRealRocketMQ_Speed measures, after as many to warm up")

// serverJars returns the jars of RocketMQ's servers, which include its Java client. It skips the test unless real.sh
// runs it, and fails it if other machines could reach the servers.
func serverJars(t *testing.T) string {
	jars := os.Getenv("ROCKETMQ_CLASSPATH")
	if jars == "" {
		t.Skip("run real.sh")
	}
	interfaces, err := net.Interfaces()
	require.NoError(t, err)
	for _, i := range interfaces {
		require.False(t, i.Flags&net.FlagUp != 0 && i.Flags&net.FlagLoopback == 0, "RocketMQ would listen on %s: run real.sh", i.Name)
	}
	return jars
}

func TestRealRocketMQ_Go(t *testing.T) { testFeatures(t, startRocketMQ(t)) }

func TestRealRocketMQ_Java(t *testing.T) { testJavaFeatures(t, startRocketMQ(t), serverJars(t)) }

func TestRealRocketMQ_Admin(t *testing.T) {
	runJava(t, os.Getenv("ROCKETMQ_TOOLS_CLASSPATH"), "Admin.java", startRocketMQ(t))
}

func TestRealRocketMQ_Speed(t *testing.T) {
	serverJars(t)
	t.Run("RocketMQ", func(t *testing.T) { measure(t, startRocketMQ(t), "one copy, in the page cache") })
	t.Run("brokersim", func(t *testing.T) {
		_, s := start(t, brokersim.DataDir(t.TempDir()))
		measure(t, s, "three copies, in the page cache")
	})
}

// startRocketMQ starts a name server and one broker. Besides sizes and delays they have the default configuration.
func startRocketMQ(t *testing.T) server {
	jars := serverJars(t)
	home := t.TempDir()
	s := server{"127.0.0.1:9876", "127.0.0.1:10911"}
	run := func(main, heap string, config ...string) {
		file := filepath.Join(home, main+".properties")
		require.NoError(t, os.WriteFile(file, []byte(strings.Join(config, "\n")), 0o600))
		args := []string{"-XX:+UseSerialGC", "-Xmx" + heap, "-Duser.home=" + home, "-Drocketmq.namesrv.addr=" + s.nameServer}
		for _, pkg := range []string{"java.nio", "sun.nio.ch", "jdk.internal.misc", "jdk.internal.ref"} {
			args = append(args, "--add-opens=java.base/"+pkg+"=ALL-UNNAMED")
		}
		p := startProgram(t, []string{"ROCKETMQ_HOME=" + home}, "java", append(args, "-cp", jars, "org.apache.rocketmq."+main, "-c", file)...)
		p.await("boot success")
		var draining sync.WaitGroup
		draining.Go(func() { io.Copy(io.Discard, p.out) })
		t.Cleanup(func() { p.kill(); draining.Wait() })
	}
	run("namesrv.NamesrvStartup", "128m", "bindAddress=127.0.0.1", "listenPort=9876")
	run("broker.BrokerStartup", "512m", "brokerName=broker-a", "brokerIP1=127.0.0.1", "brokerIP2=127.0.0.1", "bindAddress=127.0.0.1",
		"listenPort=10911", "namesrvAddr="+s.nameServer, "mappedFileSizeCommitLog=67108864", "mappedFileSizeTimerLog=10485760",
		"maxIndexNum=400000", "maxHashSlotNum=100000", "diskMaxUsedSpaceRatio=95", "waitTimeMillsInSendQueue=3000",
		"messageDelayLevel=1s 1s 1s 1s 1s 1s", "transactionTimeOut=3000", "transactionCheckInterval=3000",
		// RocketMQ records decisions in batches. A check-back that comes before the batch commits the message again.
		"transactionOpBatchInterval=100")
	return s
}

// measure logs how fast 16 goroutines send messages of 128 bytes to four queues, each waiting for its acknowledgement,
// and how fast a push consumer then reads them.
func measure(t *testing.T, s server, acknowledged string) {
	s.createTopics(t, 4, "warmup", "measured")
	p, body := s.producer(t), strings.Repeat("x", 128)
	var result string
	for _, topic := range []string{"warmup", "measured"} {
		var senders sync.WaitGroup
		var taken atomic.Int64
		began := time.Now()
		for range 16 {
			senders.Go(func() {
				for taken.Add(1) <= int64(*messages) {
					if _, err := p.SendSync(t.Context(), message(topic, body)); !assert.NoError(t, err) {
						return
					}
				}
			})
		}
		senders.Wait()
		sending := time.Since(began)
		began = time.Now()
		in := s.consume(t, subscription{group: topic, topic: topic})
		in.await(t, *messages)
		n := float64(*messages)
		result = fmt.Sprintf("%.0f sent and %.0f consumed a second", n/sending.Seconds(), n/time.Since(began).Seconds())
		require.NoError(t, in.Shutdown())
	}
	t.Logf("%s; an acknowledgement means: %s", result, acknowledged)
}
