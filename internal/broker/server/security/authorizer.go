package security

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/model/auth"
)

// Authorizer returns the authorizer with the configured super users, or nil without authorizer.class.name.
func (s *Listeners) Authorizer() *auth.Authorizer { return s.authorizer }

// openAuthorizer creates the authorizer. It warns if this node is not a super user on one of nodeListeners, which nodes
// use to connect to each other.
func (s *Listeners) openAuthorizer(nodeListeners []string) error {
	superUsers, allowIfNoACL, enabled := s.cfg.Authorizer()
	if !enabled {
		return nil
	}

	super, err := auth.ParsePrincipals(superUsers)
	if err != nil {
		return fmt.Errorf("Invalid value %s for configuration super.users: %w", superUsers, err)
	}
	super = slices.DeleteFunc(super, func(p auth.Principal) bool {
		ignored := auth.IsGroupOrRole(p.String())
		if ignored {
			s.log.Warn("Ignoring " + p.String() + " in super.users, which can only list users; grant it permissions with ACLs instead")
		}
		return ignored
	})

	s.authorizer = &auth.Authorizer{Super: super, AllowIfNoACL: allowIfNoACL}

	// A standalone node has no other nodes to authenticate to, so it needs no entry in super.users.
	if s.cfg.IsStandalone() {
		s.authorizer.Self = &auth.Principal{Type: "Node", Name: rand.Text()} // random, so that no Envelope can claim it
		return nil
	}

	for _, listener := range nodeListeners {
		if principal := s.ownPrincipal(listener); !s.authorizer.IsSuper(principal) {
			s.log.Warn(fmt.Sprintf("On listener %s this node authenticates as %s, which is not in super.users; other nodes will deny its "+
				"requests unless an ACL allows ClusterAction on the cluster", listener, principal))
		}
	}
	return nil
}

// NodePrincipal returns the principal of this node's own requests to brokers, and whether it has all permissions.
func (s *Listeners) NodePrincipal() (principal auth.Principal, unrestricted bool) {
	if s.authorizer != nil && s.authorizer.Self != nil {
		return *s.authorizer.Self, true
	}
	principal = s.ownPrincipal(s.cfg.InterBrokerListener())
	return principal, s.authorizer == nil || s.authorizer.IsSuper(principal)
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

	// The principal is derived as the other node would derive it. That node sees a certificate only if it asks for one.
	var state tls.ConnectionState
	if clientAuth, _ := s.settings(listener)("ssl.client.auth"); clientAuth == "required" || clientAuth == "requested" {
		if cert := l.current.Load().Certificate(); cert != nil {
			state.PeerCertificates = []*x509.Certificate{cert}
		}
	}

	principal, err := l.rules.CertificatePrincipal(state)
	if err != nil {
		return auth.Anonymous
	}
	return principal
}
