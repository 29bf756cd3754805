package daemon

import (
	"fmt"
	"log/slog"
	"net/http"
	"regexp"
	"testing"

	"github.com/brolga-io/brolga/internal/model/config"
)

func TestMetricsOfStandaloneServices(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir())
	defer n.stop()
	for series, run := range map[string]func(config.Properties, *slog.Logger) (func(), error){
		"brolga_schema_registry_read_only 0\n": func(props config.Properties, log *slog.Logger) (func(), error) {
			props["kafkastore.bootstrap.servers"] = n.address()
			s, _, err := startRegistry(props, log)
			return s.Close, err
		},
		"brolga_http_proxy_requests_total 0\n": func(props config.Properties, log *slog.Logger) (func(), error) {
			props["bootstrap.servers"] = n.address()
			stop, _, err := startProxy(props, log)
			return stop, err
		},
	} {
		var text logText
		log := slog.New(slog.NewTextHandler(&text, nil))
		props := config.Properties{"listeners": "http://127.0.0.1:0", "allowed.hosts": "known.example"}
		for _, invalid := range []string{"9406", "https://127.0.0.1:0", "http://" + n.address()} {
			props[metricsKey] = invalid
			_, err := run(props, log)
			mustContain(t, fmt.Sprint(err), metricsKey)
		}
		props[metricsKey] = "http://127.0.0.1:0"
		stop := must(run(props, log))(t)
		url := regexp.MustCompile(`http://\S+/metrics`).FindString(text.String())
		mustContain(t, fetchText(t, url), series)
		for host, want := range map[string]int{"known.example": http.StatusOK, "evil.example": http.StatusForbidden} {
			req := must(http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil))(t)
			req.Host = host
			resp := must(http.DefaultClient.Do(req))(t)
			resp.Body.Close()
			mustEqual(t, resp.StatusCode, want)
		}
		stop()
	}
}
