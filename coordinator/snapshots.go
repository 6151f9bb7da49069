package coordinator

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// snapshots keeps the newest few snapshots, one file each:
//
//	magic(4) crc(4) | version index term configurationIndex size, uvarints,
//	the configuration with its length before it | the state, size bytes
//
// The CRC-32C covers everything after it. A file gets its name only once it is complete and synced,
// so a crash leaves either a whole snapshot or none. It is safe for concurrent use; no lock is held
// while the disk is used.
type snapshots struct {
	fs vfs.FS
	// installed is called for each new snapshot, before Raft appends entries after it.
	installed func(index uint64) error
	// failed is called when the disk cannot store a snapshot: Raft would retry for ever.
	failed func(error)
	// damaged is the index of the newest snapshot that was found damaged, 0 if there was none.
	damaged uint64

	mu   sync.Mutex
	list []*raft.SnapshotMeta // newest first
}

const (
	snapshotPrefix = "snapshot-"
	snapshotMagic  = "BSRS"
	snapshotsKept  = 2
)

func openSnapshots(disk vfs.FS, installed func(uint64) error, failed func(error)) (*snapshots, error) {
	s := &snapshots{fs: disk, installed: installed, failed: failed}
	names, err := disk.List(".")
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		switch {
		case !strings.HasPrefix(name, snapshotPrefix):
		case strings.HasSuffix(name, ".tmp"):
			if err := disk.Remove(name); err != nil {
				return nil, err
			}
		default:
			// Skip a corrupt snapshot. An older one may be sufficient; if it is not, checkCoverage returns an error.
			if meta, _, err := s.read(name); err == nil {
				s.list = append(s.list, meta)
			} else {
				s.damaged = max(s.damaged, indexOf(name))
			}
		}
	}
	slices.SortFunc(s.list, func(a, b *raft.SnapshotMeta) int { return strings.Compare(b.ID, a.ID) })
	return s, nil
}

// snapshotID returns the name of a snapshot's file. Names sort by index, then by term.
func snapshotID(index, term uint64) string {
	return fmt.Sprintf("%s%020d-%020d", snapshotPrefix, index, term)
}

// indexOf returns the index in the name of a snapshot's file, 0 if there is none.
func indexOf(id string) uint64 {
	index, _, _ := strings.Cut(strings.TrimPrefix(id, snapshotPrefix), "-")
	n, _ := strconv.ParseUint(index, 10, 64)
	return n
}

// checkCoverage returns an error if some entries that the node had stored are neither in the newest intact snapshot
// nor in the log, which spans first to last. The node would otherwise forget entries that it had acknowledged.
func (s *snapshots) checkCoverage(first, last uint64) error {
	snap := s.newest()
	switch {
	case first > snap+1:
		return fmt.Errorf("the log starts at entry %d, but the newest whole snapshot ends at %d", first, snap)
	case s.damaged > max(snap, last):
		return fmt.Errorf("the snapshot of entry %d is damaged, and nothing else holds what was in it", s.damaged)
	}
	return nil
}

// newest returns the index of the last entry in the newest snapshot, 0 if there is no snapshot.
func (s *snapshots) newest() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.list) == 0 {
		return 0
	}
	return s.list[0].Index
}

// List returns the snapshots, newest first.
func (s *snapshots) List() ([]*raft.SnapshotMeta, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.list), nil
}

// Open reads and checks one snapshot and returns its state.
func (s *snapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta, state, err := s.read(id)
	if err != nil {
		return nil, nil, err
	}
	return meta, io.NopCloser(bytes.NewReader(state)), nil
}

// Create begins a snapshot. Nothing is written to the disk before the sink is closed.
func (s *snapshots) Create(version raft.SnapshotVersion, index, term uint64, servers raft.Configuration,
	serversIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	if version != raft.SnapshotVersionMax {
		return nil, fmt.Errorf("snapshots of version %d are not supported", version)
	}
	return &snapshotSink{store: s, meta: raft.SnapshotMeta{
		Version: version, ID: snapshotID(index, term), Index: index, Term: term,
		Configuration: servers, ConfigurationIndex: serversIndex,
	}}, nil
}

func (s *snapshots) read(id string) (*raft.SnapshotMeta, []byte, error) {
	f, err := s.fs.Open(id)
	if err != nil {
		return nil, nil, err
	}
	defer f.Close()
	b, err := readAll(f)
	if err != nil {
		return nil, nil, err
	}
	if len(b) < 8 || string(b[:4]) != snapshotMagic ||
		crc32.Checksum(b[8:], castagnoli) != binary.BigEndian.Uint32(b[4:]) {
		return nil, nil, fmt.Errorf("%s is corrupt", id)
	}
	r := opReader{b: b[8:]}
	meta := &raft.SnapshotMeta{ID: id, Version: raft.SnapshotVersion(r.uvarint())}
	meta.Index, meta.Term, meta.ConfigurationIndex = r.uvarint(), r.uvarint(), r.uvarint()
	meta.Size = int64(r.uvarint())
	servers := r.bytes()
	if r.err != nil || meta.Size != int64(len(r.b)) {
		return nil, nil, fmt.Errorf("%s is corrupt", id)
	}
	meta.Configuration = raft.DecodeConfiguration(servers)
	return meta, r.b, nil
}

// snapshotSink buffers one snapshot in memory. That is acceptable because the whole state is in memory anyway.
type snapshotSink struct {
	store *snapshots
	meta  raft.SnapshotMeta
	state bytes.Buffer
	done  bool
}

func (s *snapshotSink) ID() string                  { return s.meta.ID }
func (s *snapshotSink) Write(b []byte) (int, error) { return s.state.Write(b) }
func (s *snapshotSink) Cancel() error               { s.done = true; return nil }

// Close makes the snapshot durable, then deletes the snapshots that are no longer kept.
func (s *snapshotSink) Close() error {
	if s.done {
		return nil
	}
	s.done = true
	s.meta.Size = int64(s.state.Len())
	f, err := writeDurably(s.store.fs, s.meta.ID, s.encode())
	if err != nil {
		err = fmt.Errorf("the disk of this coordinator node failed: %w", err)
		s.store.failed(err)
		return err
	}
	if err := f.Close(); err != nil {
		return err
	}
	return s.store.add(&s.meta)
}

func (s *snapshotSink) encode() []byte {
	b := append([]byte(snapshotMagic), 0, 0, 0, 0)
	for _, v := range []uint64{uint64(s.meta.Version), s.meta.Index, s.meta.Term, s.meta.ConfigurationIndex, uint64(s.meta.Size)} {
		b = binary.AppendUvarint(b, v)
	}
	b = appendBytes(b, raft.EncodeConfiguration(s.meta.Configuration))
	b = append(b, s.state.Bytes()...)
	binary.BigEndian.PutUint32(b[4:], crc32.Checksum(b[8:], castagnoli))
	return b
}

func (s *snapshots) add(meta *raft.SnapshotMeta) error {
	s.mu.Lock()
	s.list = slices.DeleteFunc(s.list, func(m *raft.SnapshotMeta) bool { return m.ID == meta.ID })
	s.list = append(s.list, meta)
	slices.SortFunc(s.list, func(a, b *raft.SnapshotMeta) int { return strings.Compare(b.ID, a.ID) })
	var old []*raft.SnapshotMeta
	if len(s.list) > snapshotsKept {
		old = slices.Clone(s.list[snapshotsKept:])
		s.list = s.list[:snapshotsKept]
	}
	s.mu.Unlock()
	if err := s.installed(meta.Index); err != nil {
		return err
	}
	for _, m := range old {
		_ = s.fs.Remove(m.ID) // if this fails, the file is found and removed after the next start
	}
	return nil
}
