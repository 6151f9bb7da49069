package metadata

import "slices"

// Limits on what is kept of one group.
const (
	// MaxGroupFacts is the largest size of one change of a group, in bytes.
	MaxGroupFacts = 4 << 20
	// MaxGroupChanges is the number of changes that are kept of a group before one complete set of
	// facts has to replace them.
	MaxGroupChanges = 64
)

// A Group is what is committed about one group: the changes that build it from nothing. Only the
// active coordinator and the group's broker interpret them, in the encoding of package
// consumergroup. The slices must not be written to.
type Group struct {
	Offset int64    // metadata offset of the newest change
	Whole  []byte   // builds the group from nothing
	Since  [][]byte // the changes since Whole, in order
}

// Size returns how many bytes are kept of the group.
func (g Group) Size() (n int) {
	for _, b := range g.Since {
		n += len(b)
	}
	return n + len(g.Whole)
}

// GroupChanged is a change of one group. If Whole is set, Facts replace everything that was kept
// before; Whole without any Facts deletes the group.
type GroupChanged struct {
	ID    string
	Whole bool
	Facts []byte
}

// Group returns what is committed about a group, and whether the group exists.
func (im *Image) Group(id string) (Group, bool) {
	g, ok := im.groups.Get(id)
	if !ok {
		return Group{}, false
	}
	return *g, true
}

// GroupIDs returns the ids of all groups, sorted.
func (im *Image) GroupIDs() []string { return im.groups.Keys() }

func (d GroupChanged) apply(e *edit) {
	old, known := e.Group(d.ID)
	switch {
	case d.Whole && len(d.Facts) == 0:
		e.groups.Delete(d.ID)
	case d.Whole:
		e.groups.Set(d.ID, &Group{Offset: e.offset, Whole: d.Facts})
	case known && len(d.Facts) > 0:
		old.Offset = e.offset
		old.Since = append(slices.Clip(old.Since), d.Facts)
		e.groups.Set(d.ID, &old)
	}
}

func (d GroupChanged) encode(e *Encoder) {
	e.Byte(tagGroupChanged)
	e.String(d.ID)
	e.Bool(d.Whole)
	e.Bytes(d.Facts)
}

func decodeGroupChanged(d *Decoder) GroupChanged {
	return GroupChanged{ID: d.String(), Whole: d.Bool(), Facts: d.Bytes(MaxGroupFacts)}
}

// encodeGroups appends all groups. It appends nothing if there are none and nothing follows, so that
// such an image has the same bytes as before groups were introduced.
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
		d.Fail("a list of no groups")
	}
	for i := range n {
		id := d.String()
		g := Group{Offset: d.Int(), Whole: d.Bytes(MaxGroupFacts), Since: List(d, 1, func(d *Decoder) []byte { return d.Bytes(MaxGroupFacts) })}
		if i > 0 && id <= last {
			d.Fail("group %q is out of order", id)
		}
		empty := len(g.Whole) == 0 || slices.ContainsFunc(g.Since, func(b []byte) bool { return len(b) == 0 })
		if empty {
			d.Fail("group %q has a change that says nothing", id)
		}
		if d.Err() != nil {
			return
		}
		im.groups.Load(id, &g)
		last = id
	}
}
