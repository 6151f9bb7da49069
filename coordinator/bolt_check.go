//go:build !wasm

package coordinator

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"runtime"
	"runtime/debug"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
)

// bbolt has checksums only on its two meta pages. A flipped bit anywhere else is either read as valid data or makes
// bbolt panic, possibly much later and on one of its own goroutines. So the node reads the whole file before opening
// it, at a point where it can recover from a panic, and stores a checksum with each Raft entry. Only the few bytes of
// the term and the vote remain unprotected.

// walkBolt visits every page in use of a database file, if the file exists.
func walkBolt(path string) (err error) {
	if info, e := os.Stat(path); e != nil || info.Size() == 0 {
		return nil
	}
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true)) // a page number may point past the end of the file
	defer func() {
		if p := recover(); p != nil {
			err = damagedBolt(p)
		}
	}()
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{ReadOnly: true, Timeout: openTimeout})
	if err != nil {
		return err
	}
	defer db.Close()
	return db.View(func(tx *bbolt.Tx) error {
		return tx.ForEach(func(_ []byte, b *bbolt.Bucket) error {
			var before []byte
			return b.ForEach(func(k, _ []byte) error {
				if before != nil && bytes.Compare(before, k) >= 0 {
					return errors.New("the database is damaged: its keys are out of order")
				}
				before = k
				return nil
			})
		})
	})
}

// damagedBolt converts the value of a panic in bbolt to an error.
func damagedBolt(p any) error {
	if _, ok := p.(runtime.Error); ok {
		p = "its page references are invalid"
	}
	return fmt.Errorf("the database is damaged: %v: restore it, or use another directory for a new cluster", p)
}

// withChecksums returns copies of the entries with a checksum appended to the extensions of each.
func withChecksums(logs []*raft.Log) []*raft.Log {
	with := make([]*raft.Log, len(logs))
	for i, l := range logs {
		sealed := *l
		submissionID, _ := splitExtensions(l)
		sealed.Extensions = binary.BigEndian.AppendUint32(submissionID, entryChecksum(l))
		with[i] = &sealed
	}
	return with
}

// splitExtensions splits an entry's extensions into its submission id and its checksum. Either may be missing.
func splitExtensions(l *raft.Log) (submissionID, checksum []byte) {
	if len(l.Extensions) < submissionIDSize {
		return nil, l.Extensions
	}
	return l.Extensions[:submissionIDSize:submissionIDSize], l.Extensions[submissionIDSize:]
}

func entryChecksum(l *raft.Log) uint32 {
	submissionID, _ := splitExtensions(l)
	head := binary.BigEndian.AppendUint64(nil, l.Index)
	head = binary.BigEndian.AppendUint64(head, l.Term)
	head = append(append(head, byte(l.Type)), submissionID...)
	return crc32.Update(crc32.Checksum(head, castagnoli), castagnoli, l.Data)
}

// checkBolt reads and checks every entry. Entries without a checksum were
// written by an older version.
func checkBolt(db *raftboltdb.BoltStore) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = damagedBolt(p)
		}
	}()
	first, err := db.FirstIndex()
	if err != nil {
		return err
	}
	last, err := db.LastIndex()
	for i := first; err == nil && first > 0 && i <= last; i++ {
		var l raft.Log
		if err = db.GetLog(i, &l); err != nil {
			return fmt.Errorf("the database is damaged at entry %d: %w", i, err)
		}
		if _, s := splitExtensions(&l); l.Index != i || len(s) == 4 && binary.BigEndian.Uint32(s) != entryChecksum(&l) {
			return fmt.Errorf("the database is damaged at entry %d: its checksum is wrong", i)
		}
	}
	for _, key := range []string{"CurrentTerm", "LastVoteTerm", "LastVoteCand"} {
		_, _ = db.Get([]byte(key)) // may panic if the page is damaged
	}
	return err
}
