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
func (p *leaderEpochs) set(e epochStarts) error {
	if err := p.save(e); err != nil {
		return p.dir.fail("write the leader epochs", err)
	}
	p.store(e)
	return nil
}

// save writes e to the checkpoint file, unless the file already contains e.
func (p *leaderEpochs) save(e epochStarts) error {
	if slices.Equal(e, p.saved) {
		return nil
	}
	err := vfs.WriteFileSynced(p.dir.fs, path.Join(p.dir.path, epochFile), encodeEpochs(e))
	if err == nil {
		p.saved = e
		p.dir.synced.Store(true) // WriteFileSynced has synced the directory
	}
	return err
}

func (p *leaderEpochs) load() epochStarts {
	if list := p.list.Load(); list != nil {
		return *list
	}
	return nil
}

// store publishes e to readers if it differs from the current list.
func (p *leaderEpochs) store(e epochStarts) {
	if !slices.Equal(e, p.load()) {
		changed := e // copy here, so that e escapes to the heap only when the list changes
		p.list.Store(&changed)
	}
}

// read loads the checkpoint file into p.saved.
func (p *leaderEpochs) read() error {
	b, err := readFile(p.dir.fs, path.Join(p.dir.path, epochFile))
	if err != nil {
		return p.dir.storageError("read "+epochFile, err)
	}
	p.saved = decodeEpochs(b)
	return nil
}

// restore publishes the epochs that recovery has found, and replaces a checkpoint that is missing,
// torn or stale.
func (p *leaderEpochs) restore(found epochStarts) error {
	p.store(found)
	if err := p.save(found); err != nil && !errno.Is(err, syscall.ENOSPC) {
		return p.dir.storageError("write the leader epochs", err)
	}
	return nil
}
