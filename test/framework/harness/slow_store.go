package harness

import (
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
)

// SlowStore is an S3 server in memory that delays every request. Reads take longer than the console waits for a fetch, so that
// clients see empty responses.
type SlowStore struct {
	Endpoint string
	stalled  sync.RWMutex
}

// StoreURL is the storage.url of a SlowStore.
const StoreURL = "s3://brolga/test"

func startSlowStore(t testing.TB) *SlowStore {
	backend := s3mem.New()
	if err := backend.CreateBucket("brolga"); err != nil {
		t.Fatal(err)
	}
	s, s3 := new(SlowStore), gofakes3.New(backend).Server()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		delay := 20 * time.Millisecond
		if r.Header.Get("Range") != "" {
			delay = 300 * time.Millisecond
		}
		s.stalled.RLock()
		defer s.stalled.RUnlock()
		<-time.After(delay)
		s3.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	s.Endpoint = server.URL
	return s
}

// Stall makes the store accept requests without responding, until resume is called or the test ends.
func (s *SlowStore) Stall(t testing.TB) (resume func()) {
	s.stalled.Lock()
	resume = sync.OnceFunc(s.stalled.Unlock)
	t.Cleanup(resume)
	return resume
}

func (s *SlowStore) properties() []string {
	return []string{
		"storage.url=" + StoreURL, "storage.s3.endpoint=" + s.Endpoint, "storage.s3.region=us-east-1", "storage.s3.path.style=true",
		"storage.s3.access.key.id=test", "storage.s3.secret.access.key=test",
	}
}
