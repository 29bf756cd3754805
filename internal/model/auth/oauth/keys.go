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

	"github.com/brolga-io/brolga/internal/base/sched"
)

// KeysConfig configures Keys. The fields are named after sasl.oauthbearer.jwks.endpoint.*.
type KeysConfig struct {
	Read                          func(context.Context) ([]byte, error) // fetches the content of the URL
	Name                          string                                // the URL, for log messages
	Refresh                       time.Duration                         // refresh.ms
	RetryBackoff, RetryBackoffMax time.Duration
	Log                           *slog.Logger
}

// Keys holds the public keys of an identity provider (a JWKS, RFC 7517). They are fetched again after Refresh, and
// early when a token refers to an unknown key.
type Keys struct {
	cfg        KeysConfig
	current    atomic.Pointer[[]jose.JSONWebKey]
	refreshNow chan struct{} // capacity 1

	stop context.CancelFunc
	done sync.WaitGroup
}

// minFetchInterval is the minimum time between successful fetches, so that tokens with random key IDs cannot flood
// the provider.
const minFetchInterval = 10 * time.Second

// OpenKeys fetches the keys once, so that they are normally available before the first client connects, and starts the
// goroutine that refreshes them. If the provider is unreachable, the error is logged and the fetch is retried; until it
// succeeds, all tokens are rejected.
func OpenKeys(cfg KeysConfig) *Keys {
	ctx, stop := context.WithCancel(context.Background())
	k := &Keys{cfg: cfg, refreshNow: make(chan struct{}, 1), stop: stop}
	k.current.Store(&[]jose.JSONWebKey{})

	err := k.fetch(ctx) // run logs the error and retries
	k.done.Go(func() { k.run(ctx, err) })
	return k
}

// Close aborts any fetch in progress and stops the goroutine.
func (k *Keys) Close() {
	k.stop()
	k.done.Wait()
}

// Find returns the keys with the given ID, or all keys for "". An unknown ID triggers an early refresh.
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
		sched.Notify(k.refreshNow)
	}
	return found
}

// run refreshes the keys until ctx is done. fetchErr is the error of the previous fetch.
func (k *Keys) run(ctx context.Context, fetchErr error) {
	backoff := sched.Backoff{Min: k.cfg.RetryBackoff, Max: k.cfg.RetryBackoffMax}
	for {
		wait := max(k.cfg.Refresh, minFetchInterval)
		refreshNow := k.refreshNow
		if fetchErr != nil {
			k.cfg.Log.Warn("Failed to fetch the identity provider's keys; retrying", "url", k.cfg.Name, "err", fetchErr)
			wait = max(backoff.Next(), retryAfter(fetchErr))
			refreshNow = nil // an unknown key ID does not shorten the backoff
		} else {
			backoff.Reset()
		}

		// An early refresh can interrupt only the part of the wait that exceeds minFetchInterval.
		minWait := min(wait, minFetchInterval)
		if sched.Sleep(ctx, minWait) != nil {
			return
		}
		select {
		case <-time.After(wait - minWait):
		case <-refreshNow:
		case <-ctx.Done():
			return
		}
		fetchErr = k.fetch(ctx)
	}
}

// fetch replaces the keys. On error it keeps the current ones.
func (k *Keys) fetch(ctx context.Context) error {
	content, err := k.cfg.Read(ctx)
	if err != nil {
		return err
	}

	keys, err := parseKeys(content, func(id string, cause error) {
		k.cfg.Log.Warn("Skipping an unusable key of the identity provider", "url", k.cfg.Name, "kid", id, "err", cause)
	})
	if err != nil {
		return err
	}
	k.current.Store(&keys)
	return nil
}

// minRSABits is the smallest RSA key that Kafka accepts (RFC 7518, section 3.3).
const minRSABits = 2048

// parseKey parses a JWK. Like Kafka it accepts padded base64 and does not check the optional certificate and thumbprints.
func parseKey(fields map[string]any) (key jose.JSONWebKey, err error) {
	// The x5* fields are the certificate and its thumbprints. n and e hold an RSA key, and x and y a point on a curve.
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
		err = errors.New("not a public key")
	case isRSA && public.N.BitLen() < minRSABits:
		err = fmt.Errorf("an RSA key must have at least %d bits", minRSABits)
	}
	return key, err
}

// parseKeys parses a JWKS and returns the keys that can verify signatures. Symmetric keys and encryption keys are omitted, and
// unusable keys are reported to the callback.
func parseKeys(content []byte, skipped func(id string, cause error)) ([]jose.JSONWebKey, error) {
	var set struct{ Keys []any }
	if err := json.Unmarshal(content, &set); err != nil {
		return nil, fmt.Errorf("invalid JWKS: %w", err)
	}

	var keys []jose.JSONWebKey
	for _, entry := range set.Keys {
		fields, _ := entry.(map[string]any)
		if fields["use"] == "enc" {
			continue // providers routinely publish such keys
		}
		if key, err := parseKey(fields); err != nil {
			id, _ := fields["kid"].(string)
			skipped(id, err)
		} else {
			keys = append(keys, key)
		}
	}

	if len(keys) == 0 {
		return nil, errors.New("the JWKS contains no public signing key")
	}
	return keys, nil
}
