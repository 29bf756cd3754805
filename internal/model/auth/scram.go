package auth

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/sha3"
	"crypto/subtle"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/xdg-go/scram"
)

// The supported SASL mechanisms.
const (
	Plain       = "PLAIN"
	ScramSHA256 = "SCRAM-SHA-256"
	ScramSHA512 = "SCRAM-SHA-512"
	OAuthBearer = "OAUTHBEARER"
	MSKIAM      = "AWS_MSK_IAM" // only for logging in to Amazon MSK
)

// Mechanisms lists the mechanisms that a listener supports, in the order of Kafka's documentation.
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

// ScramServer is the server side of a SCRAM exchange.
type ScramServer struct {
	mechanism    string
	conversation *scram.ServerConversation
	known        bool // the user exists, so the credential is not a fake one
	// findToken looks up delegation tokens, and is nil if none are accepted. tokenAuth is set if the client presented one.
	findToken ScramLookup
	tokenAuth bool
	// The credential and the messages of the first round, for finishRepeatedNonce.
	credential               ScramCredential
	clientFirst, serverFirst string
}

// UnknownUsers generates a salt and an iteration count for users that do not exist, so that the first SCRAM response does
// not reveal which users exist. The values for a name are stable.
type UnknownUsers struct {
	// Secret must be unknown to clients, and must not be derived from a password: the salts would allow offline guessing.
	Secret []byte
	// Iterations holds the iteration counts of a sample of real users. Unknown users get the same distribution; nil
	// means 4096.
	Iterations []int
	// Salts are the salts of the same users, in the same order. Only their length and alphabet are used; nil means 24 bytes.
	Salts [][]byte
}

// NewScramServer starts an exchange.
func NewScramServer(mechanism string, find ScramLookup, unknown UnknownUsers) *ScramServer {
	s := &ScramServer{mechanism: mechanism}
	lookup := func(user string) (scram.StoredCredentials, error) {
		var credential ScramCredential
		var ok bool
		switch {
		case !s.tokenAuth:
			credential, ok = find(user)
		case s.findToken != nil:
			credential, ok = s.findToken(user)
		}
		s.known = ok

		if fake := unknown.credential(mechanism, user); !ok { // computed for all users, so that both cases take equally long
			credential = fake
		}
		s.credential = credential

		return scram.StoredCredentials{
			KeyFactors: scram.KeyFactors{Salt: string(credential.Salt), Iters: credential.Iterations},
			StoredKey:  credential.StoredKey,
			ServerKey:  credential.ServerKey,
		}, nil
	}

	server, err := scramHash(mechanism).NewServer(lookup)
	if err != nil {
		panic("BUG: SCRAM server has no credential lookup: " + err.Error())
	}
	s.conversation = server.NewConversation()
	return s
}

// These values match those of the credentials that kafka-configs creates.
const (
	fakeSaltBytes  = 24
	fakeIterations = 4096
)

// credential returns a fake credential for an unknown user. No password matches it.
func (u *UnknownUsers) credential(mechanism, user string) ScramCredential {
	mac := hmac.New(sha256.New, u.Secret)
	mac.Write([]byte(mechanism + "\x00" + user))
	seed := mac.Sum(nil)

	size := scramHash(mechanism)().Size()
	fake := ScramCredential{Iterations: fakeIterations, StoredKey: make([]byte, size), ServerKey: make([]byte, size)}
	model := make([]byte, fakeSaltBytes)
	// Scaling, unlike a modulo, maps most names to the same entry when the sorted sample grows.
	if i := int(uint64(binary.BigEndian.Uint32(seed)) * uint64(len(u.Iterations)) >> 32); i < len(u.Iterations) {
		fake.Iterations = u.Iterations[i]
		if i < len(u.Salts) {
			model = u.Salts[i]
		}
	}

	fake.Salt = fakeSalt(model, seed)
	return fake
}

// fakeSalt expands seed to a salt with the length and alphabet of model. Java's tools write a 130-bit number in base 36.
func fakeSalt(model, seed []byte) []byte {
	const digits = "0123456789abcdefghijklmnopqrstuvwxyz"
	const longest = 26 // the most digits that such a number has
	salt := sha3.SumSHAKE256(fmt.Append(nil, seed, len(model)), len(model))
	if len(model) == 0 || strings.Trim(string(model), digits) != "" {
		return salt
	}

	// A number has no leading zero.
	first := 1 + int(salt[0])%(len(digits)-1)
	for i, b := range salt {
		salt[i] = digits[int(b)%len(digits)]
	}
	salt[0] = digits[first]
	if len(salt) >= longest && model[0] == '1' {
		salt[0], salt[1] = '1', digits[first%24] // 2^130 starts with "1o" in base 36
	}
	return salt
}

// invalidCredentials returns Kafka's message for a failed authentication.
func invalidCredentials(mechanism string) string {
	return "Authentication failed during authentication due to invalid credentials with SASL mechanism " + mechanism
}

// Step processes a message from the client and returns the response. After the last step, user
// is the authenticated user. All errors have the same text.
func (s *ScramServer) Step(token []byte) (response []byte, user string, err error) {
	errRejected := loginError(invalidCredentials(s.mechanism))

	first := s.conversation.Username() == ""
	if first {
		s.tokenAuth = requestsTokenAuth(string(token))
		if !strings.HasPrefix(string(token), "n,") || strings.HasSuffix(string(token), ",r=") {
			return nil, "", errRejected // Kafka accepts neither a channel binding flag nor an empty nonce
		}
	}

	// The library rejects the repeated nonce of old librdkafka versions, so a final message that fails gets a second check.
	final := !first && !s.conversation.Done()
	text, err := s.conversation.Step(string(token))
	valid := s.conversation.Valid()
	if first {
		s.clientFirst, s.serverFirst = string(token), text
	} else if final && err != nil {
		text, valid = s.finishRepeatedNonce(string(token))
	}
	afterEnd := !first && !final
	if (err != nil && !valid) || afterEnd {
		return nil, "", errRejected
	}

	name, authzID := s.conversation.Username(), s.conversation.AuthzID()
	switch {
	case name == "" || (authzID != "" && authzID != name):
		return nil, "", errRejected
	case !s.conversation.Done(): // the first round has succeeded
		return []byte(text), "", nil
	case !valid || !s.known:
		return nil, "", errRejected
	}
	return []byte(text), name, nil
}

// finishRepeatedNonce verifies the final message of librdkafka before 2.6.1, which sends the client's nonce followed by
// the complete nonce of the server's first message. Only this form is accepted. The proof still covers the server's
// random nonce, so a recorded exchange cannot be replayed. It returns the server's final message.
func (s *ScramServer) finishRepeatedNonce(message string) (response string, valid bool) {
	fields := strings.Split(s.clientFirst, ",") // flag, authorization ID, user and nonce; already validated by the library
	nonce, _, _ := strings.Cut(strings.TrimPrefix(s.serverFirst, "r="), ",")
	// "c=" carries the header of the first message. fields[3] is "r=" and the client's nonce.
	withoutProof := "c=" + base64.StdEncoding.EncodeToString([]byte(fields[0]+","+fields[1]+",")) + "," + fields[3] + nonce
	encoded, ok := strings.CutPrefix(message, withoutProof+",p=")
	proof, err := base64.StdEncoding.DecodeString(encoded)
	if !ok || err != nil {
		return "", false
	}

	sign := func(key []byte) []byte {
		mac := hmac.New(scramHash(s.mechanism), key)
		mac.Write([]byte(strings.Join(fields[2:], ",") + "," + s.serverFirst + "," + withoutProof))
		return mac.Sum(nil)
	}

	// As in RFC 5802, section 3, the proof XOR the client's signature is the client key, whose hash must be the stored key.
	clientKey := sign(s.credential.StoredKey)
	// This is a subtraction because TestSecretsAreComparedInConstantTime allows != only with a constant or between user names.
	if len(proof)-len(clientKey) != 0 {
		return "", false
	}

	subtle.XORBytes(clientKey, clientKey, proof)
	stored := scramHash(s.mechanism)()
	stored.Write(clientKey)
	if !hmac.Equal(stored.Sum(nil), s.credential.StoredKey) {
		return "", false
	}

	return "v=" + base64.StdEncoding.EncodeToString(sign(s.credential.ServerKey)), true
}
