package connectors

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestANameOfDotsStaysOneSegment(t *testing.T) {
	worker := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if !strings.HasPrefix(r.RequestURI, "/connectors/%2E%2E") {
			t.Errorf("got %s %s, want the name escaped", r.Method, r.RequestURI)
		}
	}))
	defer worker.Close()

	for _, request := range []Request{Put("..", "pause"), Restart("..", false), RestartTask("..", 0), Patch("..", nil), Delete("..")} {
		if err := (Cluster{URL: worker.URL}).Do(t.Context(), request); err != nil {
			t.Error(err)
		}
	}
}
