package logdir

import (
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// An openedLog is a log and the result of its recovery.
type openedLog struct {
	log      *partition.Log
	recovery partition.Recovery
}

// recoveryThreads is how many logs are opened at a time, like Kafka's num.recovery.threads.per.data.dir. Recovery
// spends most of its time on checksums. The number is fixed, so that a start takes the same steps on every machine.
const recoveryThreads = 4

// openLogs opens the logs in these directories. If one cannot be opened, none stays open.
func (m *Manager) openLogs(dirs []string) (map[string]openedLog, error) {
	// Use the default config, because the topics' configs are unknown until the metadata log has been read.
	config := m.LogConfig(&m.cfg.Configs().TopicDefaults, metadata.UUID{})
	logs, errs := make([]openedLog, len(dirs)), make([]error, len(dirs))
	var next atomic.Int64
	var wg sync.WaitGroup
	for range min(recoveryThreads, len(dirs)) {
		wg.Go(func() {
			for i := next.Add(1) - 1; i < int64(len(dirs)); i = next.Add(1) - 1 {
				logs[i].log, logs[i].recovery, errs[i] = partition.Open(m.cfg.FS, dirs[i], config)
			}
		})
	}
	wg.Wait()
	opened := make(map[string]openedLog, len(dirs))
	var failed error
	for i, dir := range dirs {
		if errs[i] == nil {
			opened[dir] = logs[i]
		} else if failed == nil {
			failed = fmt.Errorf("opening the log %s: %w", dir, errs[i])
		}
	}
	if failed != nil {
		for _, o := range opened {
			o.log.Close()
		}
	}
	return opened, failed
}
