package coordinator

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"iter"

	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// A journal is one file of numbered batches. Each batch is written and synced
// before the next one is begun:
//
//	┌───────┬────────┬───────┬──────────┬─────────┐
//	│ magic │ length │ crc   │ sequence │ payload │
//	│ 4     │ 4      │ 4     │ 8        │ length  │
//	└───────┴────────┴───────┴──────────┴─────────┘
//
// Numbers are big-endian; the CRC-32C covers the sequence and the payload. Batches are written in order, so an
// invalid batch with no valid batch after it is a torn write from a crash. It was never reported as durable, so
// recovery truncates it. An invalid batch that is followed by a valid one was corrupted after it had been synced, and
// opening the journal fails.
//
// A journal is not safe for concurrent use.
type journal struct {
	fs   vfs.FS
	file vfs.File
	end  int64  // where the next batch is written
	seq  uint64 // sequence of the next batch
	buf  []byte
	max  int // the largest payload
}

const (
	journalName   = "raft.log"
	journalMagic  = "BSRJ"
	journalHeader = 20
	// journalMaxBatch limits the size of a batch, so that a corrupt length does not cause a huge allocation. Recovery
	// would reject a larger batch, so writing one is an error too.
	journalMaxBatch = 256 << 20
	// journalBatch is the size at which a writer of many operations begins another batch.
	journalBatch = 1 << 20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// openJournal opens or creates the journal and passes every whole batch to replay, in order.
func openJournal(disk vfs.FS, replay func(payload []byte) error) (*journal, error) {
	if err := disk.Remove(journalName + ".tmp"); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	f, err := disk.Open(journalName)
	if errors.Is(err, fs.ErrNotExist) {
		j := &journal{fs: disk, max: journalMaxBatch}
		return j, j.rewrite(func(func([]byte) bool) {})
	}
	if err != nil {
		return nil, err
	}
	j := &journal{fs: disk, file: f, max: journalMaxBatch}
	if err := j.recover(replay); err != nil {
		f.Close()
		return nil, err
	}
	return j, nil
}

func (j *journal) recover(replay func([]byte) error) error {
	all, err := readAll(j.file)
	if err != nil {
		return err
	}
	for len(all) > int(j.end) {
		payload, ok := parseBatch(all[j.end:], j.seq)
		if !ok {
			if at := findBatch(all[j.end+1:], j.seq); at >= 0 {
				return fmt.Errorf("%s is corrupt at byte %d: synced data was lost", journalName, j.end)
			}
			// Truncate the torn tail before anything is written over it. Otherwise its remainder could later be
			// mistaken for a batch.
			if err := j.file.Truncate(j.end); err != nil {
				return err
			}
			return j.file.Sync()
		}
		if err := replay(payload); err != nil {
			return fmt.Errorf("%s at byte %d: %w", journalName, j.end, err)
		}
		j.end += journalHeader + int64(len(payload))
		j.seq++
	}
	return nil
}

// parseBatch parses the batch at the start of b.
func parseBatch(b []byte, seq uint64) (payload []byte, ok bool) {
	if len(b) < journalHeader || string(b[:4]) != journalMagic {
		return nil, false
	}
	n := binary.BigEndian.Uint32(b[4:])
	if n > journalMaxBatch || int(n) > len(b)-journalHeader || binary.BigEndian.Uint64(b[12:]) != seq {
		return nil, false
	}
	sum := crc32.Checksum(b[12:journalHeader+int(n)], castagnoli)
	return b[journalHeader : journalHeader+int(n)], sum == binary.BigEndian.Uint32(b[8:])
}

// findBatch looks for a whole batch with a sequence above after, and returns its position, or -1.
func findBatch(b []byte, after uint64) int {
	for at := 0; ; at++ {
		i := bytes.Index(b[at:], []byte(journalMagic))
		if i < 0 {
			return -1
		}
		at += i
		if len(b)-at < journalHeader {
			return -1
		}
		if seq := binary.BigEndian.Uint64(b[at+12:]); seq > after {
			if _, ok := parseBatch(b[at:], seq); ok {
				return at
			}
		}
	}
}

// append writes one batch and returns once it is durable.
func (j *journal) append(payload []byte) error {
	if err := j.fits(payload); err != nil {
		return err
	}
	j.buf = appendBatch(j.buf[:0], j.seq, payload)
	if _, err := j.file.WriteAt(j.buf, j.end); err != nil {
		return err
	}
	if err := j.file.Sync(); err != nil {
		return err
	}
	j.end += int64(len(j.buf))
	j.seq++
	if cap(j.buf) > 1<<20 {
		j.buf = nil
	}
	return nil
}

func (j *journal) fits(payload []byte) error {
	if len(payload) > j.max {
		return fmt.Errorf("%s: a batch of %d bytes, %d are allowed", journalName, len(payload), j.max)
	}
	return nil
}

func appendBatch(dst []byte, seq uint64, payload []byte) []byte {
	start := len(dst)
	dst = append(dst, journalMagic...)
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(payload)))
	dst = append(dst, 0, 0, 0, 0)
	dst = binary.BigEndian.AppendUint64(dst, seq)
	dst = append(dst, payload...)
	sum := crc32.Checksum(dst[start+12:], castagnoli)
	binary.BigEndian.PutUint32(dst[start+8:], sum)
	return dst
}

// rewrite replaces the content of the journal with other batches. After a crash the file is either the complete new
// one or the old one. A final empty batch lets recovery distinguish corruption in the last real batch from a torn
// tail. If rewrite fails, the journal can only be closed.
func (j *journal) rewrite(payloads iter.Seq[[]byte]) error {
	var content []byte
	seq := uint64(0)
	for payload := range payloads {
		if err := j.fits(payload); err != nil {
			return err
		}
		content = appendBatch(content, seq, payload)
		seq++
	}
	content = appendBatch(content, seq, nil)
	if err := j.close(); err != nil { // Windows does not replace an open file
		return err
	}
	f, err := writeDurably(j.fs, journalName, content)
	if err != nil {
		return err
	}
	j.file, j.end, j.seq = f, int64(len(content)), seq+1
	return nil
}

func (j *journal) close() error {
	f := j.file
	if f == nil {
		return nil
	}
	j.file = nil
	return f.Close()
}

// writeDurably replaces the content of the named file and returns the file, open. After a crash the
// file has either all of the new content or the old one.
func writeDurably(disk vfs.FS, name string, content []byte) (vfs.File, error) {
	if err := vfs.WriteFileSynced(disk, name, content); err != nil {
		return nil, err
	}
	return disk.Open(name)
}

// readAll reads the whole file.
func readAll(f vfs.File) ([]byte, error) {
	size, err := f.Size()
	if err != nil {
		return nil, err
	}
	b := make([]byte, size)
	if n, err := f.ReadAt(b, 0); n < len(b) {
		return nil, err
	}
	return b, nil
}
