package restcatalog

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/service/registry"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

type hungWarehouse struct {
	Warehouse
	loads atomic.Int32
}

func (w *hungWarehouse) Load(ctx context.Context, _ string) (*iceberg.Table, error) {
	w.loads.Add(1)
	<-ctx.Done()
	return nil, errors.New("private details")
}

// The tests of launch/daemon cover the routes and their authorization.
func TestLoadsAreLimitedInNumberAndTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		warehouse := &hungWarehouse{}
		h := newHandler(t.Context(), warehouse, "n", registry.Options{Now: time.Now, Log: slog.New(slog.DiscardHandler)})
		var requests sync.WaitGroup
		for client, want := range []int32{maxLoads / 2, maxLoads, maxLoads} {
			for range 10 {
				requests.Go(func() {
					w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "http://localhost/v1/namespaces/n/tables/t", nil)
					r.RemoteAddr = fmt.Sprintf("192.0.2.%d:1", client)
					h.ServeHTTP(w, r)
					if w.Code != http.StatusServiceUnavailable || strings.Contains(w.Body.String(), "private") {
						t.Error(w.Code, w.Body)
					}
				})
			}
			synctest.Wait()
			if got := warehouse.loads.Load(); got != want {
				t.Errorf("%d clients have %d loads, want %d", client+1, got, want)
			}
		}
		requests.Wait()
	})
}
