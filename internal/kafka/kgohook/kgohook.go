// Package kgohook works around a race in franz-go 1.22 that can make a transaction miss its first records in a topic.
//
// When the metadata of a new topic arrives, franz-go sends the waiting records first, and stores the topic's
// partitions afterwards. If the records are acknowledged and EndTransaction runs in between, it does not see those
// partitions. It then reports success without committing, or leaves them in a state that fails the next transaction.
// A broker in the same process responds fast enough for that.
package kgohook

import (
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// longestPause ends the wait after about a second in all.
const longestPause = 600 * time.Millisecond

// AwaitPartitions returns an option that delays the callback of an acknowledged transactional record until the client
// has stored the record's partition. It does nothing for other records.
func AwaitPartitions() kgo.Opt { return kgo.WithHooks(new(awaiter)) }

// An awaiter can serve several clients, because a program may create them from one list of options.
type awaiter struct {
	mu      sync.Mutex
	clients []*kgo.Client // the open transactional ones
	purged  sync.Map      // the names of the topics whose wait has timed out, as it does if the program purges one
}

// OnNewClient implements [kgo.HookNewClient].
func (a *awaiter) OnNewClient(cl *kgo.Client) {
	if transactional, _ := cl.OptValues(kgo.TransactionalID)[1].(bool); transactional {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.clients = append(a.clients, cl)
	}
}

// OnClientClosed implements [kgo.HookClientClosed].
func (a *awaiter) OnClientClosed(cl *kgo.Client) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.clients = slices.DeleteFunc(a.clients, func(open *kgo.Client) bool { return open == cl })
}

// OnProduceRecordUnbuffered implements [kgo.HookProduceRecordUnbuffered]. franz-go calls it before the record's
// callback, and Flush waits for it.
func (a *awaiter) OnProduceRecordUnbuffered(r *kgo.Record, err error) {
	if err != nil || !r.Attrs.IsTransactional() {
		return
	}
	for pause := time.Microsecond; a.missing(r); pause *= 2 {
		if _, purged := a.purged.Load(r.Topic); purged || pause > longestPause {
			a.purged.Store(r.Topic, true)
			return
		}
		time.Sleep(pause)
	}
}

// missing reports whether there are open clients and none has stored r's partition. The hook is not told which
// client produced r.
func (a *awaiter) missing(r *kgo.Record) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.clients) > 0 && !slices.ContainsFunc(a.clients, func(cl *kgo.Client) bool {
		leader, _, err := cl.PartitionLeader(r.Topic, r.Partition)
		return leader >= 0 || err != nil
	})
}
