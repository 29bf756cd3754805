package daemon

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/launch/services"
	"github.com/brolga-io/brolga/internal/model/config"
)

func TestMetricsOfStandaloneServices(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir())
	defer n.stop()
	for series, service := range map[string]*host.Service{
		"brolga_schema_registry_read_only 0\n": services.Registry(),
		"brolga_http_proxy_requests_total 0\n": services.Proxy(),
	} {
		var text logText
		props := config.Properties{"bootstrap.servers": n.address(), "listeners": "http://127.0.0.1:0", "allowed.hosts": "known.example"}
		for _, invalid := range []string{"9406", "https://127.0.0.1:0", "http://" + n.address()} {
			props[host.MetricsKey] = invalid
			_, err := tryStandalone(t, service, props, &text)
			mustContain(t, fmt.Sprint(err), host.MetricsKey)
		}
		props[host.MetricsKey] = "http://127.0.0.1:0"
		h := must(tryStandalone(t, service, props, &text))(t)
		url := metricsURL(&text)
		mustContain(t, fetchText(t, url), series)
		for name, want := range map[string]int{"known.example": http.StatusOK, "evil.example": http.StatusForbidden} {
			req := must(http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil))(t)
			req.Host = name
			resp := must(http.DefaultClient.Do(req))(t)
			resp.Body.Close()
			mustEqual(t, resp.StatusCode, want)
		}
		h.Close()
	}
}
