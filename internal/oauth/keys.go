package oauth

import (
	"context"
	"crypto/rsa"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-jose/go-jose/v4"
)

// KeysConfig configures Keys. The fields are named after sasl.oauthbearer.jwks.endpoint.….
type KeysConfig struct {
	Read                          func(context.Context) ([]byte, error) // what url has
	Name                          string                                // of url, for the log
	Refresh                       time.Duration                         // refresh.ms
	RetryBackoff, RetryBackoffMax time.Duration
	Log                           *slog.Logger
}

// Keys holds the public keys of an identity provider (a JWKS, RFC 7517). They are fetched again
// after Refresh, and soon after a token has named an unknown key.
type Keys struct {
	cfg     KeysConfig
	current atomic.Pointer[[]jose.JSONWebKey]
	hurry   chan struct{} // capacity 1

	stop context.CancelFunc
	done sync.WaitGroup
}

// leastBetweenFetches is the shortest time between two fetches. Tokens with invented key ids cannot
// cause more.
const leastBetweenFetches = 10 * time.Second

// OpenKeys fetches the keys once, so that they are usually there before the first client, and
// starts the goroutine that renews them. If the provider cannot be reached, this is logged and
// tried again; until then all tokens are refused.
func OpenKeys(cfg KeysConfig) *Keys {
	ctx, stop := context.WithCancel(context.Background())
	k := &Keys{cfg: cfg, hurry: make(chan struct{}, 1), stop: stop}
	k.current.Store(&[]jose.JSONWebKey{})
	err := k.fetch(ctx)
	k.done.Go(func() { k.run(ctx, err) })
	return k
}

// Close ends a running fetch and the goroutine.
func (k *Keys) Close() {
	k.stop()
	k.done.Wait()
}

// Find returns the keys with an id, or all of them for "". If there is none, the keys are fetched
// soon.
func (k *Keys) Find(id string) []jose.JSONWebKey {
	all := *k.current.Load()
	if id == "" {
		return all
	}
	var found []jose.JSONWebKey
	for _, key := range all {
		if key.KeyID == id {
			found = append(found, key)
		}
	}
	if found == nil {
		select {
		case k.hurry <- struct{}{}:
		default:
		}
	}
	return found
}

// run fetches the keys again and again. failed is the result of the last fetch.
func (k *Keys) run(ctx context.Context, failed error) {
	backoff := k.cfg.RetryBackoff
	for {
		wait, hurry := max(k.cfg.Refresh, leastBetweenFetches), k.hurry
		if failed != nil {
			k.cfg.Log.Warn("The identity provider's keys cannot be fetched: new ones are unknown", "url", k.cfg.Name, "err", failed)
			wait, hurry = backoff, nil
			backoff = min(2*backoff, k.cfg.RetryBackoffMax)
		} else {
			backoff = k.cfg.RetryBackoff
		}
		least := time.NewTimer(min(wait, leastBetweenFetches))
		if !await(ctx, least, nil) || !await(ctx, time.NewTimer(wait-min(wait, leastBetweenFetches)), hurry) {
			return
		}
		failed = k.fetch(ctx)
	}
}

// await returns true when the timer fires or something arrives, and false when ctx ends.
func await(ctx context.Context, timer *time.Timer, early <-chan struct{}) bool {
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-early:
	case <-ctx.Done():
		return false
	}
	return true
}

// fetch replaces the keys. After an error the old ones stay.
func (k *Keys) fetch(ctx context.Context) error {
	content, err := k.cfg.Read(ctx)
	if err != nil {
		return err
	}
	keys, err := parseKeys(content, func(id string, why error) {
		k.cfg.Log.Warn("Skipping a key of the identity provider", "url", k.cfg.Name, "kid", id, "err", why)
	})
	if err == nil {
		k.current.Store(&keys)
	}
	return err
}

// ParseKeys reads a JWKS and returns the keys that can check signatures. Others, such as secret
// ones and those for encryption, are left out.
func ParseKeys(content []byte) ([]jose.JSONWebKey, error) {
	return parseKeys(content, func(string, error) {})
}

// minRSABits is the smallest RSA key that Kafka accepts (RFC 7518, section 3.3).
const minRSABits = 2048

// parseKey parses a JWK. Like Kafka it accepts padded base64 and does not check the optional certificate and thumbprints.
func parseKey(fields map[string]any) (key jose.JSONWebKey, err error) {
	maps.DeleteFunc(fields, func(name string, _ any) bool { return strings.HasPrefix(name, "x5") })
	for _, name := range []string{"n", "e", "x", "y"} {
		if text, ok := fields[name].(string); ok {
			fields[name] = strings.NewReplacer("+", "-", "/", "_", "=", "").Replace(text)
		}
	}
	text, err := json.Marshal(fields)
	if err == nil {
		err = key.UnmarshalJSON(text)
	}
	switch public, isRSA := key.Key.(*rsa.PublicKey); {
	case err != nil:
	case !key.IsPublic():
		err = errors.New("it is not a public key")
	case isRSA && public.N.BitLen() < minRSABits:
		err = fmt.Errorf("an RSA key must have at least %d bits", minRSABits)
	}
	return key, err
}

func parseKeys(content []byte, skipped func(id string, why error)) ([]jose.JSONWebKey, error) {
	var set struct{ Keys []any }
	if err := json.Unmarshal(content, &set); err != nil {
		return nil, fmt.Errorf("not a JWKS: %w", err)
	}
	var keys []jose.JSONWebKey
	for _, entry := range set.Keys {
		fields, _ := entry.(map[string]any)
		if fields["use"] == "enc" {
			continue // providers publish these routinely
		}
		if key, err := parseKey(fields); err != nil {
			id, _ := fields["kid"].(string)
			skipped(id, err)
		} else {
			keys = append(keys, key)
		}
	}
	if len(keys) == 0 {
		return nil, errors.New("the JWKS has no public key for signatures")
	}
	return keys, nil
}
