// Package acl has Kafka's access control lists: the entries, the filters that select them, and the rules of Kafka's
// standard authorizer. Everything in it is a pure function; the entries are stored in the metadata image.
package acl

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Names with a special meaning in an ACL.
const (
	Wildcard    = "*" // as a literal resource name or a host, it matches every one
	Everyone    = "User:*"
	ClusterName = "kafka-cluster" // the only name of the cluster resource
)

const (
	// MaxChanges is how many ACLs one request may create or delete, as in Kafka.
	MaxChanges = 10_000
	// maxName limits the names in an ACL to what every version of the protocol can carry.
	maxName = 1<<15 - 1
)

// A Resource is something that a request acts on.
type Resource struct {
	Type kmsg.ACLResourceType
	Name string
}

// Cluster is the resource that stands for the cluster as a whole.
var Cluster = Resource{kmsg.ACLResourceTypeCluster, ClusterName}

// Topic returns the resource of a topic.
func Topic(name string) Resource { return Resource{kmsg.ACLResourceTypeTopic, name} }

// Group returns the resource of a group of any type.
func Group(id string) Resource { return Resource{kmsg.ACLResourceTypeGroup, id} }

// TransactionalID returns the resource of a transactional id.
func TransactionalID(id string) Resource { return Resource{kmsg.ACLResourceTypeTransactionalId, id} }

// String returns the resource as Parse reads it, as in "topic:orders".
func (r Resource) String() string {
	if r == Cluster {
		return "cluster"
	}
	return word(r.Type) + ":" + r.Name
}

// An ACL allows or denies one principal one operation on the resources that its pattern covers.
type ACL struct {
	Resource
	Pattern    kmsg.ACLResourcePatternType // literal or prefixed
	Principal  string                      // as in "User:ann"
	Host       string                      // an IP address, a CIDR range or Wildcard
	Operation  kmsg.ACLOperation
	Permission kmsg.ACLPermissionType
}

// String returns the ACL for people, as in "allow User:ann read topic:orders-*".
func (a ACL) String() string {
	text := fmt.Sprintf("%s %s %s %v", word(a.Permission), a.Principal, word(a.Operation), a.Resource)
	if a.Pattern == kmsg.ACLResourcePatternTypePrefixed {
		text += Wildcard
	}
	if a.Host != Wildcard {
		text += " from " + a.Host
	}
	return text
}

// Compare orders ACLs so that those of one resource pattern are adjacent.
func (a ACL) Compare(b ACL) int {
	if c := cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.Pattern, b.Pattern), cmp.Compare(a.Name, b.Name)); c != 0 {
		return c
	}
	return cmp.Or(cmp.Compare(a.Principal, b.Principal), cmp.Compare(a.Host, b.Host),
		cmp.Compare(a.Operation, b.Operation), cmp.Compare(a.Permission, b.Permission))
}

// Validate returns why the ACL cannot be stored, or nil.
func (a ACL) Validate() error {
	switch {
	case a.Type < kmsg.ACLResourceTypeTopic || a.Type > kmsg.ACLResourceTypeUser:
		return fmt.Errorf("an ACL cannot have the resource type %v", a.Type)
	case a.Pattern != kmsg.ACLResourcePatternTypeLiteral && a.Pattern != kmsg.ACLResourcePatternTypePrefixed:
		return fmt.Errorf("an ACL cannot have the pattern type %v", a.Pattern)
	case a.Operation < kmsg.ACLOperationAll || a.Operation > lastOperation:
		return fmt.Errorf("an ACL cannot have the operation %v", a.Operation)
	case a.Permission != kmsg.ACLPermissionTypeAllow && a.Permission != kmsg.ACLPermissionTypeDeny:
		return fmt.Errorf("an ACL cannot have the permission type %v", a.Permission)
	case max(len(a.Name), len(a.Principal), len(a.Host)) > maxName:
		return fmt.Errorf("a name in an ACL has at most %d bytes", maxName)
	case a.Name == "":
		return errors.New("the resource name is empty")
	case a.Type == kmsg.ACLResourceTypeCluster && a.Name != ClusterName:
		return errors.New("the cluster resource is named " + ClusterName)
	case !strings.Contains(a.Principal, ":"):
		return fmt.Errorf("the principal %.100q has no type, as User:ann has", a.Principal)
	case a.Host == "":
		return errors.New("the host is empty; * stands for every host")
	}
	if _, err := netip.ParsePrefix(a.Host); err != nil && strings.Contains(a.Host, "/") {
		return fmt.Errorf("the host %.100q is not a CIDR range, as 10.0.0.0/8 is", a.Host)
	}
	return nil
}

// lastOperation is TWO_PHASE_COMMIT, for which kmsg has no name.
const lastOperation kmsg.ACLOperation = 15

// covers reports whether the ACL's pattern covers a resource of its type with this name.
func (a ACL) covers(name string) bool {
	if a.Pattern == kmsg.ACLResourcePatternTypePrefixed {
		return strings.HasPrefix(name, a.Name)
	}
	return a.Name == name || a.Name == Wildcard
}

// word returns the name of one of kmsg's constants as users write it, as in "describe-configs".
func word(constant fmt.Stringer) string {
	return strings.ReplaceAll(strings.ToLower(constant.String()), "_", "-")
}
