package security

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"

	"github.com/brolga-io/brolga/internal/auth"
)

// Authorizer returns the authorizer with the configured super users, or nil without authorizer.class.name.
func (s *Listeners) Authorizer() *auth.Authorizer { return s.authorizer }

// openAuthorizer reads who may do everything. among are the listeners by which nodes reach each
// other.
func (s *Listeners) openAuthorizer(among []string) error {
	superUsers, everyone, on := s.cfg.Authorizer()
	if !on {
		return nil
	}
	super, err := auth.ParsePrincipals(superUsers)
	if err != nil {
		return fmt.Errorf("Invalid value %s for configuration super.users: %w", superUsers, err)
	}
	s.authorizer = &auth.Authorizer{Super: super, Everyone: everyone}
	if s.cfg.Alone() {
		s.authorizer.Self = &auth.Principal{Type: "Node", Name: rand.Text()} // random, so that no Envelope can claim it
		return nil
	}
	for _, listener := range among {
		if who := s.ownPrincipal(listener); !s.authorizer.IsSuper(who) {
			s.log.Warn(fmt.Sprintf("On listener %s the other nodes know this one as %s, who is not in super.users: "+
				"without an ACL for ClusterAction on the cluster they refuse whatever it asks", listener, who))
		}
	}
	return nil
}

// NodePrincipal returns the principal of this node's own requests to brokers, and whether it has all permissions.
func (s *Listeners) NodePrincipal() (who auth.Principal, unrestricted bool) {
	if s.authorizer != nil && s.authorizer.Self != nil {
		return *s.authorizer.Self, true
	}
	who = s.ownPrincipal(s.cfg.InterBrokerListener())
	return who, s.authorizer == nil || s.authorizer.IsSuper(who)
}

// ownPrincipal returns the principal as which this node authenticates to other nodes on a listener.
func (s *Listeners) ownPrincipal(listener string) auth.Principal {
	if l := s.logins[listener]; l != nil {
		if own := l.own; own != nil {
			return auth.User(own.User)
		}
		return auth.Anonymous
	}
	l := s.tls[listener]
	if l == nil {
		return auth.Anonymous
	}
	var shown tls.ConnectionState
	if wants, _ := s.settings(listener)("ssl.client.auth"); wants == "required" || wants == "requested" {
		if c := l.current.Load().Certificate(); c != nil {
			shown.PeerCertificates = []*x509.Certificate{c}
		}
	}
	who, err := l.rules.Certified(shown)
	if err != nil {
		return auth.Anonymous
	}
	return who
}
