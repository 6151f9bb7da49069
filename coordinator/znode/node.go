package znode

// A Stat is what ZooKeeper tells about a znode, in the order of the wire. Times are ms since 1970.
type Stat struct {
	Czxid, Mzxid   int64 // of its creation, and of the newest change of its data
	Ctime, Mtime   int64
	Version        int32 // how often its data have changed
	Cversion       int32 // its children
	Aversion       int32 // its ACL
	EphemeralOwner int64 // the session with which it ends, or 0
	DataLength     int32
	NumChildren    int32
	Pzxid          int64 // of the newest change of its children
}

// Perms are what everybody may do with a znode: the ACL of world:anyone, the only one that there is.
type Perms int32

// The permissions. Those to create and delete are about children.
const (
	MayRead Perms = 1 << iota
	MayWrite
	MayCreate
	MayDelete
	MayAdminister
	MayAll = 1<<iota - 1

	// Unkept stands for an ACL that is empty, or would protect something. It is refused, so that
	// nobody believes in it.
	Unkept Perms = -1
)

// A Node is a znode. Nobody changes its data.
type Node struct {
	Data []byte // nil: null
	Stat
	Perms Perms

	container bool
	ttl       int64 // ms; 0: none
	created   int32 // how many children it has ever had: the number of the next sequential one
}

// Check returns an error unless the znode permits something and has a version, of which -1 is any.
func (n Node) Check(need Perms, version int32) error {
	switch {
	case n.Perms&need == 0:
		return ErrNoAuth
	case version != -1 && version != n.Version:
		return ErrBadVersion
	}
	return nil
}

func (n Node) secret() bool { return n.Perms&MayRead == 0 }

// reaper stands for a session as the owner of containers and of znodes with a time to live.
const reaper = -1

// owner returns who will remove the znode if no client does, or 0.
func (n Node) owner() int64 {
	if n.container || n.ttl > 0 {
		return reaper
	}
	return n.EphemeralOwner
}

// spent reports whether the reaper is to remove the znode.
func (n Node) spent(now int64) bool {
	return n.NumChildren == 0 && (n.container && n.Cversion != 0 || n.ttl > 0 && now-n.Mtime > n.ttl)
}

// A Change is what an entry has done to a znode.
type Change struct {
	Kind ChangeKind
	Path string
	// Watchers are told nothing of a znode that may not be read.
	Secret, SecretParent bool
}

// A ChangeKind has the number of ZooKeeper's event.
type ChangeKind int32

// The kinds of changes. ChildrenChanged follows from the first two, and is never listed.
const (
	Created ChangeKind = 1 + iota
	Deleted
	DataChanged
	ChildrenChanged
)
