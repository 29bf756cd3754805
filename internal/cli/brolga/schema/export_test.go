package schema

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"sync/atomic"
	"testing"
)

func TestExportReadsEveryPageOfARateLimitedRegistry(t *testing.T) {
	t.Parallel()
	oneByOne := func(all ...any) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			offset, _ := strconv.Atoi(r.FormValue("offset"))
			json.NewEncoder(w).Encode(all[offset:min(offset+1, len(all))])
		}
	}
	routes := http.NewServeMux()
	routes.Handle("/subjects", oneByOne("a", "b", "c"))
	routes.Handle("/subjects/{subject}/versions", oneByOne(1, 2))
	routes.HandleFunc("/subjects/{subject}/versions/{version}", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"subject": %q, "version": %s, "id": 1, "schema": "\"int\""}`, r.PathValue("subject"), r.PathValue("version"))
	})
	routes.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"error_code": 40408, "message": "not set"}`, http.StatusNotFound)
	})

	var requests atomic.Int32
	registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1)%15 == 0 {
			w.Header().Set("Retry-After", "0")
			w.WriteHeader(http.StatusTooManyRequests)
			return
		}
		routes.ServeHTTP(w, r)
	}))
	defer registry.Close()

	n := &node{t: t, url: registry.URL, dir: t.TempDir()}
	n.expect(0, "schema export --registry "+registry.URL, "Exported 6 versions of 3 subjects.")
}
