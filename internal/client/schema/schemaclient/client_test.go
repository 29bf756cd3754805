package schemaclient

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/client/schema"
)

// slowRegistry responds with a schema once it is closed.
type slowRegistry chan struct{}

func (ready slowRegistry) RoundTrip(r *http.Request) (*http.Response, error) {
	select {
	case <-ready:
		return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(`{"schema":"\"int\""}`))}, nil
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}

func TestConcurrentCallersShareASchema(t *testing.T) {
	for _, firstGivesUp := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			ready := make(slowRegistry)
			client, err := New(Options{URLs: []string{"http://registry"}, Transport: ready, Now: time.Now})
			if err != nil {
				t.Fatal(err)
			}
			firstCtx, cancel := context.WithCancel(t.Context())
			defer cancel()
			var got [2]*schema.Schema
			for i, ctx := range []context.Context{firstCtx, t.Context()} {
				go func() { got[i], _ = client.Schema(ctx, schema.ID{Number: 1}, "") }()
				synctest.Wait()
			}
			if firstGivesUp {
				cancel()
				synctest.Wait()
			}
			close(ready)
			synctest.Wait()
			if got[1] == nil {
				t.Errorf("the second caller gets no schema (the first gives up: %t)", firstGivesUp)
			}
			if !firstGivesUp && got[0] != got[1] {
				t.Errorf("the callers get %p and %p, want the same schema", got[0], got[1])
			}
		})
	}
}
