package logdir

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
)

type offsetCheckpoint map[metadata.TopicPartition]int64

func (c offsetCheckpoint) encode() []byte {
	b := fmt.Appendf(nil, "0\n%d\n", len(c))
	for _, tp := range slices.SortedFunc(maps.Keys(c), metadata.TopicPartition.Compare) {
		b = fmt.Appendf(b, "%s %d %d\n", tp.Topic, tp.Partition, c[tp])
	}
	return b
}

func parseOffsetCheckpoint(text []byte) (offsetCheckpoint, error) {
	version, rest, _ := bytes.Cut(text, []byte("\n"))
	if string(version) != "0" {
		return nil, fmt.Errorf("version %.20q is not known", version)
	}
	count, rest, _ := bytes.Cut(rest, []byte("\n"))
	n, err := strconv.Atoi(string(count))
	if err != nil || n < 0 {
		return nil, fmt.Errorf("%.20q is not a valid entry count", count)
	}
	c := offsetCheckpoint{}
	for line := range bytes.Lines(rest) {
		tp, offset, err := parseOffsetLine(line)
		if err != nil {
			return nil, err
		}
		if _, twice := c[tp]; twice {
			return nil, fmt.Errorf("%s is listed twice", tp)
		}
		c[tp] = offset
	}
	if len(c) != n {
		return nil, fmt.Errorf("%d entries instead of %d", len(c), n)
	}
	return c, nil
}

func parseOffsetLine(line []byte) (metadata.TopicPartition, int64, error) {
	fields := bytes.Fields(line)
	if len(fields) != 3 {
		return metadata.TopicPartition{}, 0, fmt.Errorf("%.300q is not \"topic partition offset\"", line)
	}
	partition, err1 := strconv.ParseInt(string(fields[1]), 10, 32)
	offset, err2 := strconv.ParseInt(string(fields[2]), 10, 64)
	if err1 != nil || err2 != nil || partition < 0 || offset < 0 {
		return metadata.TopicPartition{}, 0, fmt.Errorf("%.300q is not \"topic partition offset\"", line)
	}
	return metadata.TopicPartition{Topic: string(fields[0]), Partition: int32(partition)}, offset, nil
}

// parseLogDir splits the name of a log's directory, "orders-0".
func parseLogDir(name string) (metadata.TopicPartition, bool) {
	for i := len(name) - 1; i > 0; i-- {
		if name[i] != '-' {
			continue
		}
		n, err := strconv.ParseInt(name[i+1:], 10, 32)
		tp := metadata.TopicPartition{Topic: name[:i], Partition: int32(n)}
		return tp, err == nil && n >= 0 && tp.String() == name
	}
	return metadata.TopicPartition{}, false
}

// A checkpointFile is an offset checkpoint file together with a copy of its content, so that the file is written only
// when the content changes.
type checkpointFile struct {
	disk    vfs.FS
	name    string
	sem     chan struct{}    // a lock that guards written, and is held during disk calls
	written offsetCheckpoint // the file's content; nil forces the next replace to write
}

func newCheckpointFile(disk vfs.FS, name string) checkpointFile {
	return checkpointFile{disk, name, make(chan struct{}, 1), offsetCheckpoint{}}
}

// lock gives the caller exclusive access to the file until it calls release.
func (f *checkpointFile) lock() (release func()) {
	f.sem <- struct{}{}
	return func() { <-f.sem }
}

// replace durably replaces the content of the file, if it has changed. The caller must hold the lock.
func (f *checkpointFile) replace(now offsetCheckpoint) error {
	if f.written != nil && maps.Equal(now, f.written) {
		return nil
	}
	if err := vfs.WriteFileSynced(f.disk, f.name, now.encode()); err != nil {
		return fmt.Errorf("writing %s: %w", f.name, err)
	}
	f.written = now
	return nil
}

// remove removes the entry of a log. The caller must hold the lock.
func (f *checkpointFile) remove(tp metadata.TopicPartition) error {
	if _, there := f.written[tp]; !there && f.written != nil {
		return nil // the usual case for a new log; copying all entries for each new log would be slow
	}
	rest := maps.Clone(f.written)
	delete(rest, tp)
	return f.replace(rest)
}

// forget removes the entry of a log that no longer exists, before another log takes its name.
func (f *checkpointFile) forget(tp metadata.TopicPartition) error {
	defer f.lock()()
	return f.remove(tp)
}
