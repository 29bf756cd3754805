package daemon

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/pprof"
	"runtime"
	"time"

	"github.com/brolga-io/brolga/internal/base/web"
)

const (
	profilerKey      = "profiler.listener"
	profilerMaxConns = 8
	// One in mutexProfileFraction contended unlocks is sampled, and one blocking event per blockProfileRate spent blocked.
	mutexProfileFraction = 5
	blockProfileRate     = 10 * time.Millisecond
)

// startProfiler serves Go's profiler on the address in profiler.listener. It has no authentication, so the address must be a
// loopback address. The result is nil if the listener is disabled.
func startProfiler(listener string, log *slog.Logger) (*web.Server, error) {
	if listener == web.Off {
		return nil, nil
	}

	address, err := web.ParseAddress(listener)
	if err != nil || address.TLS || !address.IsLoopback() {
		return nil, fmt.Errorf("Invalid value %s for configuration %s: expected none or a loopback address, such as http://localhost:6060",
			listener, profilerKey)
	}

	server, err := web.Listen(address, web.Options{MaxConns: profilerMaxConns, Log: log})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", profilerKey, err)
	}

	// pprof.Cmdline is omitted, because --override arguments may contain passwords.
	routes := http.NewServeMux()
	routes.HandleFunc("GET /debug/pprof/", pprof.Index)
	routes.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
	routes.HandleFunc("GET /debug/pprof/trace", pprof.Trace)
	server.Serve(context.Background(), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// A web page in a local browser can reach a loopback address, by a cross-site request or by DNS rebinding.
		if !web.IsAllowedHost(r.Host, nil) || r.Header.Get("Sec-Fetch-Site") == "cross-site" {
			http.Error(w, "The profiler accepts requests only from localhost.", http.StatusForbidden)
			return
		}
		routes.ServeHTTP(w, r)
	}))

	runtime.SetMutexProfileFraction(mutexProfileFraction)
	runtime.SetBlockProfileRate(int(blockProfileRate))
	log.Info("Serving the profiler", "url", server.Address().String()+"/debug/pprof/")
	return server, nil
}
