package logdir

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"sync"
	"time"

	"github.com/brokersim/brokersim/broker/internal/worker"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// A logRemover deletes the logs of dropped replicas in the background, since deleting a topic with many partitions
// takes a while. If the broker stops first, the next start removes what is left. The logRemover works on the
// goroutine that calls run.
//
// A log's entry must be deleted from the high watermark checkpoint before the log is removed. To share that write,
// the logRemover collects dropped logs for one checkpoint interval, unless a caller is waiting for a removal.
type logRemover struct {
	disk   vfs.FS
	names  vfs.NameRules                       // the disk's rules for comparing names
	forget func(metadata.TopicPartition) error // deletes a log's checkpoint entries; called before the log is removed
	failed func(error)
	wake   chan struct{} // capacity 1; signals that there are logs to remove
	urgent chan struct{} // capacity 1; signals that a caller is waiting for a removal

	mu    sync.Mutex
	queue []removal
	gone  map[string]chan struct{} // keyed by names.Key of the directory; closed when the directory has been removed
	ended bool                     // run has ended: nothing is removed any more
}

type removal struct {
	dir  string
	log  *partition.Log
	done func() // if not nil, the removal is urgent, and done is called when the directory is gone
}

func newLogRemover(disk vfs.FS, forget func(metadata.TopicPartition) error, failed func(error)) *logRemover {
	return &logRemover{
		disk: disk, names: vfs.NameRulesOf(disk), forget: forget, failed: failed,
		wake: make(chan struct{}, 1), urgent: make(chan struct{}, 1), gone: map[string]chan struct{}{},
	}
}

// add schedules a log to be closed and its directory to be removed.
func (r *logRemover) add(next removal) {
	r.mu.Lock()
	ended := r.ended
	if !ended {
		r.queue = append(r.queue, next)
		r.gone[r.names.Key(next.dir)] = make(chan struct{})
	}
	r.mu.Unlock()
	if ended {
		next.log.Close()
		return
	}
	worker.Signal(r.wake)
	if next.done != nil {
		worker.Signal(r.urgent)
	}
}

// wait returns once dir is free for a new log, or the broker ends.
func (r *logRemover) wait(dir string) {
	r.mu.Lock()
	gone := r.gone[r.names.Key(dir)]
	r.mu.Unlock()
	if gone != nil {
		worker.Signal(r.urgent)
		<-gone
	}
}

// run removes logs until ctx ends, and then closes those that are left.
func (r *logRemover) run(ctx context.Context) error {
	defer r.end()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-r.wake:
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-r.urgent:
		case <-time.After(checkpointEvery):
		}
		for next, ok := r.take(); ok; next, ok = r.take() {
			if err := r.remove(next); err != nil {
				r.failed(err)
				return err
			}
		}
	}
}

func (r *logRemover) take() (removal, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.queue) == 0 {
		return removal{}, false
	}
	next := r.queue[0]
	r.queue = r.queue[1:]
	return next, true
}

func (r *logRemover) remove(next removal) error {
	next.log.Close()
	err := r.removeDir(next.dir)
	if err == nil && next.done != nil {
		next.done()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	close(r.gone[r.names.Key(next.dir)])
	delete(r.gone, r.names.Key(next.dir))
	return err
}

// removeDir removes the directory of a log. It first renames the directory to a name that is not a valid log name,
// because the next start would mistake a half-removed log for a damaged one.
func (r *logRemover) removeDir(dir string) error {
	tp, _ := parseLogDir(dir)
	if err := r.forget(tp); err != nil {
		return err
	}
	marked := deleteDirName(tp)
	if err := r.disk.Rename(dir, marked); err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	}
	if err := r.disk.SyncDir("."); err != nil {
		return err
	}
	return vfs.RemoveAll(r.disk, marked)
}

// deleteSuffix ends the name of a directory that is being removed, as in Kafka.
const deleteSuffix = "-delete"

// deleteDirName returns a unique name for the directory of a log that is being removed. It shortens the topic name if
// necessary, because a file system may allow only 255 bytes.
func deleteDirName(tp metadata.TopicPartition) string {
	end := fmt.Sprintf("-%d.%s%s", tp.Partition, newUUID(), deleteSuffix)
	return tp.Topic[:min(len(tp.Topic), 255-len(end))] + end
}

func isDeleteDir(dir string) bool {
	name, marked := strings.CutSuffix(dir, deleteSuffix)
	_, isLog := parseLogDir(name[:max(0, strings.LastIndexByte(name, '.'))])
	return marked && isLog
}

// end closes the logs that were not removed, and wakes all callers of wait.
func (r *logRemover) end() {
	r.mu.Lock()
	r.ended = true
	r.mu.Unlock()
	for next, ok := r.take(); ok; next, ok = r.take() {
		next.log.Close()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, gone := range r.gone {
		close(gone)
	}
	clear(r.gone)
}
