//go:build !wasip1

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

// bbolt has a checksum only on its two meta pages. A flipped bit anywhere else makes it panic, at
// once or some day and on a goroutine of its own, or passes for data. So the file is walked before
// it is opened, where a panic can be caught, and each entry carries its own checksum. Only the few
// bytes of term and vote remain unprotected.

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
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{ReadOnly: true, Timeout: openPatience})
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

// damagedBolt returns the error for what bbolt panicked with.
func damagedBolt(p any) error {
	if _, ok := p.(runtime.Error); ok {
		p = "its pages do not lead to each other"
	}
	return fmt.Errorf("the database is damaged: %v: restore it, or use another directory for a new cluster", p)
}

// summed returns copies of the entries whose extensions end with their checksums.
func summed(logs []*raft.Log) []*raft.Log {
	with := make([]*raft.Log, len(logs))
	for i, l := range logs {
		sealed := *l
		receipt, _ := splitExtensions(l)
		sealed.Extensions = binary.BigEndian.AppendUint32(receipt, sum(l))
		with[i] = &sealed
	}
	return with
}

// splitExtensions returns an entry's receipt and the checksum after it. Either may be missing.
func splitExtensions(l *raft.Log) (receipt, checksum []byte) {
	if len(l.Extensions) < receiptSize {
		return nil, l.Extensions
	}
	return l.Extensions[:receiptSize:receiptSize], l.Extensions[receiptSize:]
}

func sum(l *raft.Log) uint32 {
	receipt, _ := splitExtensions(l)
	head := binary.BigEndian.AppendUint64(nil, l.Index)
	head = binary.BigEndian.AppendUint64(head, l.Term)
	head = append(append(head, byte(l.Type)), receipt...)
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
		if _, s := splitExtensions(&l); l.Index != i || len(s) == 4 && binary.BigEndian.Uint32(s) != sum(&l) {
			return fmt.Errorf("the database is damaged at entry %d: its checksum is wrong", i)
		}
	}
	for _, key := range []string{"CurrentTerm", "LastVoteTerm", "LastVoteCand"} {
		_, _ = db.Get([]byte(key)) // may panic if the page is damaged
	}
	return err
}
