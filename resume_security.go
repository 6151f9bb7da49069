package brokersim

// This file compares a cluster that is resumed from a data directory with the options: first its brokers and
// topics, then its users and ACLs.

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/security/acl"
)

// Prune makes New delete the users and ACLs that an earlier start on the same [DataDir] took from [User] and [ACLs],
// and that the options no longer give. Those that were created while a cluster ran stay. Without Prune all stay, and
// [Cluster.Warnings] names the former.
func Prune() Option { return option(func(c *config) { c.security.prune = true }) }

// A givenDiff compares the users or the ACLs of the options with the stored ones. The directory records which of them
// came from options, so that Prune leaves alone what clients have created. The lists hold sorted keys.
type givenDiff struct {
	dropped  []string // an earlier start gave them and they still exist, but the options no longer give them
	returned []string // an earlier start gave them and they were deleted, but the options give them again
	unknown  []string // the options do not give them, and the directory has no record of their origin
	record   []string // the given and the dropped ones; never nil
}

// diffGiven compares the keys that the options give with the stored ones. recorded has the keys that earlier starts
// gave, and is nil if the directory has no such record.
func diffGiven[T any](given, stored map[string]T, recorded []string) givenDiff {
	d := givenDiff{record: slices.AppendSeq([]string{}, maps.Keys(given))}
	for _, key := range recorded {
		_, isGiven := given[key]
		switch _, isStored := stored[key]; {
		case isStored && !isGiven:
			d.dropped, d.record = append(d.dropped, key), append(d.record, key)
		case isGiven && !isStored:
			d.returned = append(d.returned, key)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(stored)) {
		if _, isGiven := given[key]; !isGiven && recorded == nil {
			d.unknown = append(d.unknown, key)
		}
	}
	slices.Sort(d.record)
	return d
}

// aclKey identifies an ACL in a data directory, so its format must not change. It escapes the names, as userKey does,
// because JSON cannot hold every byte.
func aclKey(a acl.ACL) string {
	return fmt.Sprintf("%d %d %s %s %s %d %d", a.Type, a.Pattern, url.PathEscape(a.Name), url.PathEscape(a.Principal), url.PathEscape(a.Host), a.Operation, a.Permission)
}

func userKey(name string) string { return url.PathEscape(name) }

// resumeSecurity reports how the stored users and ACLs differ from the options, and deletes those that Prune asks for.
// It records the origin of the options' users and ACLs before New creates them, so that no crash leaves one without a
// record. Users without SASL and ACLs without an authorizer have no effect, and wait for a start at which they do.
func (c *Cluster) resumeSecurity(ctx context.Context) (err error) {
	if c.data == nil || c.security == nil {
		return nil
	}
	record := c.data.Given()
	if c.security.config.HasSASL() {
		if record.Users, err = c.resumeUsers(ctx, record.Users); err != nil {
			return err
		}
	}
	if c.security.config.HasAuthorizer() {
		if record.ACLs, err = c.resumeACLs(ctx, record.ACLs); err != nil {
			return err
		}
	}
	return c.data.SetGiven(record)
}

// resumeUsers returns the new record of the users.
func (c *Cluster) resumeUsers(ctx context.Context, recorded []string) ([]string, error) {
	given, stored := map[string]string{}, map[string]string{}
	for _, u := range c.cfg.security.users {
		given[userKey(u.name)] = u.name
	}
	for key := range c.latestImage().Credentials() {
		stored[userKey(key.User)] = key.User
	}
	return resumeGiven(c, "users", given, stored, recorded, func(names []string) error {
		req := new(kmsg.AlterUserSCRAMCredentialsRequest)
		for _, name := range names {
			req.Deletions = append(req.Deletions, c.credentialsOf(name)...)
		}
		return c.alterCredentials(ctx, "Prune", req)
	})
}

// resumeACLs returns the new record of the ACLs.
func (c *Cluster) resumeACLs(ctx context.Context, recorded []string) ([]string, error) {
	given, stored := map[string]acl.ACL{}, map[string]acl.ACL{}
	entries, _ := entriesOf(c.cfg.security.acls) // resolve has checked them
	for _, a := range entries {
		given[aclKey(a)] = a
	}
	for a := range c.latestImage().ACLsFrom(acl.ACL{}) {
		stored[aclKey(a)] = a
	}
	return resumeGiven(c, "ACLs", given, stored, recorded, func(acls []acl.ACL) error { return c.deleteACLs(ctx, "Prune", acls) })
}

// maxPrunedPerRequest limits the size of an entry in the metadata log.
const maxPrunedPerRequest = 1000

// resumeGiven warns of the differences of one kind, calls remove for what Prune deletes, and returns the new record.
func resumeGiven[T any](c *Cluster, kind string, given, stored map[string]T, recorded []string, remove func([]T) error) ([]string, error) {
	d := diffGiven(given, stored, recorded)
	warn := func(format string, keys []string, from map[string]T) {
		if len(keys) > 0 {
			c.warn(format, kind, quotedList(valuesOf(from, keys)))
		}
	}
	warn("these %s were deleted while the cluster ran, and this start gives them again: %s", d.returned, given)
	warn("these stored %s stay in force, although this start does not give them: %s; their origin is not recorded, so Prune never deletes them", d.unknown, stored)
	if !c.cfg.security.prune {
		warn("these %s of an earlier start stay in force, although this start does not give them: %s; use Prune to delete them", d.dropped, stored)
		return d.record, nil
	}
	for some := range slices.Chunk(valuesOf(stored, d.dropped), maxPrunedPerRequest) {
		if err := remove(some); err != nil {
			return nil, err
		}
	}
	return slices.DeleteFunc(d.record, func(key string) bool { _, isGiven := given[key]; return !isGiven }), nil
}

func valuesOf[T any](m map[string]T, keys []string) (values []T) {
	for _, key := range keys {
		values = append(values, m[key])
	}
	return values
}

// quotedList quotes the first values, and counts the others.
func quotedList[T any](values []T) string {
	const shown = 50
	var texts []string
	for _, v := range values[:min(len(values), shown)] {
		texts = append(texts, strconv.Quote(fmt.Sprint(v)))
	}
	if len(values) > shown {
		texts = append(texts, fmt.Sprintf("and %d more", len(values)-shown))
	}
	return strings.Join(texts, ", ")
}
