package connectors

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestRedirectedChangeFails(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch path, old := strings.CutPrefix(r.URL.Path, "/old"); {
		case old:
			http.Redirect(w, r, path, http.StatusMovedPermanently)
		case strings.HasPrefix(path, "/nowhere"):
			w.WriteHeader(http.StatusMovedPermanently) // without a Location
		default:
			io.WriteString(w, `{"sink": {}}`)
		}
	}))
	defer server.Close()

	if all, err := (Cluster{URL: server.URL + "/old"}).List(t.Context()); len(all) != 1 {
		t.Errorf("List returned %v, %v; want one connector", all, err)
	}
	for prefix, want := range map[string]string{"/old": "configure the final URL", "/nowhere": "301"} {
		err := Cluster{URL: server.URL + prefix}.Do(t.Context(), Request{Method: http.MethodDelete, Path: "/connectors/sink"})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: the deletion returned %v, want an error with %q", prefix, err, want)
		}
	}
}
