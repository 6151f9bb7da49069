// Package jute, which tests need not import, reads and writes ZooKeeper's messages. Each is a frame: its length, then
// its fields. Numbers are big-endian. Strings, buffers and vectors begin with an int32 length, which is -1 for null.
// There are no versions.
//
// A [Reader] never panics, and what it allocates is in proportion to the frame. request.go has the requests.
package jute

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/brokersim/brokersim/coordinator/znode"
)

// MaxFrame is the maximum length of a request: ZooKeeper's jute.maxbuffer.
const MaxFrame = 0xfffff

// ErrMalformed is returned for bytes that are not a valid ZooKeeper message.
var ErrMalformed = errors.New("malformed ZooKeeper message")

// ReadFrame returns the next frame, without its length.
func ReadFrame(r io.Reader) ([]byte, error) {
	var head [4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(head[:])
	if n > MaxFrame {
		return nil, fmt.Errorf("%w: it has %d bytes, and %d are allowed", ErrMalformed, n, MaxFrame)
	}
	frame := make([]byte, n)
	_, err := io.ReadFull(r, frame)
	return frame, err
}

// A Reader decodes the fields of a frame. Once a field is missing, all further reads return zero values.
type Reader struct {
	rest []byte
	err  error
}

// NewReader returns a Reader of a frame.
func NewReader(frame []byte) *Reader { return &Reader{rest: frame} }

// Err returns ErrMalformed if a field was missing.
func (r *Reader) Err() error { return r.err }

func (r *Reader) take(n int) (b []byte) {
	if n < 0 || n > len(r.rest) {
		r.rest, r.err = nil, fmt.Errorf("%w: it ends within a field", ErrMalformed)
		return nil
	}
	b, r.rest = r.rest[:n:n], r.rest[n:]
	return b
}

func (r *Reader) number(size int) (v int64) {
	for _, b := range r.take(size) {
		v = v<<8 | int64(b)
	}
	return v
}

// Bool, Int and Long read one, four and eight bytes.
func (r *Reader) Bool() bool  { return r.number(1) != 0 }
func (r *Reader) Int() int32  { return int32(r.number(4)) }
func (r *Reader) Long() int64 { return r.number(8) }

// Buffer reads a byte buffer without copying it. It returns nil for null.
func (r *Reader) Buffer() []byte {
	if n := r.Int(); n != -1 {
		return r.take(int(n))
	}
	return nil
}

// Text reads a string.
func (r *Reader) Text() string { return string(r.Buffer()) }

// Texts reads a vector of strings.
func (r *Reader) Texts() (all []string) {
	for n := r.Int(); n > 0 && r.err == nil; n-- {
		all = append(all, r.Text())
	}
	return all
}

// ACL reads an ACL and returns the permissions of world:anyone. It returns znode.UnsupportedACL if the ACL is empty or names
// any other identity.
func (r *Reader) ACL() znode.Perms {
	world, _ := r.acl()
	return world
}

// acl reads an ACL as the Perms and the ACL of a znode.Op. The entries are nil if the permissions describe them exactly.
func (r *Reader) acl() (world znode.Perms, entries znode.ACL) {
	for n := r.Int(); n > 0 && r.err == nil; n-- {
		e := znode.ACLEntry{Perms: znode.Perms(r.Int()), Identity: znode.Identity{Scheme: r.Text(), ID: r.Text()}}
		entries = append(entries, e)
		world |= e.Perms & znode.MayAll
		if e.Scheme != znode.SchemeWorld || !e.Valid() {
			world = znode.UnsupportedACL
		}
	}
	switch {
	case len(entries) == 0:
		return znode.UnsupportedACL, nil
	case len(entries) == 1 && world != znode.UnsupportedACL && world == entries[0].Perms:
		return world, nil
	}
	return world, entries
}

// Fields is a message that is being encoded. Each method appends to it and returns the result.
type Fields []byte

// Bool, Int and Long add one, four and eight bytes.
func (f Fields) Bool(v bool) Fields {
	if v {
		return append(f, 1)
	}
	return append(f, 0)
}
func (f Fields) Int(v int32) Fields  { return binary.BigEndian.AppendUint32(f, uint32(v)) }
func (f Fields) Long(v int64) Fields { return binary.BigEndian.AppendUint64(f, uint64(v)) }

// Buffer adds a byte buffer, or null for nil. A frame is encoded in the same way, as a buffer that holds fields.
func (f Fields) Buffer(b []byte) Fields {
	if b == nil {
		return f.Int(-1)
	}
	return append(f.Int(int32(len(b))), b...)
}

// Text adds a string.
func (f Fields) Text(s string) Fields { return append(f.Int(int32(len(s))), s...) }

// Texts adds a vector of strings.
func (f Fields) Texts(all []string) Fields {
	f = f.Int(int32(len(all)))
	for _, s := range all {
		f = f.Text(s)
	}
	return f
}

// ACL adds an ACL that grants p to world:anyone.
func (f Fields) ACL(p znode.Perms) Fields { return f.Int(1).Int(int32(p)).Text("world").Text("anyone") }

// ACLEntries adds any ACL.
func (f Fields) ACLEntries(acl znode.ACL) Fields {
	f = f.Int(int32(len(acl)))
	for _, e := range acl {
		f = f.Int(int32(e.Perms)).Text(e.Scheme).Text(e.ID)
	}
	return f
}

// Stat adds a znode's Stat.
func (f Fields) Stat(s znode.Stat) Fields {
	return f.Long(s.Czxid).Long(s.Mzxid).Long(s.Ctime).Long(s.Mtime).Int(s.Version).Int(s.Cversion).Int(s.Aversion).
		Long(s.EphemeralOwner).Int(s.DataLength).Int(s.NumChildren).Long(s.Pzxid)
}

// Part adds the header of one part of a multi.
func (f Fields) Part(op OpCode, err znode.Error) Fields {
	return f.Int(int32(op)).Bool(false).Int(int32(err))
}

// Failed adds an error result to a multi response. Code 0 marks an operation that was rolled back.
func (f Fields) Failed(err znode.Error) Fields { return f.Part(-1, err).Int(int32(err)) }

// End adds the header that ends a multi.
func (f Fields) End() Fields { return f.Int(-1).Bool(true).Int(-1) }
