package consumergroup

import (
	"fmt"

	"github.com/brokersim/brokersim/metadata"
)

// A Cache holds the decoded metadata of one group, so that a newer version costs only its new changes. The zero value
// is empty. A Cache is not safe for concurrent use.
type Cache struct {
	stored  metadata.Group
	decoded *Metadata
}

// Of is [MetadataOf] for the cache's group.
func (c *Cache) Of(g metadata.Group) (*Metadata, error) {
	var md *Metadata
	var changes [][]byte
	// The versions of a group share the bytes of their snapshot, and its changes are only appended.
	if known := len(c.stored.Since); len(g.Whole) > 0 && len(c.stored.Whole) > 0 && &g.Whole[0] == &c.stored.Whole[0] && known <= len(g.Since) {
		md, changes = c.decoded, g.Since[known:]
	} else {
		changes = append([][]byte{g.Whole}, g.Since...)
	}
	var records []Record
	for _, b := range changes {
		if len(b) == 0 {
			continue
		}
		more, err := DecodeRecords(b)
		if err != nil {
			return nil, fmt.Errorf("%w: group metadata at metadata offset %d: %w", metadata.ErrUnknownServer, g.Offset, err)
		}
		records = append(records, more...)
	}
	c.stored, c.decoded = g, Replay(md, records...)
	return c.decoded, nil
}
