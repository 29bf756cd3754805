package controller

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/sha512"
	"hash"
	"slices"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Limits of a SCRAM credential's iterations (RFC 7677; Kafka's ScramMechanism and
// ScramControlManager).
const (
	minScramIterations = 4096
	maxScramIterations = 16384
)

// scramHash returns the hash function of a mechanism, nil for an unknown one.
func scramHash(mechanism int8) func() hash.Hash {
	switch mechanism {
	case 1: // SCRAM-SHA-256
		return sha256.New
	case 2: // SCRAM-SHA-512
		return sha512.New
	}
	return nil
}

// AlterUserScramCredentials stores and deletes SCRAM credentials (KIP-554). A request may contain at most one change
// per user, and each change succeeds or fails independently.
//
// Deleting a user's last credential also removes the delegation tokens that the user owns, unless it is among configuredUsers, who
// still have a password in the nodes' configuration.
func (c *Controller) AlterUserScramCredentials(
	_ Caller, req *wire.AlterUserScramCredentialsRequest, configuredUsers ...string,
) (*wire.AlterUserScramCredentialsResponse, error) {
	return decide(c, func(d *decision) (*wire.AlterUserScramCredentialsResponse, error) {
		changes := make(scramChanges, len(req.Deletions)+len(req.Upsertions))
		for i := range req.Deletions {
			del := &req.Deletions[i]
			changes.add(del.Name, func() (wire.Record, *apiError) { return d.removeScram(del) })
		}
		for i := range req.Upsertions {
			up := &req.Upsertions[i]
			changes.add(up.Name, func() (wire.Record, *apiError) { return d.storeScram(up) })
		}

		// The records are added only now, because a later change of the same user fails the earlier one too.
		resp := &wire.AlterUserScramCredentialsResponse{}
		for _, user := range scramUsers(req) {
			change := changes[user]
			if change.err == nil {
				d.add(change.record)
			}
			code, text := change.err.codeAndMessage()
			resp.Results = append(resp.Results, wire.AlterUserScramCredentialsResponseAlterUserScramCredentialsResult{
				User: user, ErrorCode: code, ErrorMessage: text,
			})
		}

		if apiErr := d.tooLarge(); apiErr != nil {
			d.records = nil
			for i := range resp.Results {
				resp.Results[i].ErrorCode, resp.Results[i].ErrorMessage = apiErr.code, apiErr.text
			}
		}

		// The tokens do not count towards the limit, or a user could create enough of them to prevent its own deletion.
		d.removeTokensOfDeletedUsers(configuredUsers)
		return resp, nil
	})
}

// removeTokensOfDeletedUsers removes the tokens of the users whose last credential the records so far delete, except for keptUsers.
// They are in the same batch, so that no failover can separate them from the deletion.
func (d *decision) removeTokensOfDeletedUsers(keptUsers []string) {
	owners := map[string]bool{}
	for _, record := range d.records {
		if removal, ok := record.(*wire.RemoveUserScramCredentialRecord); ok && !slices.Contains(keptUsers, removal.Name) {
			// A request changes at most one credential of a user.
			owners[auth.User(removal.Name).String()] = d.image.ScramCredentialCount(removal.Name) == 1
		}
	}

	for token := range d.image.DelegationTokens() {
		if owners[token.Owner] {
			d.add(&wire.RemoveDelegationTokenRecord{TokenId: token.ID})
		}
	}
}

// scramChange is the result for one user: either a record or an error.
type scramChange struct {
	record wire.Record
	err    *apiError
}

type scramChanges map[string]scramChange

// add prepares a user's change. An earlier error for the user is preserved, and a second change for the same user fails
// both.
func (s scramChanges) add(user string, prepare func() (wire.Record, *apiError)) {
	earlier, twice := s[user]
	switch {
	case earlier.err != nil:
	case twice:
		s[user] = scramChange{err: reject(wire.DuplicateResource, "A user credential cannot be altered twice in the same request")}
	default:
		record, apiErr := prepare()
		s[user] = scramChange{record, apiErr}
	}
}

// scramUsers returns the distinct users in a request, in order of first appearance.
func scramUsers(req *wire.AlterUserScramCredentialsRequest) []string {
	var users []string
	seen := make(map[string]bool, len(req.Deletions)+len(req.Upsertions))
	add := func(user string) {
		if !seen[user] {
			seen[user] = true
			users = append(users, user)
		}
	}
	for i := range req.Deletions {
		add(req.Deletions[i].Name)
	}
	for i := range req.Upsertions {
		add(req.Upsertions[i].Name)
	}
	return users
}

// checkScram rejects invalid user names and mechanisms.
func (d *decision) checkScram(user string, mechanism int8) *apiError {
	switch {
	case !metadata.ScramSupported(d.image.Feature(metadata.MetadataVersion)):
		return reject(wire.UnsupportedVersion, "The current metadata.version does not support SCRAM")
	case user == "":
		return reject(wire.UnacceptableCredential, "Username must not be empty")
	case scramHash(mechanism) == nil:
		return reject(wire.UnsupportedSaslMechanism, "Unknown SCRAM mechanism")
	}
	return nil
}

// removeScram returns the record that deletes a credential.
func (d *decision) removeScram(del *wire.AlterUserScramCredentialsRequestScramCredentialDeletion) (wire.Record, *apiError) {
	if apiErr := d.checkScram(del.Name, del.Mechanism); apiErr != nil {
		return nil, apiErr
	}

	for c := range d.image.ScramCredentials() {
		if c.User == del.Name && c.Mechanism == del.Mechanism {
			return &wire.RemoveUserScramCredentialRecord{Name: del.Name, Mechanism: del.Mechanism}, nil
		}
	}
	return nil, reject(wire.ResourceNotFound, "Attempt to delete a user credential that does not exist")
}

// storeScram derives the stored key and the server key from the salted password, which is not stored (RFC 5802, section
// 3).
func (d *decision) storeScram(upsertion *wire.AlterUserScramCredentialsRequestScramCredentialUpsertion) (wire.Record, *apiError) {
	apiErr := d.checkScram(upsertion.Name, upsertion.Mechanism)
	switch {
	case apiErr != nil:
		return nil, apiErr
	case upsertion.Iterations < minScramIterations:
		return nil, reject(wire.UnacceptableCredential, "Too few iterations")
	case upsertion.Iterations > maxScramIterations:
		return nil, reject(wire.UnacceptableCredential, "Too many iterations")
	case len(upsertion.SaltedPassword) == 0:
		return nil, reject(wire.UnacceptableCredential, "The salted password must not be empty")
	}

	newHash := scramHash(upsertion.Mechanism)
	keyed := func(text string) []byte {
		mac := hmac.New(newHash, upsertion.SaltedPassword)
		mac.Write([]byte(text))
		return mac.Sum(nil)
	}

	stored := newHash()
	stored.Write(keyed("Client Key"))
	return &wire.UserScramCredentialRecord{
		Name: upsertion.Name, Mechanism: upsertion.Mechanism, Salt: upsertion.Salt, Iterations: upsertion.Iterations,
		StoredKey: stored.Sum(nil), ServerKey: keyed("Server Key"),
	}, nil
}
