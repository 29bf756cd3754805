package awscreds

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
)

// issuer is a source of keys that last an hour. They are called KEY1, KEY2 and so on.
type issuer struct {
	name          string
	failing       atomic.Bool
	calls, issued atomic.Int64
}

func (i *issuer) fetch() (aws.Credentials, error) {
	i.calls.Add(1)
	if i.failing.Load() {
		return aws.Credentials{}, ErrNotFound
	}
	id := fmt.Sprint("KEY", i.issued.Add(1))
	return aws.Credentials{AccessKeyID: id, SecretAccessKey: "s", Source: i.name, CanExpire: true, Expires: time.Now().Add(time.Hour)}, nil
}

func expectKey(t *testing.T, cache *Cache, want string) {
	t.Helper()
	if keys, err := cache.Keys(t.Context()); keys.AccessKeyID != want || err != nil {
		t.Fatalf("got the key %q and the error %v, want %s", keys.AccessKeyID, err, want)
	}
}

func TestKeysAreRenewedBeforeTheyExpire(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		cache := &Cache{fetch: new(issuer).fetch}
		expectKey(t, cache, "KEY1")
		time.Sleep(47 * time.Minute)
		expectKey(t, cache, "KEY1")
		time.Sleep(2 * time.Minute)
		expectKey(t, cache, "KEY2")
	})
}

func TestValidKeysSurviveRepeatedFailures(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		source := new(issuer)
		cache := &Cache{fetch: source.fetch}
		expectKey(t, cache, "KEY1")

		source.failing.Store(true)
		for range 3600 {
			expectKey(t, cache, "KEY1")
			time.Sleep(time.Second)
		}
		if calls := source.calls.Load(); calls < 10 || calls > 40 {
			t.Errorf("the source was asked %d times, want 10 to 40", calls)
		}
		if _, err := cache.Keys(t.Context()); !errors.Is(err, ErrNotFound) {
			t.Errorf("after the keys have expired: %v", err)
		}

		source.failing.Store(false)
		expectKey(t, cache, "KEY2")
	})
}

func TestInstanceKeysOutlastAnOutageOfTheMetadataService(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		source := &issuer{name: ec2rolecreds.ProviderName}
		cache := &Cache{fetch: source.fetch}
		expectKey(t, cache, "KEY1")

		source.failing.Store(true)
		time.Sleep(2 * time.Hour)
		expectKey(t, cache, "KEY1")

		source.failing.Store(false)
		time.Sleep(time.Second)
		expectKey(t, cache, "KEY2")
	})
}

func TestHungRenewalDelaysOnlyCallersWithoutValidKeys(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		source, turns := new(issuer), make(chan struct{}, 1)
		cache := &Cache{fetch: func() (aws.Credentials, error) {
			<-turns
			return source.fetch()
		}}
		turns <- struct{}{}
		expectKey(t, cache, "KEY1")

		time.Sleep(50 * time.Minute)
		began := time.Now()
		expectKey(t, cache, "KEY1")
		expectKey(t, cache, "KEY1")
		if waited := time.Since(began); waited != renewalWait {
			t.Errorf("two callers waited for %v, want %v", waited, renewalWait)
		}

		time.Sleep(10 * time.Minute)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if _, err := cache.Keys(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("after the keys have expired: %v", err)
		}

		close(turns)
		synctest.Wait()
		expectKey(t, cache, "KEY2")
	})
}

func TestOnlyAProcessIsTrustedWithKeysThatDoNotExpire(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{processcreds.ProviderName: "KEY1", "SharedConfigCredentials: file": "KEY2"} {
		synctest.Test(t, func(t *testing.T) {
			source := &issuer{name: name}
			cache := &Cache{fetch: func() (aws.Credentials, error) {
				keys, err := source.fetch()
				keys.CanExpire, keys.Expires = false, time.Time{}
				return keys, err
			}}
			expectKey(t, cache, "KEY1")
			expectKey(t, cache, "KEY1")
			time.Sleep(1000 * time.Hour)
			expectKey(t, cache, want)
		})
	}
}
