package api

import (
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// served is a row of the API table together with its metrics, which are created on first use.
type served struct {
	row
	listeners wire.Listeners
	once      sync.Once
	metrics   *metrics.API
	versions  []*metrics.Request // indexed by version - row.min
	noErrors  *metrics.Counter
	meter     server.Meter
}

// measured returns the metrics of the API.
func (s *served) measured(m *metrics.Requests) *metrics.API {
	s.once.Do(func() {
		api, _ := wire.LookupAPI(s.key)
		s.metrics = m.API(api.Name)
		s.noErrors = s.metrics.Error(wire.None.Name())
		s.meter = server.Meter{API: s.metrics, Completed: func(code int16) { s.countError(wire.ErrorCode(code)) }}
		for v := s.min; v <= s.max; v++ {
			s.versions = append(s.versions, s.metrics.Version(v))
		}
	})
	return s.metrics
}

// received counts a request.
func (s *served) received(m *metrics.Requests, version int16) {
	s.measured(m)
	s.versions[version-s.min].Requests.Inc()
}

// recordMetrics adds a request to the metrics when its handler has returned. Waiting counts as remote time, and the rest as local time.
func (a *API) recordMetrics(c *Call, took time.Duration) {
	waited := c.waited
	if mostlyWaits(c.row.key) || c.row == a.metadataFetchRow {
		waited = took
	}
	c.row.received(a.Metrics, c.Version)
	c.row.metrics.Local.Observe(took - waited)
	if !c.staged { // the server records how long staged requests wait
		c.row.metrics.Remote.Observe(waited)
	}
}

// mostlyWaits reports whether the handler of an API does little but wait for a coordinator, the controller or other replicas.
func mostlyWaits(key int16) bool {
	switch key {
	case wire.APIKeyShareFetch, wire.APIKeyFindCoordinator, wire.APIKeySaslHandshake, wire.APIKeySaslAuthenticate,
		wire.APIKeyDescribeDelegationToken, wire.APIKeyAlterReplicaLogDirs, wire.APIKeyFetchSnapshot:
		return false
	}
	return !measuresWaits(key) && !isTelemetryAPI(key)
}
