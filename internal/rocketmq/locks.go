package rocketmq

import (
	"maps"
	"time"
)

const (
	// lockLifetime is how long a lock lasts unless its client renews it. It also outlasts the client's connection,
	// because a client that has lost its connection may still be processing messages.
	lockLifetime = 60 * time.Second
	maxLocks     = 100_000
)

// locks holds the locks with which the ordered consumers of a group keep each other out of a queue.
type locks struct {
	held  map[groupQueue]lock
	swept time.Time // when the expired locks were last removed
}

type lock struct {
	clientID string
	expires  time.Time
}

// acquire takes or renews a lock, and reports whether the client has it now.
func (ls *locks) acquire(key groupQueue, clientID string, now time.Time) bool {
	if now.Sub(ls.swept) >= time.Second {
		maps.DeleteFunc(ls.held, func(_ groupQueue, l lock) bool { return !now.Before(l.expires) })
		ls.swept = now
	}
	l, exists := ls.held[key]
	if exists && l.clientID != clientID && now.Before(l.expires) || !exists && len(ls.held) >= maxLocks {
		return false
	}
	if ls.held == nil {
		ls.held = map[groupQueue]lock{}
	}
	ls.held[key] = lock{clientID, now.Add(lockLifetime)}
	return true
}

func (ls *locks) release(key groupQueue, clientID string) {
	if ls.held[key].clientID == clientID {
		delete(ls.held, key)
	}
}

// anyHeld reports whether the group has a lock, which means that it consumes in order.
func (ls *locks) anyHeld(group string, now time.Time) bool {
	for key, l := range ls.held {
		if key.group == group && now.Before(l.expires) {
			return true
		}
	}
	return false
}
