package partition

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"sync/atomic"
	"syscall"

	"github.com/brokersim/brokersim/internal/base/errno"
	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// epochFile has the leader epochs. Its name and its format are Kafka's: the version, the number
// of entries, and a line with epoch and offset for each.
const epochFile = "leader-epoch-checkpoint"

func encodeEpochs(e epochStarts) []byte {
	b := fmt.Appendf(nil, "0\n%d\n", len(e))
	for _, s := range e {
		b = fmt.Appendf(b, "%d %d\n", s.Epoch, s.Offset)
	}
	return b
}

// decodeEpochs parses what encodeEpochs wrote, and returns nil for anything else. A torn file is ignored
// entirely, since the epochs can be rebuilt from the log.
func decodeEpochs(b []byte) epochStarts {
	var version, count int
	in := bytes.NewReader(b)
	if _, err := fmt.Fscanf(in, "%d\n%d\n", &version, &count); err != nil || version != 0 || !bytes.HasSuffix(b, []byte("\n")) {
		return nil
	}
	e, before := epochStarts{}, EpochStart{-1, -1}
	for in.Len() > 0 {
		var s EpochStart
		if _, err := fmt.Fscanf(in, "%d %d\n", &s.Epoch, &s.Offset); err != nil || s.Epoch <= before.Epoch || s.Offset <= before.Offset {
			return nil
		}
		e, before = append(e, s), s
	}
	if len(e) != count {
		return nil
	}
	return e
}

// leaderEpochs is an epoch cache that one writer replaces and any goroutine may read.
type leaderEpochs struct {
	dir   *directory
	list  atomic.Pointer[epochStarts]
	saved epochStarts // the file's content, nil if it is missing or torn; changed under the exclusive writer's lock
}

// set publishes e once it is durable. The caller holds the writer's lock.
func (l *leaderEpochs) set(e epochStarts) error {
	if err := l.save(e); err != nil {
		return l.dir.fail("write the leader epochs", err)
	}
	l.store(e)
	return nil
}

// save writes e to the checkpoint file, unless the file already contains e.
func (l *leaderEpochs) save(e epochStarts) error {
	if slices.Equal(e, l.saved) {
		return nil
	}
	err := vfs.WriteFileSynced(l.dir.fs, path.Join(l.dir.path, epochFile), encodeEpochs(e))
	if err == nil {
		l.saved = e
		l.dir.synced.Store(true) // WriteFileSynced has synced the directory
	}
	return err
}

func (l *leaderEpochs) load() epochStarts {
	if list := l.list.Load(); list != nil {
		return *list
	}
	return nil
}

// store publishes e to readers if it differs from the current list.
func (l *leaderEpochs) store(e epochStarts) {
	if !slices.Equal(e, l.load()) {
		changed := e // copy here, so that e escapes to the heap only when the list changes
		l.list.Store(&changed)
	}
}

// read loads the checkpoint file into l.saved.
func (l *leaderEpochs) read() error {
	b, err := readFile(l.dir.fs, path.Join(l.dir.path, epochFile))
	if err != nil {
		return l.dir.storageError("read "+epochFile, err)
	}
	l.saved = decodeEpochs(b)
	return nil
}

// restore publishes the epochs that recovery has found, and replaces a checkpoint that is missing,
// torn or stale.
func (l *leaderEpochs) restore(found epochStarts) error {
	l.store(found)
	if err := l.save(found); err != nil && !errno.Is(err, syscall.ENOSPC) {
		return l.dir.storageError("write the leader epochs", err)
	}
	return nil
}
