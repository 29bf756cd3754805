// Package awscreds finds the AWS credentials of this process, for S3 and for Amazon MSK, and renews them before they expire.
//
// AWS's SDK obtains the keys. This package selects their source, because the SDK falls back to the machine's role if a profile is
// unusable. It also caches them, because the SDK's cache discards valid keys when STS rejects a renewal, and does not renew those of a
// credential_process before they expire.
package awscreds

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
	"golang.org/x/sync/singleflight"
)

// ErrNotFound means that the selected source has no credentials.
var ErrNotFound = errors.New("no credentials were found")

const (
	// renewalWait is how long a caller that could use the current keys waits for new ones.
	renewalWait = 250 * time.Millisecond
	// minRenewalDelay is the least time between two attempts to replace valid keys.
	minRenewalDelay = time.Second
)

// Cache holds the current keys. It is safe for concurrent use.
type Cache struct {
	fetch   func() (aws.Credentials, error) // is never called concurrently
	renewal singleflight.Group

	mu      sync.Mutex
	keys    aws.Credentials
	renewAt time.Time
}

// New returns the credentials of a profile. If profile is empty, they come from the environment variables, the profile in AWS_PROFILE,
// the default profile or an IAM role (web identity, container or instance), in that order. A profile that fails is never replaced by a
// later source. region selects the STS endpoint if AWS's own settings do not, and may be empty. New reads nothing.
func New(profile, region string) *Cache {
	return &Cache{fetch: (&source{profile: profile, region: region}).fetch}
}

// Keys returns the current keys. It fails only if there are no valid ones, with ErrNotFound or the error of ctx.
func (c *Cache) Keys(ctx context.Context) (aws.Credentials, error) {
	c.mu.Lock()
	keys, due := c.keys, !time.Now().Before(c.renewAt)
	if due { // the next attempt, in case this one fails
		c.renewAt = time.Now().Add(max(time.Until(keys.Expires)/5, minRenewalDelay))
	}
	c.mu.Unlock()

	valid := keys.HasKeys() && !keys.Expired()
	if valid && !due {
		return keys, nil
	}

	var timeout <-chan time.Time
	if valid {
		timeout = time.After(renewalWait)
	}
	select {
	case result := <-c.renewal.DoChan("", c.renew):
		return result.Val.(aws.Credentials), result.Err
	case <-timeout:
		return keys, nil
	case <-ctx.Done():
		return keys, fmt.Errorf("%w in time: %w", ErrNotFound, ctx.Err())
	}
}

// renew fetches new keys. If that fails, it returns the current ones for as long as they are valid.
func (c *Cache) renew() (any, error) {
	keys, err := c.fetch()

	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case err == nil:
		c.keys = keys
		c.renewAt = time.Now().Add(max(lifetime(keys)/5*4, minRenewalDelay))
	case c.keys.Source == ec2rolecreds.ProviderName && c.keys.Expired():
		// The SDK reports at most an hour for an instance's keys, and AWS accepts them for longer while the metadata service is down.
		c.keys.Expires = time.Now().Add(time.Minute)
	case !c.keys.HasKeys() || c.keys.Expired():
		return keys, err
	}
	return c.keys, nil
}

// lifetime returns how long keys can be relied on.
func lifetime(keys aws.Credentials) time.Duration {
	switch {
	case keys.CanExpire:
		return time.Until(keys.Expires)
	case keys.Source == processcreds.ProviderName:
		return math.MaxInt64
	}
	return 0 // another program may replace the keys in a file, which does not say when they expire
}
