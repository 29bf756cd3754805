package metadata

import (
	"strings"

	"github.com/brolga-io/brolga/internal/model/auth"
)

// Entry returns the access control entry without its ID.
func (a *ACL) Entry() auth.ACL {
	return auth.ACL{
		ResourceType: auth.ResourceType(a.ResourceType),
		PatternType:  auth.PatternType(a.PatternType),
		ResourceName: a.ResourceName,
		Principal:    a.Principal,
		Host:         a.Host,
		Operation:    auth.Operation(a.Operation),
		Permission:   auth.Permission(a.Permission),
	}
}

// ACLIndex returns the access control entries in the form used for authorization. It is part of the
// image, so that a request never combines ACLs with older or newer metadata (CVE-2024-27309).
func (i *Image) ACLIndex() *auth.Index { return i.aclIndex }

// indexACLs updates the next image's index with the entries changed since the last image.
func (e *Editor) indexACLs() {
	if len(e.touched.acls) == 0 {
		return
	}

	var remove, add []auth.ACL
	for _, id := range sortedKeys(e.touched.acls, compareUUIDs) {
		was, now := e.last.ACL(id), e.next.ACL(id)
		if was == now {
			continue
		}
		if was != nil {
			remove = append(remove, was.Entry())
		}
		if now != nil {
			add = append(add, now.Entry())
		}
	}

	e.next.aclIndex = e.next.aclIndex.Change(remove, add)
}

// Wildcard values for the fields of an ACLFilter.
const (
	anyACLValue  = 1 // ANY, in all enumerations
	matchPattern = 2 // MATCH, for pattern types: all entries that apply to the name
)

// ACLFilter selects access control entries. Its enumerations use the protocol's values. A nil string matches
// everything.
type ACLFilter struct {
	ResourceType          int8
	ResourceName          *string
	PatternType           int8
	Principal, Host       *string
	Operation, Permission int8
}

// ResourceACLs returns the filter for all entries that apply to a resource.
func ResourceACLs(kind auth.ResourceType, name string) ACLFilter {
	return ACLFilter{ResourceType: int8(kind), ResourceName: &name, PatternType: matchPattern, Operation: anyACLValue, Permission: anyACLValue}
}

// Matches reports whether the filter selects an entry (Kafka's AclBindingFilter).
func (f *ACLFilter) Matches(acl *ACL) bool {
	matchesEnum := func(wanted, value int8) bool { return wanted == anyACLValue || wanted == value }
	matchesText := func(wanted *string, value string) bool { return wanted == nil || *wanted == value }
	return matchesEnum(f.ResourceType, acl.ResourceType) &&
		matchesEnum(f.Operation, acl.Operation) &&
		matchesEnum(f.Permission, acl.Permission) &&
		matchesText(f.Principal, acl.Principal) &&
		matchesText(f.Host, acl.Host) &&
		f.matchesName(acl)
}

// matchesName compares the pattern type and the resource name.
func (f *ACLFilter) matchesName(acl *ACL) bool {
	if f.PatternType != anyACLValue && f.PatternType != matchPattern && f.PatternType != acl.PatternType {
		return false
	}

	switch {
	case f.ResourceName == nil:
		return true
	case f.PatternType != matchPattern:
		return *f.ResourceName == acl.ResourceName
	case acl.PatternType == int8(auth.Literal):
		return *f.ResourceName == acl.ResourceName || acl.ResourceName == auth.Wildcard
	}
	return strings.HasPrefix(*f.ResourceName, acl.ResourceName)
}
