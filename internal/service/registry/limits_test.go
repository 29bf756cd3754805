package registry_test

import (
	"fmt"
	"io"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/registry"
)

func TestOneUserCannotFillTheRegistry(t *testing.T) {
	t.Parallel()
	k := startCluster(t)
	small := func(o *registry.Options) { o.Authenticate, o.Stored = checkPassword, fair.NewStateBudget(640<<10) }
	large := body(`{"type":"int","x":"` + strings.Repeat("x", 100_000) + `"}`)
	mallory := k.registry(small).as("mallory", "pw")
	for i := range 4 {
		mallory.has(fmt.Sprintf("POST /subjects/m%d/versions", i), large)
	}
	mallory = k.registry(small).as("mallory", "pw") // the share holds on another node, and after a restart
	mallory.fails("POST /subjects/m4/versions", large, 42205, "User:mallory has used up its share")
	mallory.fails("PUT /config/m4", `{"compatibilityGroup":"`+strings.Repeat("x", 100_000)+`"}`, 42205, "share")
	mallory.has("POST /subjects/m0/versions", large)
	mallory.has("DELETE /subjects/m0", "")
	mallory.fails("POST /subjects/m4/versions", large, 42205, "share")
	mallory.has("DELETE /subjects/m0?permanent=true", "")
	mallory.has("POST /subjects/m4/versions", large)
	mallory.as("alice", "pw").has("POST /subjects/a/versions", large)
}

func TestOneUserCannotHoldAllBodiesOrParsers(t *testing.T) {
	t.Parallel()
	release := make(chan struct{})
	var parsing atomic.Int32
	r := startCluster(t).registry(func(o *registry.Options) {
		o.Authenticate = checkPassword
		o.Authorize = func(q auth.Request) bool {
			if q.Name == "slow" { // references are resolved in the parser slot
				parsing.Add(1)
				<-release
			}
			return true
		}
	})
	var requests sync.WaitGroup
	defer requests.Wait()
	defer close(release)
	mallory := r.as("mallory", "pw")
	for range 10 {
		requests.Go(func() {
			mallory.do("POST /subjects/m", body(`"int"`, `"references":[{"name":"n","subject":"slow","version":1}]`))
		})
		unfinished, sender := io.Pipe()
		defer sender.Close()
		req := httptest.NewRequest("POST", "http://localhost/", unfinished)
		mallory.prepare(req)
		requests.Go(func() { r.ServeHTTP(httptest.NewRecorder(), req) })
		sender.Write(make([]byte, 32<<10))
	}
	waittest.Until(t, "a parser is blocked", func() bool { return parsing.Load() > 0 })
	r.as("alice", "pw").has("POST /subjects/a/versions", body(`{"type":"int","x":"`+strings.Repeat("x", 40_000)+`"}`))
	if n := parsing.Load(); n != 1 {
		t.Errorf("one user has %d parsers", n)
	}
}

func TestCompressedHistoryIsLoadedInParts(t *testing.T) {
	t.Parallel()
	k := startCluster(t)
	r := k.registry()
	const count = 20 // together, more than is decoded at once
	for i := range count {
		r.has(fmt.Sprint("PUT /config/s", i), `{"compatibilityGroup":"`+strings.Repeat("x", 950_000)+`"}`)
	}
	r.register("last", avro("a"), 1, 1)
	loaded := k.registry()
	loaded.is("GET /subjects", "", `["last"]`)
	if got, want := loaded.Counts(), r.Counts(); got != want {
		t.Errorf("loaded %+v, want %+v", got, want)
	}
}
