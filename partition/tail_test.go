package partition_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/batchtest"
	"github.com/brokersim/brokersim/partition/record"
)

// dropTail makes a log release its tail, so that reads go to its files.
func dropTail(l *partition.Log) {
	l.Rest()
	l.Rest()
}

// The tail returns exactly the bytes that the files do.
func TestTheTailReadsAsTheFilesDo(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		tails := partition.NewTailBudget(rapid.SampledFrom([]int64{0, 40 << 10, 1 << 30}).Draw(t, "room"))
		l, _, err := partition.Open(vfs.NewMem(1), dir, partition.Config{SegmentBytes: 4 << 20, Tails: tails})
		require.NoError(t, err)
		defer l.Close()
		sizes := rapid.SampledFrom([]int{10, 1000, 20_000, 80_000}).Draw(t, "about")
		for range rapid.IntRange(1, 40).Draw(t, "batches") {
			records := make([]batchtest.Record, rapid.IntRange(1, 4).Draw(t, "records"))
			records[0].Value = make([]byte, rapid.IntRange(0, 2*sizes).Draw(t, "size"))
			_, err := l.AppendAsLeader(batchtest.Spec{Records: records}.Bytes(), 1, now)
			require.NoError(t, err)
		}
		type readArgs struct {
			from, limit int64
			max         int
			must        bool
		}
		var asked []readArgs
		var answers [][]byte
		end := l.LogEndOffset()
		for range 30 {
			q := readArgs{rapid.Int64Range(0, end).Draw(t, "from"), rapid.Int64Range(0, end).Draw(t, "limit"),
				rapid.IntRange(0, 5*sizes).Draw(t, "bytes"), rapid.Bool().Draw(t, "at least one")}
			got, err := l.Read([]byte("before"), q.from, q.limit, q.max, q.must)
			require.NoError(t, err)
			asked, answers = append(asked, q), append(answers, got)
		}
		dropTail(l)
		require.Zero(t, tails.Used(), "given back")
		for i, q := range asked {
			got, err := l.Read([]byte("before"), q.from, q.limit, q.max, q.must)
			require.NoError(t, err)
			require.True(t, bytes.Equal(got, answers[i]), "%+v: %d bytes from the file, %d from the tail", q, len(got), len(answers[i]))
		}
	})
}

// unreadable is a disk from which no batch can be read.
type unreadable struct{ vfs.FS }

func (u unreadable) Create(name string) (vfs.File, error) {
	f, err := u.FS.Create(name)
	return unreadableFile{f}, err
}

type unreadableFile struct{ vfs.File }

func (unreadableFile) ReadAt([]byte, int64) (int, error) { return 0, fmt.Errorf("not to be read") }

// A reader that keeps up reads no file. Batches removed from the log are also removed from the tail.
func TestTheTailIsReadWithoutTheDisk(t *testing.T) {
	l := open(t, unreadable{vfs.NewMem(1)}, partition.Config{})
	for i := range int64(100) {
		appendTo(t, l, 1, fmt.Sprint(i))
		require.Equal(t, []string{fmt.Sprint(i)}, values(t, l, i))
	}
	require.Len(t, values(t, l, 3), 97)
	dropTail(l)
	_, err := l.Read(nil, 3, 100, 1<<20, true)
	require.ErrorIs(t, err, metadata.ErrStorage, "the file is asked again")
	appendTo(t, l, 1, "new")
	require.Equal(t, []string{"new"}, values(t, l, 100))
	require.NoError(t, l.Reset(200))
	appendTo(t, l, 2, "other")
	require.Equal(t, []string{"other"}, values(t, l, 200))
	_, err = l.Read(nil, 100, 201, 1<<20, true)
	require.ErrorIs(t, err, metadata.ErrOffsetOutOfRange)
}

// Damage in the file does not affect reads that are served from memory, and is found by those
// that are served from the file.
func TestTheTailDoesNotHideDamageFromTheFiles(t *testing.T) {
	disk := vfs.NewMem(0)
	l := open(t, disk, partition.Config{})
	for i := range 10 {
		appendTo(t, l, 1, fmt.Sprint(i))
	}
	f, err := disk.Open(dir + "/00000000000000000000.log")
	require.NoError(t, err)
	defer f.Close()
	_, err = f.WriteAt([]byte{0xff, 0xff}, 63)
	require.NoError(t, err)
	require.Equal(t, "0", values(t, l, 0)[0])
	dropTail(l)
	_, err = l.Read(nil, 0, 10, 1<<20, true)
	damage := new(partition.CorruptError)
	require.ErrorAs(t, err, &damage)
}

// An append as follower bypasses the tail, and drops it.
func TestATailEndsWithItsLeadership(t *testing.T) {
	l := open(t, vfs.NewMem(1), partition.Config{})
	appendTo(t, l, 1, "a")
	appendTo(t, l, 1, "b")
	_, err := l.AppendAsFollower(batchtest.Spec{BaseOffset: 2, LeaderEpoch: 2, Records: []batchtest.Record{{Value: []byte("c")}}}.Bytes(), 2)
	require.NoError(t, err)
	appendTo(t, l, 3, "d")
	require.Equal(t, []string{"a", "b", "c", "d"}, values(t, l, 0))
	for i, want := range []string{"a", "b", "c", "d"} {
		require.Equal(t, want, values(t, l, int64(i))[0])
	}
}

// Readers run concurrently with appends, truncations and calls of Rest. No reader may see bytes other
// than those appended at that offset.
func TestTailUnderConcurrency(t *testing.T) {
	tails := partition.NewTailBudget(64 << 10)
	l := open(t, vfs.NewMem(1), partition.Config{SegmentBytes: 512 << 10, Tails: tails})
	other := open(t, vfs.NewMem(1), partition.Config{Tails: tails}) // it shares the pools
	var stop atomic.Bool
	var all sync.WaitGroup
	for r := range 3 {
		all.Go(func() {
			rng := rand.New(rand.NewPCG(1, uint64(r)))
			var buf []byte
			for !stop.Load() {
				end := l.LogEndOffset()
				from := max(0, end-rng.Int64N(200))
				got, err := l.Read(buf[:0], from, end, 100_000, true)
				if err != nil {
					continue // it was cut off meanwhile
				}
				buf = got
				for b := range record.Batches(got) {
					if b.Checksum() != b.CRC() || b.NextOffset() <= from {
						t.Errorf("read from %d: the batch %d to %d was never appended", from, b.BaseOffset(), b.LastOffset())
						stop.Store(true)
						return
					}
					from = b.NextOffset()
				}
			}
		})
	}
	all.Go(func() {
		for !stop.Load() {
			if _, err := other.AppendAsLeader(batchtest.Sized(2, 700), 1, now); err != nil {
				t.Error(err)
			}
			if other.Size() > 4<<20 {
				other.Reset(0)
			}
			dropTail(other)
		}
	})
	rng := rand.New(rand.NewPCG(7, 7))
	for i := range 2000 {
		_, err := l.AppendAsLeader(batchtest.Sized(1+rng.IntN(3), 100+rng.IntN(5000)), 1, now)
		require.NoError(t, err)
		switch {
		case i%251 == 250:
			_, err := l.Truncate(max(0, l.LogEndOffset()-rng.Int64N(50)))
			require.NoError(t, err)
		case i%101 == 100:
			dropTail(l)
		}
	}
	stop.Store(true)
	all.Wait()
}

// A blockingWriteDisk counts the writes to .log files, and blocks each one until it receives from
// release.
type blockingWriteDisk struct {
	vfs.FS
	release chan struct{} // nil: writes go on at once
	writes  atomic.Int64
	bytes   atomic.Int64
}

func (d *blockingWriteDisk) Create(name string) (vfs.File, error) {
	f, err := d.FS.Create(name)
	if !strings.HasSuffix(name, ".log") {
		return f, err
	}
	return &blockingWriteFile{f, d}, err
}

type blockingWriteFile struct {
	vfs.File
	disk *blockingWriteDisk
}

func (f *blockingWriteFile) WriteAt(p []byte, at int64) (int, error) {
	f.disk.writes.Add(1)
	f.disk.bytes.Add(int64(len(p)))
	if f.disk.release != nil {
		<-f.disk.release
	}
	return f.File.WriteAt(p, at)
}

// Batches that arrive during a write share the next one. No batch is acknowledged or visible
// before its write has returned, and a duplicate waits like its original.
func TestConcurrentAppendsShareAWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := &blockingWriteDisk{FS: vfs.NewMem(1)}
		l := open(t, disk, partition.Config{})
		require.NoError(t, l.StartEpoch(1))
		disk.release = make(chan struct{})
		disk.writes.Store(0)
		var acked atomic.Int64
		write := func(batch []byte) {
			go func() {
				info, err := l.AppendAsLeader(batch, 1, now)
				if err != nil || info.LastOffset >= l.LogEndOffset() {
					t.Errorf("acked %d, end %d: %v", info.LastOffset, l.LogEndOffset(), err)
				}
				acked.Add(1)
			}()
			synctest.Wait()
		}
		requireVisible := func(records int, acks int64) {
			t.Helper()
			synctest.Wait()
			require.Len(t, values(t, l, 0), records)
			require.EqualValues(t, records, l.LogEndOffset())
			require.Equal(t, acks, acked.Load())
		}
		idempotent := batchtest.Spec{Producer: &batchtest.Producer{ID: 7}, Records: []batchtest.Record{{Value: []byte("a")}}}
		write(batchtest.NewBatch("first"))
		write(idempotent.Bytes())
		write(idempotent.Bytes()) // sent again
		for i := range 14 {
			write(batchtest.NewBatch(fmt.Sprint(i)))
		}
		requireVisible(0, 0)
		disk.release <- struct{}{}
		requireVisible(1, 1)
		disk.release <- struct{}{}
		requireVisible(16, 17)
		require.EqualValues(t, 2, disk.writes.Load(), "one for the first, one for the fifteen that came meanwhile")
		close(disk.release)
	})
}

// A truncation, like every operation that takes the writer's lock exclusively, waits until the staged
// batches are written, and later appends wait for the truncation.
func TestTruncate_WaitsForStagedBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := &blockingWriteDisk{FS: vfs.NewMem(1)}
		l := open(t, disk, partition.Config{})
		require.NoError(t, l.StartEpoch(1))
		appendTo(t, l, 1, "kept")
		disk.release = make(chan struct{})
		staged, err := l.Stage(batchtest.NewBatch("cut off"), 1, now)
		require.NoError(t, err)
		require.EqualValues(t, 1, l.LogEndOffset())
		cut := make(chan int64)
		go func() {
			from, err := l.Truncate(1)
			require.NoError(t, err)
			cut <- from
		}()
		synctest.Wait()
		appended := make(chan partition.AppendInfo)
		go func() {
			info, err := l.AppendAsLeader(batchtest.NewBatch("later"), 1, now)
			require.NoError(t, err)
			appended <- info
		}()
		synctest.Wait()
		close(disk.release)
		require.EqualValues(t, 2, <-cut)
		_, err = l.AwaitWritten(staged)
		require.NoError(t, err)
		require.EqualValues(t, 1, (<-appended).BaseOffset)
		require.Equal(t, []string{"kept", "later"}, values(t, l, 0))
	})
}

// A failed write fails every append that was part of it, and every later one.
func TestFailedWrite_FailsAllStagedAppends(t *testing.T) {
	var faults vfs.Faults
	l := open(t, vfs.WithFaults(vfs.NewMem(1), &faults), partition.Config{})
	appendTo(t, l, 1, "written")
	var staged []partition.AppendInfo
	for i := range 5 {
		info, err := l.Stage(batchtest.NewBatch(fmt.Sprint(i)), 1, now)
		require.NoError(t, err)
		staged = append(staged, info)
	}
	faults.Fail(vfs.OpWrite, "*.log", fmt.Errorf("broken"))
	for _, info := range staged {
		_, err := l.AwaitWritten(info)
		require.ErrorIs(t, err, metadata.ErrStorage)
	}
	require.Equal(t, []string{"written"}, values(t, l, 0))
	_, err := l.AppendAsLeader(batchtest.NewBatch("no more"), 1, now)
	require.ErrorIs(t, err, metadata.ErrStorage)
}

// Many producers append concurrently with syncs, rolls and calls of Rest. Offsets are assigned in order,
// and every batch is at the offset that its append returned.
func TestConcurrentProducersFindTheirBatches(t *testing.T) {
	l := open(t, vfs.NewMem(1), partition.Config{SegmentBytes: 20 << 10, FlushMessages: 7})
	const producers, each = 8, 200
	var all sync.WaitGroup
	places := make([]map[int64]string, producers)
	for p := range producers {
		places[p] = map[int64]string{}
		all.Go(func() {
			for i := range each {
				value := fmt.Sprint(p, "-", i)
				info, err := appendAndSync(l, batchtest.NewBatch(value), 1)
				if err != nil {
					t.Error(err)
					return
				}
				places[p][info.BaseOffset] = value
			}
		})
	}
	all.Go(func() {
		for l.LogEndOffset() < producers*each && !t.Failed() {
			if err := l.Sync(); err != nil {
				t.Error(err)
			}
			l.Rest()
			runtime.Gosched()
		}
	})
	all.Wait()
	got := values(t, l, 0)
	require.Len(t, got, producers*each)
	for _, p := range places {
		for at, value := range p {
			require.Equal(t, value, got[at])
		}
	}
}
