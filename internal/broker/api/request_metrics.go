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
	api       *metrics.API
	versions  []*metrics.Request // indexed by version - row.min
	noErrors  *metrics.Counter
	meter     server.Meter
}

// measured returns the metrics of the API.
func (s *served) measured(m *metrics.Requests) *metrics.API {
	s.once.Do(func() {
		api, _ := wire.LookupAPI(s.key)
		s.api = m.API(api.Name)
		s.noErrors = s.api.Error(wire.None.Name())
		s.meter = server.Meter{API: s.api, Completed: func(code int16) { s.countError(wire.ErrorCode(code)) }}
		for v := s.min; v <= s.max; v++ {
			s.versions = append(s.versions, s.api.Version(v))
		}
	})
	return s.api
}

// received counts a request.
func (s *served) received(m *metrics.Requests, version int16) {
	s.measured(m)
	s.versions[version-s.min].Requests.Inc()
}

// count adds a request whose handler has returned to the metrics.
func (a *API) count(c *Call, took time.Duration) {
	waited := c.waited
	// Most handlers do not measure their waits. All of their time counts as remote time.
	if delegates(c.row.key) || c.row == a.metadataFetchRow {
		waited = took
	}
	c.row.received(a.Metrics, c.Version)
	c.row.api.Local.Observe(took - waited)
	c.row.api.Remote.Observe(waited)
}

// delegates reports whether the handler of an API does little but wait for a coordinator, the controller or other replicas.
func delegates(key int16) bool {
	switch key {
	case wire.APIKeyShareFetch, wire.APIKeyFindCoordinator, wire.APIKeySaslHandshake, wire.APIKeySaslAuthenticate,
		wire.APIKeyDescribeDelegationToken, wire.APIKeyAlterReplicaLogDirs, wire.APIKeyFetchSnapshot:
		return false
	}
	return !measuresWaits(key) && !isTelemetryAPI(key)
}
