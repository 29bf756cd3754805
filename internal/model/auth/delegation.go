package auth

import (
	"crypto/hmac"
	"crypto/sha512"
	"encoding/base64"
	"strings"
	"sync"
)

// TokenHMAC returns the HMAC of a delegation token (KIP-48): HMAC-SHA512 of its ID under delegation.token.secret.key. Its
// base64 encoding is the token's SCRAM password.
func TokenHMAC(secret, tokenID string) []byte {
	mac := hmac.New(sha512.New, []byte(secret))
	mac.Write([]byte(tokenID))
	return mac.Sum(nil)
}

// maxTokenCredentials limits the size of a TokenCredentials cache.
const maxTokenCredentials = 10_000

// TokenCredentials derives the SCRAM credentials of delegation tokens. It caches them, because a derivation takes
// milliseconds and happens before the client has authenticated. The zero value is ready to use, and it is safe for
// concurrent use.
type TokenCredentials struct {
	mu     sync.Mutex
	cached map[tokenCredentialKey]ScramCredential
}

type tokenCredentialKey struct{ mechanism, password string }

// Get returns the credential of a token. The caller must have checked that the token exists.
func (t *TokenCredentials) Get(secret, tokenID, mechanism string) (ScramCredential, error) {
	key := tokenCredentialKey{mechanism, base64.StdEncoding.EncodeToString(TokenHMAC(secret, tokenID))}

	t.mu.Lock()
	credential, ok := t.cached[key]
	t.mu.Unlock()
	if ok {
		return credential, nil
	}

	// The lock is not held during the slow derivation. Concurrent callers may each derive a credential, and all of them are valid.
	credential, err := NewScramCredential(mechanism, key.password)
	if err != nil {
		return credential, err
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	if t.cached == nil || len(t.cached) >= maxTokenCredentials {
		t.cached = map[tokenCredentialKey]ScramCredential{}
	}
	t.cached[key] = credential
	return credential, nil
}

// requestsTokenAuth reports whether a client's first SCRAM message has the extension tokenauth=true. As in Kafka, the value
// is not case-sensitive and the last occurrence counts.
func requestsTokenAuth(clientFirst string) bool {
	const fixedFields = 4 // channel binding flag, authorization ID, user and nonce
	requested, i := false, 0
	for field := range strings.SplitSeq(clientFirst, ",") {
		if value, ok := strings.CutPrefix(field, "tokenauth="); ok && i >= fixedFields {
			requested = strings.EqualFold(value, "true")
		}
		i++
	}
	return requested
}

// AcceptDelegationTokens lets a SCRAM client authenticate with a delegation token, which find looks up by ID. It must be
// called before the first step, and has no effect on other mechanisms.
func (x *Exchange) AcceptDelegationTokens(find ScramLookup) {
	if x.scram != nil {
		x.scram.findToken = find
	}
}

// UsesDelegationToken reports whether the client presented a delegation token. If so, the user that Step returns is the
// ID of the token, not a user name.
func (x *Exchange) UsesDelegationToken() bool { return x.scram != nil && x.scram.tokenAuth }

// InvalidCredentials returns the error of a failed authentication with a SCRAM mechanism.
func InvalidCredentials(mechanism string) error { return loginError(invalidCredentials(mechanism)) }
