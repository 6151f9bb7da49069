package broker

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"sync"
	"time"

	"github.com/brokersim/brokersim/internal/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// removals deletes the logs of dropped replicas in the background, since deleting a topic of many
// partitions takes a while. The next start finds what is left when the broker ends, and removes it.
// removals has no goroutine but the one that calls run.
//
// Before the first log is removed, the checkpoint of all high watermarks has to forget it. So removals
// lets dropped logs gather, as long as that checkpoint rests anyway and nobody waits for their names.
type removals struct {
	disk   vfs.FS
	names  vfs.NameRules                       // of the disk
	forget func(metadata.TopicPartition) error // called before a log is removed: drops what is known of it
	failed func(error)
	wake   chan struct{} // one slot: there are logs to remove
	hurry  chan struct{} // one slot: somebody waits

	mu    sync.Mutex
	queue []removal
	gone  map[string]chan struct{} // by the key of the directory's name; closed when it has been removed
	ended bool                     // run has ended: nothing is removed any more
}

type removal struct {
	dir  string
	log  *partition.Log
	done func() // if somebody waits: called when the directory is gone
}

func newRemovals(disk vfs.FS, forget func(metadata.TopicPartition) error, failed func(error)) *removals {
	return &removals{
		disk: disk, names: vfs.NameRulesOf(disk), forget: forget, failed: failed,
		wake: make(chan struct{}, 1), hurry: make(chan struct{}, 1), gone: map[string]chan struct{}{},
	}
}

// add has a log closed and its directory removed.
func (r *removals) add(next removal) {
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
	signal(r.wake)
	if next.done != nil {
		signal(r.hurry)
	}
}

// wait returns once dir is free for a new log, or the broker ends.
func (r *removals) wait(dir string) {
	r.mu.Lock()
	gone := r.gone[r.names.Key(dir)]
	r.mu.Unlock()
	if gone != nil {
		signal(r.hurry)
		<-gone
	}
}

// run removes logs until ctx ends, and then closes those that are left.
func (r *removals) run(ctx context.Context) error {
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
		case <-r.hurry:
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

func (r *removals) take() (removal, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.queue) == 0 {
		return removal{}, false
	}
	next := r.queue[0]
	r.queue = r.queue[1:]
	return next, true
}

func (r *removals) remove(next removal) error {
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

// removeDir removes the directory of a log. The directory first gets a name that is no log's, since
// the next start would take a log that is half removed for a damaged one.
func (r *removals) removeDir(dir string) error {
	tp, _ := parseLogDir(dir)
	if err := r.forget(tp); err != nil {
		return err
	}
	doomed := doomedDir(tp)
	if err := r.disk.Rename(dir, doomed); err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	}
	if err := r.disk.SyncDir("."); err != nil {
		return err
	}
	return vfs.RemoveAll(r.disk, doomed)
}

// doomedSuffix ends the name of a directory that is being removed, as with Kafka.
const doomedSuffix = "-delete"

// doomedDir returns a new name for the directory of a log that is being removed. A file system may
// allow 255 bytes, and the name of a topic may have nearly as many.
func doomedDir(tp metadata.TopicPartition) string {
	end := fmt.Sprintf("-%d.%s%s", tp.Partition, newUUID(), doomedSuffix)
	return tp.Topic[:min(len(tp.Topic), 255-len(end))] + end
}

func isDoomed(dir string) bool {
	name, doomed := strings.CutSuffix(dir, doomedSuffix)
	_, isLog := parseLogDir(name[:max(0, strings.LastIndexByte(name, '.'))])
	return doomed && isLog
}

// end closes the logs that were not removed, and wakes everybody who waits.
func (r *removals) end() {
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
