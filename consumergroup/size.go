package consumergroup

import (
	"cmp"
	"fmt"

	"github.com/brokersim/brokersim/metadata"
)

// MaxBytes limits the total size of a group's members: their names, their protocol metadata and their
// assignments. The limit ensures that a group always fits into one entry of the
// metadata log, which has room for metadata.MaxGroupRecordBytes.
const MaxBytes = 4_000_000

// size returns an upper bound on the bytes that a member takes in an entry.
func (m *Member) size() int {
	n := 64 + len(m.ID) + len(m.Instance) + len(m.ClientID) + len(m.ClientHost) + len(m.Assignment)
	for _, p := range m.Protocols {
		n += 8 + len(p.Name) + len(p.Metadata)
	}
	return n + n>>14 // Long values are written in chunks, each with a length prefix.
}

// checkSize returns an error if the group would have more than MaxBytes after a Join.
func (g *classicGroup) checkSize(r Join) error {
	joins := Member{ID: cmp.Or(r.MemberID, r.NewMemberID), Instance: r.Instance, ClientID: r.ClientID, ClientHost: r.ClientHost, Protocols: r.Protocols}
	size := joins.size()
	for _, m := range g.members {
		if m.ID != r.MemberID && (r.Instance == "" || m.Instance != r.Instance) {
			size += m.size()
		}
	}
	if size > MaxBytes {
		return fmt.Errorf("its members would have %d bytes of metadata together, %d are allowed: %w", size, MaxBytes, metadata.ErrGroupMaxSizeReached)
	}
	return nil
}

// checkAssignments returns an error if the group would have more than MaxBytes with these assignments.
func (g *classicGroup) checkAssignments(assignments []Assignment) error {
	size := 0
	for _, m := range g.members {
		size += m.size()
	}
	for _, a := range assignments {
		size += len(a.Bytes) + len(a.Bytes)>>14
	}
	if size > MaxBytes {
		return fmt.Errorf("its members would have %d bytes of metadata and assignments together, %d are allowed: %w", size, MaxBytes, metadata.ErrMessageTooLarge)
	}
	return nil
}
