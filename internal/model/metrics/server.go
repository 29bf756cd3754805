package metrics

// Server holds the metrics of listeners and connections.
type Server struct {
	AuthenticationFailures Counter
	Authentications        Counter // excluding re-authentications
	Reauthentications      Counter // re-authentications of an existing connection (KIP-368)
	ConnectionsAccepted    Counter
	ConnectionsRejected    Counter // rejected by a connection limit
	Connections            Source[map[string]int]
	BrokerState            Source[int]              // Kafka's BrokerState
	CertificateExpiry      Source[map[string]int64] // Unix seconds, by listener
	Build                  Source[Build]
	ClockMs                Source[int64] // Unix milliseconds
}

// Build identifies the running binary.
type Build struct{ Version, Commit string }

// Values of BrokerState.
const (
	BrokerRecovery = 2 // started, not yet serving
	BrokerRunning  = 3
)

// LoggedIn counts a successful authentication, or a re-authentication if again is true.
func (s *Server) LoggedIn(again bool) {
	if again {
		s.Reauthentications.Inc()
		return
	}
	s.Authentications.Inc()
}

func (s *Server) collect(out *emitter) {
	const prefix = "kafka_server_socket_server_metrics_"
	out.plainCounter(prefix+"failed_authentication_total", "Connections that failed to authenticate.", &s.AuthenticationFailures)
	out.plainCounter(prefix+"successful_authentication_total", "Successful authentications.", &s.Authentications)
	out.plainCounter(prefix+"successful_reauthentication_total", "Successful re-authentications.", &s.Reauthentications)
	out.plainCounter(prefix+"connection_creation_total", "Connections accepted.", &s.ConnectionsAccepted)
	out.plainCounter("brolga_server_connections_refused_total", "Connections rejected by a connection limit.", &s.ConnectionsRejected)

	if b, ok := s.Build.call(); ok {
		out.value(out.desc("brolga_build_info", "Always 1. The labels identify the build.", "version", "commit"), 1, b.Version, b.Commit)
	}
	if ms, ok := s.ClockMs.call(); ok {
		out.value(out.desc("brolga_server_time_seconds", "The time on the node's clock, in Unix seconds."), float64(ms)/1000)
	}
	if state, ok := s.BrokerState.call(); ok {
		out.gauge("kafka_server_kafkaserver_brokerstate", "Broker state: 2 (RECOVERY) or 3 (RUNNING).", state)
	}
	if expiry, ok := s.CertificateExpiry.call(); ok {
		d := out.desc("brolga_server_certificate_expiry_timestamp_seconds",
			"Expiration time of the listener's certificate or of its authority, whichever is earlier, in Unix seconds.", "listener")
		for listener, at := range expiry {
			out.value(d, float64(at), listener)
		}
	}

	perListener, ok := s.Connections.call()
	if !ok {
		return
	}
	d := out.desc(prefix+"connection_count", "Open connections.", "listener")
	for listener, n := range perListener {
		out.value(d, float64(n), listener)
	}
}
