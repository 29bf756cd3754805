package console

import (
	"bytes"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/console/sso"
)

func TestFailedSingleSignOnsCannotFloodTheLog(t *testing.T) {
	t.Parallel()
	var log bytes.Buffer
	s, err := New(Options{
		Log: slog.New(slog.NewTextHandler(&log, nil)), Now: func() time.Time { return time.Unix(1_800_000_000, 0) },
		SSO:      sso.Config{Issuer: "https://127.0.0.1:1", ClientID: "console"},
		Clusters: []ClusterOptions{{Name: "own", Bootstrap: []string{"127.0.0.1:1"}, Mechanisms: []string{auth.OAuthBearer}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	for range 2 * loggedFailuresPerMinute {
		s.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "http://localhost"+sso.CallbackPath, nil))
	}
	s.Close()
	if n := strings.Count(log.String(), "single sign-on failed"); n != loggedFailuresPerMinute {
		t.Errorf("%d failures were logged, want %d", n, loggedFailuresPerMinute)
	}
}
