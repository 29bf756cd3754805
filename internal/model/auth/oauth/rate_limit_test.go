package oauth

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
	"testing/synctest"
	"time"
)

// limitedProvider responds with status 429, and records when.
type limitedProvider struct {
	retryAfter string
	start      time.Time
	times      []time.Duration
}

func (p *limitedProvider) RoundTrip(*http.Request) (*http.Response, error) {
	p.times = append(p.times, time.Since(p.start))
	response := httptest.NewRecorder()
	response.Header().Set("Retry-After", p.retryAfter)
	response.WriteHeader(http.StatusTooManyRequests)
	return response.Result(), nil
}

func TestTokenRequestsWaitForRetryAfter(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name, retryAfter string
		valid            bool
		want             string
	}{
		{"within the deadline", "4", false, "[0s 4s 8s 18s 28s]"},
		{"without the header", "", false, "[0s 1s 3s 6s 9s 19s 29s]"},
		{"beyond the deadline", "15", false, "[0s 20s]"},
		{"with a valid token", "4", true, "[0s 10s 20s]"},
	} {
		synctest.Test(t, func(t *testing.T) {
			provider := &limitedProvider{retryAfter: tc.retryAfter, start: time.Now()}
			tokens := NewTokens(TokensConfig{
				URL: &url.URL{Scheme: "http", Host: "provider"}, Client: &Client{http.Client{Transport: provider}},
				RetryBackoff: time.Second, RetryBackoffMax: 3 * time.Second, Now: time.Now,
			})
			if tc.valid {
				tokens.token, tokens.expires = "old", time.Now().Add(time.Hour)
			}

			for range 3 {
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				if _, err := tokens.Token(ctx); (err == nil) != tc.valid {
					t.Errorf("%s: Token returned %v", tc.name, err)
				}
				cancel()
				time.Sleep(10 * time.Second)
			}
			if got := fmt.Sprint(provider.times); got != tc.want {
				t.Errorf("%s: requests at %s, want %s", tc.name, got, tc.want)
			}
		})
	}
}

func TestKeyRequestsWaitForRetryAfter(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		provider := &limitedProvider{retryAfter: "25", start: time.Now()}
		client := &Client{http.Client{Transport: provider}}
		keys := OpenKeys(KeysConfig{
			Read: func(ctx context.Context) ([]byte, error) {
				return client.Get(ctx, &url.URL{Scheme: "http", Host: "provider"})
			},
			RetryBackoff: time.Second, RetryBackoffMax: time.Second, Log: slog.New(slog.DiscardHandler),
		})
		time.Sleep(time.Minute)
		keys.Close()
		if got, want := fmt.Sprint(provider.times), "[0s 25s 50s]"; got != want {
			t.Errorf("requests at %s, want %s", got, want)
		}
	})
}
