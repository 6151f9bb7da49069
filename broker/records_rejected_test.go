package broker

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/kafka/codec"
	"github.com/brokersim/brokersim/partition/batchtest"
	"github.com/brokersim/brokersim/partition/record"
)

// When a batch is rejected because of one record, the response names that record, from version 8 on.
func TestProduceNamesTheBadRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 1)
		c.createTopic("orders", [][]int32{{1}})
		bad := batchWithBadRecord(t)
		for version := int16(3); version <= 12; version++ {
			a := produceOne(t, c.client(1), produceRequest(version, "orders", [16]byte{}, 0, -1, bad))
			require.Equal(t, kerr.InvalidRecord.Code, a.ErrorCode, "version %d", version)
			if version < 8 {
				require.Empty(t, a.ErrorRecords)
				continue
			}
			require.Len(t, a.ErrorRecords, 1)
			require.EqualValues(t, 1, a.ErrorRecords[0].RelativeOffset)
			require.NotEmpty(t, *a.ErrorRecords[0].ErrorMessage)
			require.NotEmpty(t, *a.ErrorMessage)
		}
		a := produceOne(t, c.client(1), produceRequest(9, "orders", [16]byte{}, 0, -1, nil))
		require.Empty(t, a.ErrorRecords, "the error concerns no particular record")
	})
}

// The response lists the invalid records of every partition, up to maxRecordErrors.
func TestProduceNamesTheBadRecordsOfAllPartitions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 1)
		c.createTopic("orders", [][]int32{{1}, {1}, {1}}, "cleanup.policy=compact")
		keyless := make([]string, 7000)
		req := produceRequest(9, "orders", [16]byte{}, 0, -1, batchOf(keyless))
		for n := range int32(2) {
			req.Topics[0].Partitions = append(req.Topics[0].Partitions, kmsg.ProduceRequestTopicPartition{Partition: n + 1, Records: batchOf(keyless)})
		}
		named := []int{}
		for _, a := range mustRequest[*kmsg.ProduceResponse](t, c.client(1), req).Topics[0].Partitions {
			require.Equal(t, kerr.InvalidRecord.Code, a.ErrorCode)
			named = append(named, len(a.ErrorRecords))
			last := a.ErrorRecords[len(a.ErrorRecords)-1]
			require.EqualValues(t, len(a.ErrorRecords)-1, last.RelativeOffset)
			require.Contains(t, *last.ErrorMessage, "no key")
		}
		require.Equal(t, []int{7000, 3000, 1}, named)
	})
}

// batchWithBadRecord returns a batch whose second record has a wrong offset.
func batchWithBadRecord(t *testing.T) []byte {
	t.Helper()
	b := batchtest.NewBatch("a", "b")
	const header, offsetDelta = 61, 3 // the offset delta follows length, attributes and timestamp delta
	second := header + 1 + int(b[header]>>1)
	require.EqualValues(t, 2, b[second+offsetDelta], "the zigzag of 1")
	b[second+offsetDelta] = 8
	return batchtest.FixLengthAndCRC(b)
}

// A client that fetches in a version without zstd (KIP-110) gets the batches that it can read, and an error when the
// next batch uses zstd. The same holds if each batch is in a separate span.
func TestFetchBeforeZstd(t *testing.T) {
	for _, size := range []int{10, 10_000} {
		t.Run(fmt.Sprint(size), func(t *testing.T) { synctest.Test(t, func(t *testing.T) { fetchBeforeZstd(t, size) }) })
	}
}

func fetchBeforeZstd(t *testing.T, size int) {
	c := startCluster(t, 2)
	topic := c.createTopic("orders", [][]int32{{1, 2}})
	client := c.client(1)
	rng := rand.NewChaCha8([32]byte{})
	value := make([]byte, size) // random, so that it cannot be compressed
	_, _ = rng.Read(value)
	mustProduce(t, client, "orders", string(value))
	for _, codec := range []codec.Type{codec.ZSTD, codec.None} {
		a := produceOne(t, client, produceRequest(9, "orders", [16]byte{}, 0, -1,
			batchtest.Spec{Codec: codec, Records: batchtest.Values(string(value), "too")}.Bytes()))
		require.Zero(t, a.ErrorCode)
	}
	for version := int16(4); version <= 12; version++ {
		req := fetchRequest(version, topic, 0)
		p := onlyFetchPartition(t, mustRequest[*kmsg.FetchResponse](t, client, req))
		require.Zero(t, p.ErrorCode, "version %d", version)
		batches := 1
		if version >= 10 {
			batches = 3
		}
		require.Len(t, batchesIn(p.RecordBatches), batches, "version %d", version)
		req.Topics[0].Partitions[0].FetchOffset = 1
		p = onlyFetchPartition(t, mustRequest[*kmsg.FetchResponse](t, client, req))
		if version >= 10 {
			require.Zero(t, p.ErrorCode)
			continue
		}
		require.Equal(t, kerr.UnsupportedCompressionType.Code, p.ErrorCode, "version %d", version)
		require.Empty(t, p.RecordBatches)
	}
}

func batchesIn(records []byte) (all []record.Batch) {
	for b := range record.Batches(records) {
		all = append(all, b)
	}
	return all
}
