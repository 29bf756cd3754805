package security

import (
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/health"
)

// Certificates returns the certificate of each listener, followed by its authority. It includes the HTTP listeners, and the listeners
// of other nodes to which this one presents its certificate as a client.
func (s *Listeners) Certificates() (all []health.Certificate) {
	id := s.cfg.NodeID()
	for _, name := range slices.Sorted(maps.Keys(s.tls)) {
		current := s.tls[name].current.Load()
		if c := current.Certificate(); c != nil {
			all = append(all, health.Certificate{Broker: id, Listener: "listener " + name, NotAfter: c.NotAfter})
		}
		if c := current.Authority(); c != nil {
			all = append(all, health.Certificate{Broker: id, Listener: "listener " + name, NotAfter: c.NotAfter, Authority: true})
		}
	}
	return all
}

// CertificateExpiry returns the earliest expiry among each listener's Certificates, in Unix seconds.
func (s *Listeners) CertificateExpiry() map[string]int64 {
	expiry := map[string]int64{}
	for _, c := range s.Certificates() {
		name := strings.TrimPrefix(c.Listener, "listener ")
		if at, known := expiry[name]; !known || c.NotAfter.Unix() < at {
			expiry[name] = c.NotAfter.Unix()
		}
	}
	return expiry
}
