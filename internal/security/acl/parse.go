package acl

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// UserPrincipal returns the principal of a user, as in "User:ann". A name that is a principal already stays as it is.
func UserPrincipal(name string) string { return "User:" + strings.TrimPrefix(name, "User:") }

// OperationName returns an operation as Parse reads it.
func OperationName(op kmsg.ACLOperation) string { return word(op) }

// Parse returns one ACL for each of the comma-separated operations. The resource is "cluster", or a type and a name
// as in "topic:orders". A name that ends in * is a prefix.
func Parse(permission kmsg.ACLPermissionType, user, operations, resource, host string) (acls []ACL, err error) {
	a := ACL{Principal: UserPrincipal(strings.TrimSpace(user)), Host: strings.TrimSpace(host), Permission: permission}
	if a.Principal == UserPrincipal("") {
		return nil, errors.New("name a user, or * for every user")
	}
	if _, err := netip.ParseAddr(a.Host); err != nil && a.Host != Wildcard && !strings.Contains(a.Host, "/") {
		return nil, fmt.Errorf("the host %q is neither an IP address nor a CIDR range", host)
	}
	if a.Resource, a.Pattern, err = parseResource(strings.TrimSpace(resource)); err != nil {
		return nil, err
	}
	for name := range strings.SplitSeq(operations, ",") {
		if a.Operation, err = kmsg.ParseACLOperation(name); err != nil || a.Operation == kmsg.ACLOperationAny {
			return nil, fmt.Errorf("%q is not an operation; there are read, write, create, delete, alter, describe, "+
				"describe-configs, alter-configs, cluster-action, idempotent-write and all", name)
		}
		if err := a.Validate(); err != nil {
			return nil, err
		}
		acls = append(acls, a)
	}
	return acls, nil
}

func parseResource(text string) (Resource, kmsg.ACLResourcePatternType, error) {
	if strings.EqualFold(text, "cluster") {
		return Cluster, kmsg.ACLResourcePatternTypeLiteral, nil
	}
	kind, name, _ := strings.Cut(text, ":")
	of, err := kmsg.ParseACLResourceType(kind)
	if err != nil || name == "" {
		return Resource{}, 0, fmt.Errorf("%q is not a resource; write topic:NAME, group:NAME, transactional-id:NAME or cluster", text)
	}
	if prefix, ok := strings.CutSuffix(name, Wildcard); ok && prefix != "" {
		return Resource{of, prefix}, kmsg.ACLResourcePatternTypePrefixed, nil
	}
	return Resource{of, name}, kmsg.ACLResourcePatternTypeLiteral, nil
}
