package raftnet

import (
	"time"

	"github.com/hashicorp/raft"
)

// Progress is what a leader has learned of a follower from its answers. Raft knows it too, and tells nobody.
type Progress struct {
	Has   uint64    // it has the log up to this index
	Heard time.Time // when it last accepted a request other than a heartbeat
}

// Progress returns that of a peer. Heard is zero if this node has never led it.
func (t *Transport) Progress(peer string) Progress {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.progress[raft.ServerAddress(peer)]
}

func (t *Transport) accepted(peer raft.ServerAddress, req *raft.AppendEntriesRequest) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.progress[peer] = Progress{req.PrevLogEntry + uint64(len(req.Entries)), time.Now()}
}
