package auth

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/xdg-go/scram"
)

// The supported SASL mechanisms.
const (
	Plain       = "PLAIN"
	ScramSHA256 = "SCRAM-SHA-256"
	ScramSHA512 = "SCRAM-SHA-512"
	OAuthBearer = "OAUTHBEARER"
)

// Mechanisms lists the supported mechanisms in the order of Kafka's documentation.
var Mechanisms = []string{Plain, ScramSHA256, ScramSHA512, OAuthBearer}

// ScramNumber returns the number of a SCRAM mechanism in Kafka's metadata records, or 0 for
// other mechanisms.
func ScramNumber(mechanism string) int8 {
	return int8(1 + slices.Index([]string{ScramSHA256, ScramSHA512}, mechanism))
}

func scramHash(mechanism string) scram.HashGeneratorFcn {
	if mechanism == ScramSHA512 {
		return scram.SHA512
	}
	return scram.SHA256
}

// ScramCredential is what a server stores to verify a password (RFC 5802).
type ScramCredential struct {
	Salt, StoredKey, ServerKey []byte
	Iterations                 int
}

// ScramLookup returns the credential of a user, or false if there is none.
type ScramLookup func(user string) (ScramCredential, bool)

// ScramServer is the server's side of a SCRAM login.
type ScramServer struct {
	mechanism    string
	conversation *scram.ServerConversation
	known        bool
}

// Strangers says what users are told that do not exist, so that they look like others: each gets a
// salt and a number of iterations that stay the same.
type Strangers struct {
	Secret     []byte // known to the cluster's nodes only
	Iterations []int  // of some users, for strangers to have theirs equally often; nil for the usual number
}

// NewScramServer starts a login.
func NewScramServer(mechanism string, find ScramLookup, strangers Strangers) *ScramServer {
	s := &ScramServer{mechanism: mechanism}
	lookup := func(user string) (scram.StoredCredentials, error) {
		c, ok := find(user)
		s.known = ok
		if !ok {
			c = strangers.credential(mechanism, user)
		}
		return scram.StoredCredentials{
			KeyFactors: scram.KeyFactors{Salt: string(c.Salt), Iters: c.Iterations}, StoredKey: c.StoredKey, ServerKey: c.ServerKey,
		}, nil
	}
	server, err := scramHash(mechanism).NewServer(lookup)
	if err != nil {
		panic("BUG: a SCRAM server without a lookup: " + err.Error())
	}
	s.conversation = server.NewConversation()
	return s
}

// The same values as in credentials that kafka-configs creates.
const (
	fakeSaltBytes  = 24
	fakeIterations = 4096
)

// credential returns that of an unknown user. No password matches it.
func (s *Strangers) credential(mechanism, user string) ScramCredential {
	mac := hmac.New(sha256.New, s.Secret)
	mac.Write([]byte(mechanism + "\x00" + user))
	sum, size, iterations := mac.Sum(nil), scramHash(mechanism)().Size(), fakeIterations
	if n := uint64(len(s.Iterations)); n > 0 {
		iterations = s.Iterations[binary.BigEndian.Uint64(sum[fakeSaltBytes:])%n]
	}
	return ScramCredential{Salt: sum[:fakeSaltBytes], Iterations: iterations, StoredKey: make([]byte, size), ServerKey: make([]byte, size)}
}

// invalidCredentials is what Kafka says when a mechanism does not accept a message.
func invalidCredentials(mechanism string) string {
	return "Authentication failed during authentication due to invalid credentials with SASL mechanism " + mechanism
}

// Step processes a message from the client and returns the response. After the last step, user
// is the authenticated user. All errors have the same text.
func (s *ScramServer) Step(token []byte) (answer []byte, user string, err error) {
	refused := loginError(invalidCredentials(s.mechanism))
	if s.conversation.Username() == "" && strings.Contains(string(token), ",tokenauth=true") {
		return nil, "", refused // delegation tokens are not supported
	}
	text, err := s.conversation.Step(string(token))
	if err != nil {
		return nil, "", refused
	}
	name, onBehalf := s.conversation.Username(), s.conversation.AuthzID()
	switch {
	case name == "" || onBehalf != "" && onBehalf != name:
		return nil, "", refused
	case !s.conversation.Done():
		return []byte(text), "", nil
	case !s.conversation.Valid() || !s.known:
		return nil, "", refused
	}
	return []byte(text), name, nil
}

// ScramClient is the client's side of a SCRAM login.
type ScramClient struct{ conversation *scram.ClientConversation }

// NewScramClient starts a login.
func NewScramClient(mechanism, user, password string) (*ScramClient, error) {
	// Kafka stores user names and passwords as typed, without the normalisation of RFC 4013.
	client, err := scramHash(mechanism).NewClientUnprepped(user, password, "")
	if err != nil {
		return nil, err
	}
	return &ScramClient{client.NewConversation()}, nil
}

// maxIterations limits what a server can have a client compute. Kafka stores no credentials with
// more than 16,384; a million take half a second.
const maxIterations = 1_000_000

// Step processes the server's response, which is empty at first, and returns the next message.
// It returns nil when the server has proved that it knows the password too.
func (c *ScramClient) Step(answer []byte) ([]byte, error) {
	if _, count, ok := strings.Cut(string(answer), ",i="); ok {
		count, _, _ = strings.Cut(count, ",")
		if n, err := strconv.Atoi(count); err != nil || n > maxIterations {
			return nil, fmt.Errorf("the server wants %s iterations, at most %d are made", count, maxIterations)
		}
	}
	text, err := c.conversation.Step(string(answer))
	if err != nil {
		return nil, err
	}
	if c.conversation.Done() {
		return nil, nil
	}
	return []byte(text), nil
}
