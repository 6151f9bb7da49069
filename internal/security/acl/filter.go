package acl

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Filter selects ACLs for DescribeAcls and DeleteAcls. A nil name and the value ANY match everything.
type Filter kmsg.DeleteACLsRequestFilter

// FilterFor returns the filter that matches a and nothing else.
func FilterFor(a ACL) Filter {
	return Filter{
		ResourceType: a.Type, ResourceName: &a.Name, ResourcePatternType: a.Pattern,
		Principal: &a.Principal, Host: &a.Host, Operation: a.Operation, PermissionType: a.Permission,
	}
}

// Validate returns why the filter cannot be used, or nil.
func (f *Filter) Validate() error {
	if f.ResourceType < kmsg.ACLResourceTypeAny || f.ResourceType > kmsg.ACLResourceTypeUser ||
		f.ResourcePatternType < kmsg.ACLResourcePatternTypeAny || f.ResourcePatternType > kmsg.ACLResourcePatternTypePrefixed ||
		f.Operation < kmsg.ACLOperationAny || f.Operation > lastOperation ||
		f.PermissionType < kmsg.ACLPermissionTypeAny || f.PermissionType > kmsg.ACLPermissionTypeAllow {
		return errors.New("the filter has an unknown resource type, pattern type, operation or permission type")
	}
	for _, name := range []*string{f.ResourceName, f.Principal, f.Host} {
		if name != nil && len(*name) > maxName {
			return fmt.Errorf("a name in a filter has at most %d bytes", maxName)
		}
	}
	return nil
}

// Matches reports whether the filter selects a. Wildcards match only themselves, except with the pattern type MATCH,
// which selects every ACL that covers the resource name.
func (f *Filter) Matches(a ACL) bool {
	equal := func(want *string, have string) bool { return want == nil || *want == have }
	switch {
	case f.ResourceType != kmsg.ACLResourceTypeAny && f.ResourceType != a.Type,
		f.Operation != kmsg.ACLOperationAny && f.Operation != a.Operation,
		f.PermissionType != kmsg.ACLPermissionTypeAny && f.PermissionType != a.Permission,
		!equal(f.Principal, a.Principal), !equal(f.Host, a.Host):
		return false
	case f.ResourcePatternType == kmsg.ACLResourcePatternTypeMatch:
		return f.ResourceName == nil || a.covers(*f.ResourceName)
	}
	return (f.ResourcePatternType == kmsg.ACLResourcePatternTypeAny || f.ResourcePatternType == a.Pattern) && equal(f.ResourceName, a.Name)
}

// FromCreation returns the ACL that an entry of a CreateAcls request describes.
func FromCreation(c kmsg.CreateACLsRequestCreation) ACL {
	return ACL{Resource{c.ResourceType, c.ResourceName}, c.ResourcePatternType, c.Principal, c.Host, c.Operation, c.PermissionType}
}

// Creation returns the entry of a CreateAcls request that creates a.
func (a ACL) Creation() kmsg.CreateACLsRequestCreation {
	return kmsg.CreateACLsRequestCreation{
		ResourceType: a.Type, ResourceName: a.Name, ResourcePatternType: a.Pattern,
		Principal: a.Principal, Host: a.Host, Operation: a.Operation, PermissionType: a.Permission,
	}
}

// FromMatch returns the ACL that an entry of a DeleteAcls response describes.
func FromMatch(m kmsg.DeleteACLsResponseResultMatchingACL) ACL {
	return ACL{Resource{m.ResourceType, m.ResourceName}, m.ResourcePatternType, m.Principal, m.Host, m.Operation, m.PermissionType}
}

// Match returns the entry of a DeleteAcls response that reports a as deleted.
func (a ACL) Match() kmsg.DeleteACLsResponseResultMatchingACL {
	return kmsg.DeleteACLsResponseResultMatchingACL{
		ResourceType: a.Type, ResourceName: a.Name, ResourcePatternType: a.Pattern,
		Principal: a.Principal, Host: a.Host, Operation: a.Operation, PermissionType: a.Permission,
	}
}
