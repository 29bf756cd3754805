package daemon

import (
	"io"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"testing"
)

func TestProfiler(t *testing.T) {
	log := slog.New(slog.DiscardHandler)
	for _, listener := range []string{"http://:0", "http://0.0.0.0:0", "http://example.com:6060", "https://localhost:0", "6060"} {
		var stderr strings.Builder
		args := []string{"--override", profilerKey + "=" + listener, "--override", "log.dirs=" + os.DevNull}
		if Run(args, io.Discard, &stderr) != exitFailed || !strings.Contains(stderr.String(), profilerKey) {
			t.Errorf("%s: %s", listener, &stderr)
		}
	}
	s, err := startProfiler("http://127.0.0.1:0", log)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for _, c := range []struct {
		host, profile string
		status        int
	}{{"localhost", "mutex", 200}, {"localhost", "cmdline", 404}, {"rebound.example.com", "heap", 403}} {
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, s.Address().String()+"/debug/pprof/"+c.profile, nil)
		req.Host = c.host
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.StatusCode != c.status {
			t.Errorf("%+v: status %d", c, resp.StatusCode)
		}
	}
}
