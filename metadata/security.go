package metadata

// This file holds the ACLs and the users' credentials of an image.

import (
	"cmp"
	"iter"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/security/acl"
)

// ACLChanged creates or deletes an ACL.
type ACLChanged struct {
	ACL     acl.ACL
	Deleted bool
}

// CredentialChanged replaces a credential. The zero Credential deletes it.
type CredentialChanged struct {
	Key        CredentialKey
	Credential Credential
}

// A CredentialKey names the credential of one user for one SASL mechanism.
type CredentialKey struct {
	User      string
	Mechanism int8 // as in AlterUserScramCredentials
}

func (k CredentialKey) compare(o CredentialKey) int {
	return cmp.Or(cmp.Compare(k.User, o.User), cmp.Compare(k.Mechanism, o.Mechanism))
}

// A Credential is what a broker needs to check a password without knowing it (RFC 5802).
type Credential struct {
	Iterations                 int32
	Salt, StoredKey, ServerKey string
}

type aclKey acl.ACL

func (k aclKey) compare(o aclKey) int { return acl.ACL(k).Compare(acl.ACL(o)) }

// ACLsFrom yields the ACLs in order, without those that come before first. The zero ACL comes before all others.
func (im *Image) ACLsFrom(first acl.ACL) iter.Seq[acl.ACL] {
	return func(yield func(acl.ACL) bool) {
		for k := range treeFrom(im.acls, aclKey(first)) {
			if !yield(acl.ACL(k)) {
				return
			}
		}
	}
}

// HasACL reports whether the image has exactly this ACL.
func (im *Image) HasACL(a acl.ACL) bool { return treeGet(im.acls, aclKey(a)) }

// ACLOffset returns a metadata offset after which no ACL has changed.
func (im *Image) ACLOffset() int64 { return im.aclOffset }

// Credential returns a credential, and whether there is one.
func (im *Image) Credential(key CredentialKey) (Credential, bool) {
	c := treeGet(im.credentials, key)
	return c, c != Credential{}
}

// Credentials yields every credential, sorted by user and mechanism.
func (im *Image) Credentials() iter.Seq2[CredentialKey, Credential] { return treeAll(im.credentials) }

func (d ACLChanged) apply(e *edit) {
	if !e.ownACLs {
		e.acls, e.aclOffset, e.ownACLs = treeFork(e.acls), e.offset, true
	}
	if d.Deleted {
		treeDelete(e.acls, aclKey(d.ACL))
	} else {
		treeSet(e.acls, aclKey(d.ACL), true)
	}
}

func (d CredentialChanged) apply(e *edit) {
	if !e.ownCredentials {
		e.credentials, e.ownCredentials = treeFork(e.credentials), true
	}
	if d.Credential == (Credential{}) {
		treeDelete(e.credentials, d.Key)
	} else {
		treeSet(e.credentials, d.Key, d.Credential)
	}
}

func (d ACLChanged) encode(e *Encoder) {
	e.Byte(tagACLChanged)
	e.ACL(d.ACL)
	e.Bool(d.Deleted)
}

func (d CredentialChanged) encode(e *Encoder) {
	e.Byte(tagCredentialChanged)
	e.CredentialChange(d)
}

// ACL appends an ACL.
func (e *Encoder) ACL(a acl.ACL) {
	e.Byte(byte(a.Type))
	e.String(a.Name)
	e.Byte(byte(a.Pattern))
	e.String(a.Principal)
	e.String(a.Host)
	e.Byte(byte(a.Operation))
	e.Byte(byte(a.Permission))
}

// ACL reads an ACL, which takes at least 7 bytes.
func (d *Decoder) ACL() acl.ACL {
	return acl.ACL{
		Resource: acl.Resource{Type: kmsg.ACLResourceType(d.Byte()), Name: d.String()}, Pattern: kmsg.ACLResourcePatternType(d.Byte()),
		Principal: d.String(), Host: d.String(), Operation: kmsg.ACLOperation(d.Byte()), Permission: kmsg.ACLPermissionType(d.Byte()),
	}
}

// CredentialChange appends a credential with its key.
func (e *Encoder) CredentialChange(c CredentialChanged) {
	e.String(c.Key.User)
	e.Byte(byte(c.Key.Mechanism))
	e.Int(int64(c.Credential.Iterations))
	e.String(c.Credential.Salt)
	e.String(c.Credential.StoredKey)
	e.String(c.Credential.ServerKey)
}

// CredentialChange reads a credential with its key, which take at least 6 bytes.
func (d *Decoder) CredentialChange() CredentialChanged {
	return CredentialChanged{CredentialKey{d.String(), int8(d.Byte())}, Credential{d.Int32(), d.String(), d.String(), d.String()}}
}

// withSecurity is the first byte of an image that has ACLs or credentials, which then come before the version byte.
// An image without them is encoded as it was before they existed.
const withSecurity byte = 0xfe

func (im *Image) encodeSecurity(e *Encoder) {
	if treeLen(im.acls)+treeLen(im.credentials) == 0 {
		return
	}
	e.Byte(withSecurity)
	e.Len(treeLen(im.acls))
	for k := range treeAll(im.acls) {
		e.ACL(acl.ACL(k))
	}
	e.Len(treeLen(im.credentials))
	for key, c := range treeAll(im.credentials) {
		e.CredentialChange(CredentialChanged{key, c})
	}
}

// decodeSecurity reads what encodeSecurity wrote, as the deltas that add it to an image.
func decodeSecurity(d *Decoder) (deltas []Delta) {
	if !d.More() || d.buf[0] != withSecurity {
		return nil
	}
	d.Byte()
	acls, credentials := DecodeList(d, 7, (*Decoder).ACL), DecodeList(d, 6, (*Decoder).CredentialChange)
	for i, a := range acls {
		if i > 0 && a.Compare(acls[i-1]) <= 0 {
			d.Fail("ACL %d is out of order", i)
		}
		deltas = append(deltas, ACLChanged{ACL: a})
	}
	for i, c := range credentials {
		if c.Credential == (Credential{}) || i > 0 && c.Key.compare(credentials[i-1].Key) <= 0 {
			d.Fail("credential %d is empty or out of order", i)
		}
		deltas = append(deltas, c)
	}
	if len(deltas) == 0 {
		d.Fail("the lists have no ACLs and no credentials")
	}
	return deltas
}
