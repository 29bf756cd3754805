package oauth

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-jose/go-jose/v4"
)

// TestKeysAreRenewed verifies that keys are fetched after refresh.ms, early (but rate-limited) for an unknown key ID,
// and repeatedly while the provider is down.
func TestKeysAreRenewed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		var fetches []time.Duration // guarded by mu
		var broken atomic.Bool
		var ids atomic.Int32
		began := time.Now()
		broken.Store(true)
		ids.Store(1)
		k := OpenKeys(KeysConfig{
			Refresh: time.Minute, RetryBackoff: 100 * time.Millisecond, RetryBackoffMax: 300 * time.Millisecond, Log: slog.New(slog.DiscardHandler),
			Read: func(context.Context) ([]byte, error) {
				mu.Lock()
				fetches = append(fetches, time.Since(began))
				mu.Unlock()
				if broken.Load() {
					return nil, errors.New("no answer")
				}
				var set jose.JSONWebKeySet
				for i := range ids.Load() {
					set.Keys = append(set.Keys, jose.JSONWebKey{Key: ed25519.NewKeyFromSeed(make([]byte, 32)).Public(), KeyID: fmt.Sprint(i)})
				}
				return json.Marshal(set)
			},
		})
		defer k.Close()
		expect := func(after time.Duration, want ...time.Duration) {
			t.Helper()
			time.Sleep(after)
			synctest.Wait()
			mu.Lock()
			defer mu.Unlock()
			if fmt.Sprint(fetches) != fmt.Sprint(want) {
				t.Errorf("fetches after %v, want %v", fetches, want)
			}
			fetches = nil
		}
		const ms = time.Millisecond
		expect(750*ms, 0, 100*ms, 300*ms, 600*ms)
		broken.Store(false)
		expect(time.Second, 900*ms) // the key is now available
		if len(k.Find("0")) != 1 || len(k.Find("")) != 1 {
			t.Error("the key is not found")
		}
		ids.Store(2)
		for range 100 {
			if k.Find("1") != nil {
				t.Error("a key is found before it is fetched")
			}
		}
		expect(11*time.Second, 10900*ms)
		if k.Find("1") == nil {
			t.Error("the new key is not found")
		}
		expect(time.Minute, 70900*ms)
		broken.Store(true)
		expect(time.Minute, 130900*ms, 131*time.Second, 131200*ms, 131500*ms, 131800*ms, 132100*ms, 132400*ms, 132700*ms)
		if k.Find("1") == nil {
			t.Error("the keys are gone because the provider does not answer")
		}
	})
}

func TestUnusableKeysAreSkipped(t *testing.T) {
	modulus := func(bits int) string { return base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{0xff}, bits/8)) }
	set := `{"keys":[7,{"kid":"other","kty":"XYZ"},{"kid":"short","kty":"RSA","e":"AQAB","n":"` + modulus(1024) +
		`"},{"kid":"padded","kty":"RSA","e":"AQAB","x5t":"odd","n":"` + modulus(2048) + `"}]}`
	var skipped []string
	keys, err := parseKeys([]byte(set), func(id string, _ error) { skipped = append(skipped, id) })
	if err != nil {
		t.Fatal(err)
	}
	if len(keys) != 1 {
		t.Errorf("got %d keys, want 1", len(keys))
	} else if keys[0].KeyID != "padded" {
		t.Errorf("got key %q, want padded", keys[0].KeyID)
	}
	if len(skipped) != 3 {
		t.Errorf("skipped the keys %q, want 3", skipped)
	}
}
