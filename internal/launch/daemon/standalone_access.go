package daemon

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/registry"
	"github.com/brolga-io/brolga/internal/service/registry/clusterauth"
)

// registryAccess holds the settings that determine who may use a standalone registry.
type registryAccess struct {
	usersFile                   loginFunc // nil without users.file
	enforceACLs, allowAnonymous bool
	rules                       auth.NameRules
}

func takeRegistryAccess(u unread) (a registryAccess, err error) {
	enforce, enforceErr := u.takeBool("enforce.acls")
	anonymous, anonymousErr := u.takeBool("allow.anonymous")
	if err := cmp.Or(enforceErr, anonymousErr); err != nil {
		return a, err
	}
	a.enforceACLs, a.allowAnonymous = enforce == nil || *enforce, anonymous != nil && *anonymous
	if a.rules, err = auth.ParseNameRules(cmp.Or(u.take("ssl.principal.mapping.rules"), "DEFAULT")); err != nil {
		return a, fmt.Errorf("Invalid value for configuration ssl.principal.mapping.rules: %w", err)
	}
	file := u.take("users.file")
	switch {
	case file != "" && a.allowAnonymous:
		err = errors.New("allow.anonymous cannot be combined with users.file, which requires a login")
	case file != "":
		a.usersFile, err = fileLogin(file)
	}
	return a, err
}

// apply makes the registry authenticate and authorize its clients. security holds the registry's own settings for the
// seed brokers. The result is nil if the cluster is not involved; otherwise, the caller must close it.
func (a registryAccess) apply(o *registry.Options, security connection.Props, seeds []string) (*clusterauth.Cluster, error) {
	if !a.enforceACLs {
		o.Authenticate = a.usersFile
		o.Log.Warn("This service does not apply the cluster's ACLs (enforce.acls=false): all its clients can access all of its contents")
		return nil, nil
	}
	transport, sasl := maps.Clone(security), false
	transport["security.protocol"], sasl = strings.CutPrefix(security["security.protocol"], "SASL_")
	users, err := connection.SecurityOptions(transport, nil)
	if err != nil {
		return nil, err
	}
	cluster := clusterauth.New(clusterauth.Options{
		Own: o.Client, Users: append(users, kgo.SeedBrokers(seeds...)), Mechanism: security["sasl.mechanism"], Now: time.Now, Log: o.Log,
	})
	o.Ready = cluster.Ready
	if a.usersFile != nil {
		o.Authenticate = func(ctx context.Context, name, password string, from netip.Addr) (registry.User, error) {
			user, err := a.usersFile(ctx, name, password, from)
			user.Source = cluster.Named(auth.Anonymous.Name)
			return user, err
		}
		return cluster, nil
	}
	if sasl {
		o.Authenticate, o.AuthenticateToken = cluster.Authenticate, cluster.AuthenticateToken
	}
	o.Identify = func(certificate *x509.Certificate) (registry.User, error) {
		switch {
		case certificate != nil:
			principal, err := a.rules.CertificatePrincipal(tls.ConnectionState{PeerCertificates: []*x509.Certificate{certificate}})
			if err != nil || principal.Name == "" {
				return registry.User{}, registry.Rejection("No rule in ssl.principal.mapping.rules derives a name from the client certificate.")
			}
			return registry.User{Principal: principal, Source: cluster.Named(principal.Name)}, nil
		case a.allowAnonymous:
			return registry.User{Principal: auth.Anonymous, Source: cluster.Named(auth.Anonymous.Name)}, nil
		case sasl:
			return registry.User{}, registry.ErrCredentials
		case security["ssl.keystore.location"] != "" || security["ssl.keystore.key"] != "":
			return registry.User{}, clusterauth.ErrAnonymous
		}
		return registry.User{Principal: auth.Anonymous, Source: cluster.Unsecured()}, nil
	}
	return cluster, nil
}
