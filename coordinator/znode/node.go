package znode

// A Stat is ZooKeeper's metadata of a znode. Times are milliseconds since 1970.
type Stat struct {
	Czxid, Mzxid   int64 // the zxids of the znode's creation and of the last change of its data
	Ctime, Mtime   int64
	Version        int32 // the number of changes of its data
	Cversion       int32 // the number of changes of its children
	Aversion       int32 // the number of changes of its ACL
	EphemeralOwner int64 // the session that owns an ephemeral znode, or 0
	DataLength     int32
	NumChildren    int32
	Pzxid          int64 // the zxid of the last change of its children
}

// Perms are the permissions of a znode's ACL for world:anyone, the only identity that is supported.
type Perms int32

// The permissions. MayCreate and MayDelete apply to the znode's children.
const (
	MayRead Perms = 1 << iota
	MayWrite
	MayCreate
	MayDelete
	MayAdminister
	MayAll = 1<<iota - 1

	// UnsupportedACL represents an unsupported ACL: one that is empty or names an identity other than world:anyone. It is
	// rejected, so that no client relies on protection that is not enforced.
	UnsupportedACL Perms = -1
)

// A Node is a znode. Its Data must not be modified.
type Node struct {
	Data []byte // nil represents ZooKeeper's null
	Stat
	Perms Perms

	container bool
	ttl       int64 // time to live in milliseconds; 0 means none
	created   int32 // how many children were ever created, which is the number of the next sequential child
}

// Check returns an error unless the znode grants one of the permissions in need and has the given version. Version -1
// matches any.
func (n Node) Check(need Perms, version int32) error {
	switch {
	case n.Perms&need == 0:
		return ErrNoAuth
	case version != -1 && version != n.Version:
		return ErrBadVersion
	}
	return nil
}

func (n Node) unreadable() bool { return n.Perms&MayRead == 0 }

// reaper is the pseudo session id that owns container znodes and znodes with a time to live.
const reaper = -1

// owner returns the session whose end removes the znode, reaper for a container or TTL znode, or 0.
func (n Node) owner() int64 {
	if n.container || n.ttl > 0 {
		return reaper
	}
	return n.EphemeralOwner
}

// expired reports whether the znode is a container that has lost its last child, or a childless znode past its time
// to live.
func (n Node) expired(now int64) bool {
	return n.NumChildren == 0 && (n.container && n.Cversion != 0 || n.ttl > 0 && now-n.Mtime > n.ttl)
}

// A Change describes what an entry did to one znode.
type Change struct {
	Kind ChangeKind
	Path string
	// Secret and SecretParent are set if the znode or its parent is not readable. Its watchers are then not notified.
	Secret, SecretParent bool
}

// A ChangeKind is the type of a change, numbered like ZooKeeper's watch event types.
type ChangeKind int32

// The kinds of changes. ChildrenChanged is implied by Created and Deleted, and never appears in a Result.
const (
	Created ChangeKind = 1 + iota
	Deleted
	DataChanged
	ChildrenChanged
)
