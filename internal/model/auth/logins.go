package auth

import (
	"bytes"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/rand"
	"hash"
)

// Logins holds the SASL configuration of a listener.
type Logins struct {
	Mechanisms []string
	Plain      PlainUsers
	Tokens     TokenCheck // validates OAUTHBEARER tokens
	// NodeCredentials holds the credentials of the cluster's nodes by mechanism and user. They are valid in addition to
	// those in the metadata, because a node that is starting has no metadata yet.
	NodeCredentials map[string]map[string]ScramCredential
	// LifeMs is the session lifetime by mechanism, after which a client must re-authenticate
	// (connections.max.reauth.ms). 0 means no limit.
	LifeMs map[string]int64
}

// WithoutNodeCredential returns a copy of l that accepts only users: those in the metadata, those of PLAIN and those with a token.
func (l Logins) WithoutNodeCredential() *Logins {
	l.NodeCredentials = nil
	return &l
}

// Exchange is the server side of a SASL exchange.
type Exchange struct {
	plain  PlainUsers
	scram  *ScramServer
	bearer *bearerServer

	plainUser string // the user that a PLAIN client has claimed to be
}

// Begin starts an exchange. find looks up SCRAM users in the metadata, and unknown provides fake credentials for
// users that do not exist.
func (l *Logins) Begin(mechanism string, find ScramLookup, unknown UnknownUsers) *Exchange {
	switch mechanism {
	case Plain:
		return &Exchange{plain: l.Plain}
	case OAuthBearer:
		return &Exchange{bearer: &bearerServer{check: l.Tokens}}
	}

	findUserOrNode := func(user string) (ScramCredential, bool) {
		if c, ok := find(user); ok {
			return c, true
		}
		c, ok := l.NodeCredentials[mechanism][user]
		return c, ok
	}
	return &Exchange{scram: NewScramServer(mechanism, findUserOrNode, unknown)}
}

// Step processes a message from the client and returns the response. After the last step, user
// is the authenticated user. An error is meant for the client; see LoginError.
func (x *Exchange) Step(token []byte) (response []byte, user string, err error) {
	switch {
	case x.scram != nil:
		return x.scram.Step(token)
	case x.bearer != nil:
		return x.bearer.step(token)
	}

	// The claimed user is recorded even if the check fails. A PLAIN message is the authorization ID, the user and the password.
	if parts := bytes.SplitN(token, []byte{0}, 4); len(parts) == 3 {
		x.plainUser = string(parts[1])
	}
	user, err = x.plain.Check(token)
	return []byte{}, user, err
}

// ClaimedUser returns the user name that the client has sent, without any proof, or "" if it is unknown.
func (x *Exchange) ClaimedUser() string {
	switch {
	case x.scram != nil:
		return x.scram.conversation.Username()
	case x.bearer != nil:
		return x.bearer.claimed
	}
	return x.plainUser
}

// Groups returns the groups of the authenticated user.
func (x *Exchange) Groups() Groups {
	if x.bearer == nil {
		return Groups{}
	}
	return x.bearer.groups
}

// UntilMs returns the expiration time of the client's credential in Unix milliseconds, or 0 if it does not expire.
func (x *Exchange) UntilMs() int64 {
	if x.bearer == nil {
		return 0
	}
	return x.bearer.untilMs
}

const (
	nodeSaltBytes  = 24
	nodeIterations = 4096 // Kafka's minimum
)

// NewScramCredential derives the credential that a server stores for a password.
func NewScramCredential(mechanism, password string) (ScramCredential, error) {
	newHash := func() hash.Hash { return scramHash(mechanism)() }
	credential := ScramCredential{Salt: make([]byte, nodeSaltBytes), Iterations: nodeIterations}
	_, _ = rand.Read(credential.Salt) // never fails: Go aborts the program if no randomness is available
	salted, err := pbkdf2.Key(newHash, password, credential.Salt, credential.Iterations, newHash().Size())
	if err != nil {
		return credential, err
	}

	// The keys are derived as in RFC 5802, section 3.
	keyed := func(text string) []byte {
		mac := hmac.New(newHash, salted)
		mac.Write([]byte(text))
		return mac.Sum(nil)
	}
	stored := newHash()
	stored.Write(keyed("Client Key"))
	credential.StoredKey = stored.Sum(nil)
	credential.ServerKey = keyed("Server Key")
	return credential, nil
}
