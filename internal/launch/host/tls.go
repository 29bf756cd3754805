package host

import (
	"cmp"
	"crypto/tls"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// tlsReloadInterval is the age at which a new connection reads the key store and the trust store again.
const tlsReloadInterval = 10 * time.Second

// ClientAuth returns whether the https listeners of a standalone service ask for client certificates: none, requested or required.
func (s Settings) ClientAuth() string {
	value := strings.ToLower(s.String(clientAuthKey))
	return cmp.Or(map[string]string{"false": "none", "true": "required"}[value], value)
}

// loadTLS sets h.TLS for a standalone service, if one of its addresses has https.
func (h *Host) loadTLS() (err error) {
	metrics, _ := web.ParseAddress(h.Settings.String(MetricsKey)) // serveMetrics reports an invalid address
	addresses := h.Listeners
	if len(addresses) == 0 {
		addresses = []web.Address{metrics}
	}

	if h.Settings.ClientAuth() == "required" && slices.ContainsFunc(addresses, func(a web.Address) bool { return !a.TLS }) {
		return errors.New(clientAuthKey + "=REQUIRED needs https in every address in listeners")
	}
	if !metrics.TLS && !h.Settings.HasHTTPS() {
		return nil
	}

	settings := h.Settings.Prefixed("", "ssl.")
	settings["ssl.client.auth"] = h.Settings.ClientAuth()
	h.TLS, err = ReloadingTLS(settings, time.Now, h.Log)
	if err != nil && !h.Settings.HasHTTPS() { // only the metrics need a certificate
		return h.Settings.Invalid(MetricsKey, err)
	}
	return err
}

// HasHTTPS reports whether one of the listeners has TLS.
func (s Settings) HasHTTPS() bool {
	return strings.Contains(strings.ToLower(s.String(ListenersKey)), "https://")
}

// ReloadingTLS loads the ssl.* settings of a server. It returns a function that provides the current ones, so
// that certificates can be renewed without a restart.
func ReloadingTLS(settings map[string]string, now func() time.Time, log *slog.Logger) (func() *tls.Config, error) {
	load := func() (*tls.Config, error) {
		loaded, err := auth.LoadTLS(func(key string) (string, bool) { v, ok := settings[key]; return v, ok }, textfile.Read)
		if err != nil {
			return nil, err
		}
		return loaded.Server()
	}

	var mu sync.Mutex
	current, err := load()
	loadedAt := now()
	return func() *tls.Config {
		mu.Lock()
		defer mu.Unlock()
		if now().Sub(loadedAt) < tlsReloadInterval {
			return current
		}

		loadedAt = now()
		if renewed, err := load(); err != nil {
			log.Warn("Failed to reload the certificates; keeping the current ones", "err", err)
		} else {
			current = renewed
		}
		return current
	}, err
}
