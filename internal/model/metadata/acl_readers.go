package metadata

import (
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/auth"
)

// ExposingACL returns an ACL because of which somebody might be able to read the topic copies without being allowed to read the topic
// source, or nil if nobody can. It errs on the side of returning one. That is an ALLOW on copies that source lacks, or a DENY on source
// that copies lacks. If allowIfNoACL opens copies to everyone, it is an ALLOW without a resource name.
//
// Super users need no attention, because they can read both topics.
func (i *Image) ExposingACL(copies, source string, allowIfNoACL bool) *auth.ACL {
	copyAllows, copyDenies := i.readACLs(copies, allowIfNoACL)
	sourceAllows, sourceDenies := i.readACLs(source, allowIfNoACL)
	if exposing := i.unmatched(copyAllows, sourceAllows); exposing != nil || len(copyAllows) == 0 {
		return exposing
	}
	return i.unmatched(sourceDenies, copyDenies)
}

// readACLs returns the ACLs that allow and deny reading a topic, including the ALLOW that allowIfNoACL stands for.
func (i *Image) readACLs(topic string, allowIfNoACL bool) (allows, denies []auth.ACL) {
	filter, open := ResourceACLs(auth.Topic, topic), allowIfNoACL
	for acl := range i.ACLs() {
		if !filter.Matches(acl) {
			continue
		}

		open = false // an ACL for any operation closes the topic
		switch entry := acl.Entry(); {
		case !entry.Covers(auth.Read):
		case entry.Permission == auth.Allow:
			allows = append(allows, entry)
		default:
			denies = append(denies, entry)
		}
	}

	if open {
		allows = append(allows, auth.ACL{Principal: "User:*", Host: auth.Wildcard, Permission: auth.Allow})
	}
	return allows, denies
}

// unmatched returns the first of acls for which no single one of others is known to apply to all its users and hosts, or nil.
func (i *Image) unmatched(acls, others []auth.ACL) *auth.ACL {
	for _, acl := range acls {
		kind, name, _ := strings.Cut(acl.Principal, ":")
		principals := i.aclIndex.ACLPrincipals(auth.Principal{Type: kind, Name: name})
		matches := func(other auth.ACL) bool {
			return principals[other.Principal] && (other.Host == acl.Host || other.Host == auth.Wildcard)
		}
		if !slices.ContainsFunc(others, matches) {
			return &acl
		}
	}
	return nil
}
