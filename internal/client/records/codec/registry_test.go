package codec

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
)

func TestOnlyCredentialsThatWereSentAreCalledRejected(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) }))
	defer server.Close()

	for name, c := range map[string]struct {
		config Config
		want   string
	}{
		"none":     {Config{}, "requires a login"},
		"password": {Config{User: "ada", Password: "wrong"}, "rejected the credentials"},
		"token":    {Config{Token: func() (string, error) { return "expired", nil }}, "rejected the credentials"},
	} {
		c.config.URLs = []string{server.URL}
		registry, err := Open(t.Context(), c.config, nil, nil, time.Now)
		if err != nil {
			t.Fatal(err)
		}

		err = registry.Get(t.Context(), "/subjects", nil)
		if got := Reason(err); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q in it", name, got, c.want)
		}
		if !schemaclient.IsOutage(err) {
			t.Errorf("%s: %v is not an outage, so each record would repeat the request", name, err)
		}
	}
}
