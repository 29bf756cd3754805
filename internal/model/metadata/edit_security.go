package metadata

import (
	"bytes"
	"fmt"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func (e *Editor) setACL(record *wire.AccessControlEntryRecord) {
	touch(&e.touched.acls, record.Id)
	treeSet(&e.next.acls, e.owner, record.Id, &ACL{
		ID:           record.Id,
		ResourceType: record.ResourceType,
		ResourceName: record.ResourceName,
		PatternType:  record.PatternType,
		Principal:    record.Principal,
		Host:         record.Host,
		Operation:    record.Operation,
		Permission:   record.PermissionType,
	})
}

func (e *Editor) removeACL(r *wire.RemoveAccessControlEntryRecord) error {
	touch(&e.touched.acls, r.Id)
	if !treeRemove(&e.next.acls, e.owner, r.Id) {
		return fmt.Errorf("%w: unknown ACL ID %v", ErrMismatch, r.Id)
	}
	return nil
}

// setScram stores a credential. It copies the byte slices, which alias the record's buffer.
func (e *Editor) setScram(record *wire.UserScramCredentialRecord) {
	key := ScramKey{record.Name, record.Mechanism}
	touch(&e.touched.scram, key)
	treeSet(&e.next.scram, e.owner, key, &ScramCredential{
		ScramKey:   key,
		Iterations: record.Iterations,
		Salt:       bytes.Clone(record.Salt),
		StoredKey:  bytes.Clone(record.StoredKey),
		ServerKey:  bytes.Clone(record.ServerKey),
	})
}

func (e *Editor) removeScram(r *wire.RemoveUserScramCredentialRecord) error {
	key := ScramKey{r.Name, r.Mechanism}
	touch(&e.touched.scram, key)
	if !treeRemove(&e.next.scram, e.owner, key) {
		return fmt.Errorf("%w: user %q has no credential for mechanism %d", ErrMismatch, r.Name, r.Mechanism)
	}
	return nil
}

func (e *Editor) setToken(record *wire.DelegationTokenRecord) {
	e.touched.tokens = true
	treeSet(&e.next.tokens, e.owner, record.TokenId, &DelegationToken{
		ID:           record.TokenId,
		Owner:        record.Owner,
		Requester:    record.Requester,
		Renewers:     cloneList(record.Renewers),
		IssueTimeMs:  record.IssueTimestamp,
		MaxTimeMs:    record.MaxTimestamp,
		ExpiryTimeMs: record.ExpirationTimestamp,
	})
}

func (e *Editor) removeToken(r *wire.RemoveDelegationTokenRecord) error {
	e.touched.tokens = true
	if !treeRemove(&e.next.tokens, e.owner, r.TokenId) {
		return fmt.Errorf("%w: unknown delegation token %q", ErrMismatch, r.TokenId)
	}
	return nil
}
