package metadata

import (
	"slices"

	"github.com/brokersim/brokersim/internal/base/ordered"
)

// Limits on the stored metadata of one group.
const (
	// MaxGroupRecordBytes is the maximum size of one group metadata record (a snapshot or a change), in bytes.
	MaxGroupRecordBytes = 4 << 20
	// MaxGroupChanges is how many changes of a classic group are kept before a snapshot has to replace them.
	MaxGroupChanges = 64
)

// A Group is the committed metadata of one group: a snapshot and the changes since. Only the active coordinator and
// the group coordinator decode them, with package consumergroup. The slices must not be modified.
type Group struct {
	Offset int64    // metadata offset of the newest change
	Whole  []byte   // a snapshot of the whole group
	Since  [][]byte // the changes since Whole, in order
}

// Size returns the size of the group's stored metadata, in bytes.
func (g Group) Size() (n int) {
	for _, b := range g.Since {
		n += len(b)
	}
	return n + len(g.Whole)
}

// GroupChanged is a change of one group. Facts holds the encoded group metadata. If Whole is set, Facts is a
// snapshot that replaces everything stored before, and an empty snapshot deletes the group.
type GroupChanged struct {
	ID    string
	Whole bool
	Facts []byte
}

// Group returns the committed metadata of a group, and whether the group exists.
func (im *Image) Group(id string) (Group, bool) {
	g, ok := ordered.Get(im.groups, id)
	if !ok {
		return Group{}, false
	}
	return *g, true
}

// GroupIDs returns the ids of all groups, sorted.
func (im *Image) GroupIDs() []string { return ordered.Keys(im.groups) }

func (d GroupChanged) apply(e *edit) {
	old, known := e.Group(d.ID)
	switch {
	case d.Whole && len(d.Facts) == 0:
		ordered.Delete(&e.groups, d.ID)
	case d.Whole:
		ordered.Set(&e.groups, d.ID, &Group{Offset: e.offset, Whole: d.Facts})
	case known && len(d.Facts) > 0:
		old.Offset = e.offset
		old.Since = append(slices.Clip(old.Since), d.Facts)
		ordered.Set(&e.groups, d.ID, &old)
	}
}

func (d GroupChanged) encode(e *Encoder) {
	e.Byte(tagGroupChanged)
	e.String(d.ID)
	e.Bool(d.Whole)
	e.Bytes(d.Facts)
}

func decodeGroupChanged(d *Decoder) GroupChanged {
	return GroupChanged{ID: d.String(), Whole: d.Bool(), Facts: d.Bytes(MaxGroupRecordBytes)}
}

// encodeGroups appends all groups. It appends nothing if there are no groups, configs or quotas, so that the
// encoding stays compatible with images that were written without this section.
func (im *Image) encodeGroups(e *Encoder) {
	ids := im.GroupIDs()
	if len(ids) == 0 && im.configs == nil && !im.HasQuotas() {
		return
	}
	e.Len(len(ids))
	for _, id := range ids {
		g, _ := im.Group(id)
		e.String(id)
		e.Int(g.Offset)
		e.Bytes(g.Whole)
		e.Len(len(g.Since))
		for _, b := range g.Since {
			e.Bytes(b)
		}
	}
}

func (im *Image) decodeGroups(d *Decoder) {
	if !d.More() {
		return
	}
	n, last := d.Len(4), ""
	if n == 0 && !d.More() {
		d.Fail("the list has no groups")
	}
	for i := range n {
		id := d.String()
		g := Group{Offset: d.Int(), Whole: d.Bytes(MaxGroupRecordBytes), Since: DecodeList(d, 1, func(d *Decoder) []byte { return d.Bytes(MaxGroupRecordBytes) })}
		if i > 0 && id <= last {
			d.Fail("group %q is out of order", id)
		}
		empty := len(g.Whole) == 0 || slices.ContainsFunc(g.Since, func(b []byte) bool { return len(b) == 0 })
		if empty {
			d.Fail("group %q has an empty change", id)
		}
		if d.Err() != nil {
			return
		}
		ordered.Set(&im.groups, id, &g)
		last = id
	}
}
