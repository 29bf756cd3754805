package config

import "slices"

const (
	metricsListenerKey = "metrics.listener"
	// AutoMetricsListener is the value of metrics.listener that selects all interfaces, or loopback on a secured node, because metrics
	// reveal the names of topics and groups without a login. The container image uses it.
	AutoMetricsListener = "auto"
)

// resolveMetricsListener replaces AutoMetricsListener with an address. A generated file cannot contain the address, because appended lines
// and overrides may secure the node later.
func (s *Static) resolveMetricsListener() {
	if s.set[metricsListenerKey] != AutoMetricsListener {
		return
	}

	s.hidesMetrics = s.isSecured()
	s.set[metricsListenerKey] = "http://0.0.0.0:9404"
	if s.hidesMetrics {
		s.set[metricsListenerKey] = "http://127.0.0.1:9404"
	}
}

// HidesMetrics reports whether AutoMetricsListener has selected loopback.
func (s *Static) HidesMetrics() bool { return s.hidesMetrics }

// isSecured reports whether a node has an authorizer, or a listener that authenticates.
func (s *Static) isSecured() bool {
	names := slices.Clone(s.controllerNames)
	for _, l := range s.listeners {
		names = append(names, l.Name)
	}

	return s.String(authorizerKey) != "" || slices.ContainsFunc(names, func(name string) bool {
		protocol := s.ListenerProtocol(name)
		if protocol == SSL {
			return s.String(s.ListenerKey(name, "", clientAuthKey)) != "none"
		}
		return protocol != Plaintext
	})
}
