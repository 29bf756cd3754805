package iceberg

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
)

func TestRESTCatalogTellsADropFromALoss(t *testing.T) {
	table, store := newTable(t)
	change := must(table.Begin(t.Context()))
	change.Properties = map[string]string{"owner": "brolga"}
	table = must(change.Commit(t.Context(), Append))
	var missing atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			missing.Store(r.Method == http.MethodDelete)
		} else if missing.Load() && strings.HasSuffix(r.URL.Path, "/orders") {
			http.Error(w, `{"error":{"type":"NoSuchTableException","message":"no such table"}}`, http.StatusNotFound)
			return
		}
		fmt.Fprintf(w, `{"metadata":%s}`, table.JSON)
	}))
	defer server.Close()
	catalog := must(NewREST(store, "kafka", RESTOptions{URL: server.URL}))
	if err := catalog.Drop(t.Context(), "orders", "owner"); err != nil {
		t.Fatal(err)
	}
	if _, err := catalog.Load(t.Context(), "orders"); !errors.Is(err, ErrNoTable) || !errors.Is(err, ErrDropped) {
		t.Errorf("after a drop: %v", err)
	}
	must(catalog.Create(t.Context(), "orders", table.Schema(), nil))
	missing.Store(true)
	if _, err := catalog.Load(t.Context(), "orders"); !errors.Is(err, ErrNoTable) || errors.Is(err, ErrDropped) {
		t.Errorf("after a loss: %v", err)
	}
}
