package bench

import (
	"context"
	"errors"
	"hash/crc32"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/wire"
)

// BenchmarkFetch measures how fast old records are read from files.
//
//   - as=limit is read(2) of the same file in 1 MiB chunks, and as=log reads the log in such chunks.
//   - as=fetch sends Fetch requests over TCP, one at a time. The client reuses its buffer and reads only the offsets,
//     so the result reflects the broker and the network.
//   - as=plain is the baseline for as=fetch: a goroutine that reads 1 MiB, computes its checksum and sends it.
//   - as=consumer is kgo, which allocates memory for each response and decodes every record.
//
// With cache=cold, the file is dropped from the page cache before each pass. An operation is one pass over 256 MiB,
// and MB/s is that of the median pass. A pass takes several times as long if the hypervisor must first allocate memory
// for the page cache. This happens in the first pass over a file, which is not timed, and occasionally in later ones.
func BenchmarkFetch(b *testing.B) {
	dir := b.TempDir()
	c := brokertest.Start(b, discardLogs, brokersim.Brokers(1), brokersim.DataDir(dir), brokersim.Topic(topic, 1, 1))
	client := newClient(b, c, kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.BrokerMaxReadBytes(64<<20))
	defer client.Close()
	value := make([]byte, 1<<10)
	fill(value)
	const records = 256 << 10
	send(b, client, value, records)
	brokers := filepath.Join(dir, "broker-1", topic+"-0", "00000000000000000000.log")
	alone := b.TempDir()
	l := copyToColdLog(b, alone, brokers)
	own := filepath.Join(alone, "orders-0", "00000000000000000000.log")
	size := sizeOf(b, brokers)
	require.Equal(b, size, sizeOf(b, own))
	conn := wire.NewClient(wire.ClientConfig{ClientID: "bench", OneAtATime: true, Dial: func(ctx context.Context) (net.Conn, error) {
		return c.Dial(ctx, "tcp", c.Broker(1).Addr())
	}})
	defer conn.Close()
	old := newFetchRequest(topicID(b, client))
	plain := startPlainServer(b, own)

	for _, cache := range []string{"warm", "cold"} {
		for _, way := range []struct {
			as, file string
			pass     func() int64
		}{
			{"limit", own, func() int64 { return readFile(b, own) }},
			{"log", own, func() int64 { return readLog(b, l) }},
			{"plain", own, func() int64 { return plain.pass(b) }},
			{"fetch", brokers, func() int64 { return fetchAll(b, conn, old, records) }},
			{"consumer", brokers, func() int64 { consumeAll(b, c, records); return size }},
		} {
			b.Run("cache="+cache+"/as="+way.as, func(b *testing.B) {
				timedPasses(b, size, func() {
					if cache == "cold" {
						dropFromPageCache(b, way.file)
					}
				}, way.pass)
			})
		}
	}
}

// timedPasses reports the median speed of pass, which must read size bytes. It calls before, untimed, ahead of each pass.
func timedPasses(b *testing.B, size int64, before func(), pass func() int64) {
	before()
	require.Equal(b, size, pass())
	var took []time.Duration
	for b.Loop() {
		b.StopTimer()
		before()
		b.StartTimer()
		began := time.Now()
		require.Equal(b, size, pass())
		took = append(took, time.Since(began))
	}
	slices.Sort(took)
	b.ReportMetric(float64(size)/1e6/took[len(took)/2].Seconds(), "MB/s")
}

func sizeOf(b *testing.B, file string) int64 {
	info, err := os.Stat(file)
	require.NoError(b, err)
	return info.Size()
}

// copyToColdLog copies the batches of a file into a new log and reopens the log, so that it caches none of them.
func copyToColdLog(b *testing.B, dir, file string) *partition.Log {
	disk, err := vfs.NewOS(dir)
	require.NoError(b, err)
	l, _, err := partition.Open(disk, "orders-0", partition.Config{})
	require.NoError(b, err)
	old, err := os.ReadFile(file)
	require.NoError(b, err)
	_, err = l.AppendAsFollower(old, 0)
	require.NoError(b, err)
	require.NoError(b, l.Close())
	l, _, err = partition.Open(disk, "orders-0", partition.Config{})
	require.NoError(b, err)
	b.Cleanup(func() { require.NoError(b, l.Close()) })
	return l
}

func readLog(b *testing.B, l *partition.Log) (n int64) {
	buf := make([]byte, 0, 1<<20)
	for from := int64(0); from < l.LogEndOffset(); {
		var err error
		if buf, err = l.Read(buf[:0], from, l.LogEndOffset(), 1<<20, true); err != nil {
			b.Fatal(err)
		}
		for batch := range record.Batches(buf) {
			from = batch.NextOffset()
		}
		n += int64(len(buf))
	}
	return n
}

func readFile(b *testing.B, name string) (n int64) {
	f, err := os.Open(name)
	require.NoError(b, err)
	defer f.Close()
	for buf := make([]byte, 1<<20); ; {
		k, err := f.Read(buf)
		n += int64(k)
		if err == io.EOF {
			return n
		}
		require.NoError(b, err)
	}
}

// fetchAll fetches the whole partition in 1 MiB responses, without decoding records, and returns the number of bytes.
func fetchAll(b *testing.B, conn *wire.Client, req *kmsg.FetchRequest, records int64) (n int64) {
	want := &req.Topics[0].Partitions[0]
	for want.FetchOffset = 0; want.FetchOffset < records; {
		fetched, err := conn.Fetch(context.Background(), req, 0)
		require.NoError(b, err)
		got := fetched.Response.Topics[0].Partitions[0]
		require.NoError(b, kerr.ErrorForCode(got.ErrorCode))
		for batch := range record.Batches(fetched.Records[0][0].Bytes()) {
			want.FetchOffset = batch.NextOffset()
			n += batch.Size()
		}
		fetched.GiveBack()
	}
	return n
}

// newFetchRequest returns the request that fetchAll sends.
func newFetchRequest(id [16]byte) *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.MaxBytes, req.MinBytes, req.SessionEpoch = 16, 8<<20, 1, -1
	t := kmsg.NewFetchRequestTopic()
	t.Topic, t.TopicID = topic, id
	p := kmsg.NewFetchRequestTopicPartition()
	p.PartitionMaxBytes = 1 << 20
	t.Partitions = append(t.Partitions, p)
	req.Topics = append(req.Topics, t)
	return req
}

func topicID(b *testing.B, client *kgo.Client) [16]byte {
	req := kmsg.NewPtrMetadataRequest()
	t := kmsg.NewMetadataRequestTopic()
	t.Topic = kmsg.StringPtr(topic)
	req.Topics = append(req.Topics, t)
	resp, err := req.RequestWith(context.Background(), client)
	require.NoError(b, err)
	return resp.Topics[0].TopicID
}

func consumeAll(b *testing.B, c *brokertest.C, records int64) {
	consumer := newClient(b, c, kgo.ConsumeTopics(topic))
	defer consumer.Close()
	for next := int64(0); next < records; {
		fetches := consumer.PollFetches(context.Background())
		require.NoError(b, fetches.Err())
		fetches.EachRecord(func(r *kgo.Record) {
			if r.Offset != next {
				b.Fatalf("offset %d instead of %d", r.Offset, next)
			}
			next++
		})
	}
}

// A plainServer sends a file repeatedly, one 1 MiB chunk per request.
type plainServer struct {
	nc   net.Conn // the client's end
	size int64    // of the file
	buf  []byte   // the client's
}

// requestSize is the length of a request to a plainServer, about that of a small Fetch request. It must not be tiny:
// with requests of 16 bytes or fewer, Linux delivers the responses much more slowly.
const requestSize = 100

func startPlainServer(b *testing.B, name string) *plainServer {
	file, err := os.Open(name)
	require.NoError(b, err)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(b, err)
	p := &plainServer{size: sizeOf(b, name), buf: make([]byte, 1<<20)}
	var server sync.WaitGroup
	server.Go(func() {
		nc, err := l.Accept()
		if err != nil {
			return
		}
		defer nc.Close()
		buf, asked, sum := make([]byte, 1<<20), make([]byte, requestSize), uint32(0)
		for at := int64(0); ; at %= p.size {
			if _, err := io.ReadFull(nc, asked); err != nil {
				return
			}
			n, _ := file.ReadAt(buf, at)
			sum ^= crc32.Update(sum, castagnoli, buf[:n])
			if _, err := nc.Write(buf[:n]); err != nil {
				return
			}
			at += int64(n)
		}
	})
	p.nc, err = net.Dial("tcp", l.Addr().String())
	require.NoError(b, err)
	b.Cleanup(func() {
		require.NoError(b, errors.Join(p.nc.Close(), l.Close()))
		server.Wait()
		require.NoError(b, file.Close())
	})
	return p
}

func (p *plainServer) pass(b *testing.B) (n int64) {
	for n < p.size {
		_, err := p.nc.Write(p.buf[:requestSize])
		require.NoError(b, err)
		k, err := io.ReadFull(p.nc, p.buf[:min(p.size-n, int64(len(p.buf)))])
		require.NoError(b, err)
		n += int64(k)
	}
	return n
}
