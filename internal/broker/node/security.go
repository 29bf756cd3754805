package node

import (
	"fmt"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/api"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/broker/server/security"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// openSecurity loads the TLS and SASL settings of the listeners.
func (n *Node) openSecurity() (err error) {
	n.security, err = security.Open(n.effective.Load, n.log)
	return err
}

// hasScramCredential reports whether the metadata has a user's credential for a mechanism.
func (n *Node) hasScramCredential(mechanism int8, user string) bool {
	return n.Image().ScramCredential(metadata.ScramKey{User: user, Mechanism: mechanism}) != nil
}

// disconnectDeletedUsers is a publisher step. It precedes those that can wait for a disk.
func (n *Node) disconnectDeletedUsers(_ *metadata.Image, delta *metadata.Delta) {
	if len(delta.ScramCredentials) == 0 {
		return
	}
	if n.broker != nil {
		api.DisconnectDeletedUsers(n.broker.server, delta)
	}
	if n.endpoint != nil {
		api.DisconnectDeletedUsers(n.endpoint.server, delta)
	}
}

// openAudit opens audit.log.file if it is configured.
func (n *Node) openAudit() error {
	const key = "audit.log.file"
	path := n.cfg.String(key)
	if path == "" {
		return nil
	}

	var err error
	if n.audit, err = logging.OpenAuditFile(path, n.cfg.NodeID(), n.log); err != nil {
		return fmt.Errorf("Invalid value %s for configuration %s: %w", path, key, err)
	}
	return nil
}

// apiLogins returns the client authentication settings for package api.
func (n *Node) apiLogins() *api.Logins {
	return &api.Logins{
		Of:           n.security.Logins,
		Image:        n.Image,
		Log:          n.logger(logging.Server),
		Audit:        n.logger(logging.Authorizer),
		Events:       n.audit.Logger(),
		FailureDelay: millis(n.cfg, "connection.failed.authentication.delay.ms"),
		Metrics:      &n.metrics.Server,
		TokenSecret:  n.cfg.String("delegation.token.secret.key"),
	}
}

// listenerSecurity returns the security requirements of a listener, whose certificate logins go to the audit log.
func (n *Node) listenerSecurity(listener string) server.Security {
	s := n.security.Server(listener)
	if n.audit != nil {
		s.CertificateChecked = api.AuditCertificates(n.audit.Logger(), listener)
	}
	return s
}

// accept makes a server accept connections on listeners whose ports are open.
func (n *Node) accept(s *server.Server, listeners []boundListener) {
	for _, l := range listeners {
		s.ServeSecured(l.Name, l.socket, n.listenerSecurity(l.Name))
	}
}
