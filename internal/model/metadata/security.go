package metadata

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// ACL is an access control entry. Its enumerations use the protocol's values.
type ACL struct {
	ID                    wire.UUID
	ResourceType          int8
	ResourceName          string
	PatternType           int8
	Principal, Host       string
	Operation, Permission int8
}

// ScramKey identifies a SCRAM credential. Mechanism 1 is SCRAM-SHA-256, 2 is SCRAM-SHA-512
// (KIP-554).
type ScramKey struct {
	User      string
	Mechanism int8
}

// ScramCredential is used to check a user's password.
type ScramCredential struct {
	ScramKey
	Salt, StoredKey, ServerKey []byte
	Iterations                 int32
}

// DelegationToken authenticates its bearer as its owner (KIP-48). Times are in milliseconds
// since the epoch.
type DelegationToken struct {
	ID               string
	Owner, Requester string
	Renewers         []string
	IssueTimeMs      int64
	MaxTimeMs        int64
	ExpiryTimeMs     int64
}

// Expired reports whether the token is no longer valid at the given time.
func (t *DelegationToken) Expired(nowMs int64) bool { return min(t.ExpiryTimeMs, t.MaxTimeMs) < nowMs }

// Involves reports whether a principal, such as User:alice, is the token's owner, its requester or one of its renewers.
func (t *DelegationToken) Involves(principal string) bool {
	return t.Owner == principal || t.Requester == principal || slices.Contains(t.Renewers, principal)
}

// QuotaPart is one component of a quota entity: a type, such as "user", and a name. A nil name means the default entity
// of that type.
type QuotaPart struct {
	Type string
	Name *string
}

// ClientQuota holds the quotas of one entity. Values is never empty.
type ClientQuota struct {
	owner *owner
	// Entity is sorted by type.
	Entity []QuotaPart
	// Values maps a quota key such as producer_byte_rate to its value.
	Values map[string]float64
}

func compareUUIDs(a, b wire.UUID) int { return bytes.Compare(a[:], b[:]) }

func compareScramKeys(a, b ScramKey) int {
	return cmp.Or(cmp.Compare(a.User, b.User), cmp.Compare(a.Mechanism, b.Mechanism))
}

// quotaKey returns the sorted components of a quota's entity and a unique key for it.
func quotaKey(entity []wire.ClientQuotaRecordEntityData) ([]QuotaPart, string) {
	parts := make([]QuotaPart, 0, len(entity))
	for _, e := range entity {
		parts = append(parts, QuotaPart{Type: e.EntityType, Name: cloneString(e.EntityName)})
	}
	slices.SortFunc(parts, func(a, b QuotaPart) int { return cmp.Compare(a.Type, b.Type) })

	var key []byte
	for _, p := range parts {
		key = binary.AppendUvarint(key, uint64(len(p.Type)))
		key = append(key, p.Type...)
		// Encode the name's length plus one, reserving 0 for the default entity.
		if p.Name == nil {
			key = append(key, 0)
			continue
		}
		key = binary.AppendUvarint(key, uint64(len(*p.Name))+1)
		key = append(key, *p.Name...)
	}
	return parts, string(key)
}

func cloneString(s *string) *string {
	if s == nil {
		return nil
	}
	c := *s
	return &c
}
