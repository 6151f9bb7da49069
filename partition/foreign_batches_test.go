package partition_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/kafka/codec"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/batchtest"
	"github.com/brokersim/brokersim/partition/record"
)

// No client may append these batches. A log that holds some, or gets them from its leader, is read,
// searched and compacted like any other.
func TestNonPortableBatches_AreReadAndCompacted(t *testing.T) {
	for name, foreign := range map[string]batchtest.Spec{
		"lz4 with linked blocks": {Codec: codec.LZ4, Pack: batchtest.LinkedLZ4},
		"S2 labelled as snappy":  {Codec: codec.Snappy, Pack: batchtest.S2},
	} {
		t.Run(name, func(t *testing.T) {
			disk := vfs.NewMem(1)
			older, newer := foreign, foreign
			older.Records = keyed("a="+repetitive, "b="+repetitive)
			newer.Records = keyed("b=" + repetitive)
			newer.Records[0].Timestamp = batchtest.Timestamp + 5
			_, rejection := new(codec.Decoder).DecompressPortable(foreign.Codec, record.Batch(older.Bytes()).Records())
			require.Error(t, rejection)
			l := logWithSegments(t, disk, list(older, newer), list(batch("z=1")))
			require.NoError(t, l.Close())

			l = open(t, disk, partition.Config{})
			require.Equal(t, []string{"0:a=" + repetitive, "1:b=" + repetitive, "2:b=" + repetitive, "3:z=1"}, recordStrings(t, l))
			found, err := l.OffsetForTime(batchtest.Timestamp + 5)
			require.NoError(t, err)
			require.EqualValues(t, 2, found.Offset)
			compact(t, l, now.Add(time.Hour), partition.Compaction{})
			require.Equal(t, []string{"0:a=" + repetitive, "2:b=" + repetitive, "3:z=1"}, recordStrings(t, l))
		})
	}
}
