package daemon

import (
	"errors"
	"slices"

	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/service/console/sso"
)

// ssoConfig translates the console.oidc keys.
func ssoConfig(cfg *config.Static) sso.Config {
	return sso.Config{
		Issuer: cfg.String("console.oidc.issuer.url"), ClientID: cfg.String("console.oidc.client.id"),
		ClientSecret: cfg.String("console.oidc.client.secret"), RedirectURL: cfg.String("console.oidc.redirect.url"),
		Scopes: cfg.List("console.oidc.scopes"), Parameters: cfg.List("console.oidc.parameters"),
		UseIDToken: cfg.String("console.oidc.token") == "id", CAFile: cfg.String("console.oidc.ca.file"),
		Required: cfg.Bool("console.oidc.required"),
	}
}

// withSSO adds single sign-on, if it is configured, to the console's access rule. The schema registry keeps the original
// rule. It also sets c.UserClaim, so that the console derives the same principal from a token as the brokers do.
func withSSO(access config.ConsoleAccess, cfg *config.Static, c *sso.Config) (config.ConsoleAccess, error) {
	switch {
	case !c.Enabled():
		return access, nil
	case !cfg.HasRole(config.RoleBroker): // there is no listener on which to authenticate the user
		return config.ConsoleAccess{Mode: config.ConsoleLocked, Secured: true}, nil
	case access.TokenListener == "":
		return access, errors.New("console.oidc.issuer.url requires a broker listener that has OAUTHBEARER in sasl.enabled.mechanisms and " +
			"does not require client certificates, because the console accesses the cluster with each user's own token")
	case cfg.Bool("console.allow.anonymous") || cfg.String("console.users.file") != "":
		return access, errors.New("console.oidc.issuer.url cannot be combined with console.allow.anonymous or console.users.file, whose " +
			"users share one Kafka identity")
	case access.Mode != config.ConsoleClusterLogin || c.Required:
		access.Mode, access.Listener, access.Mechanisms = config.ConsoleClusterLogin, access.TokenListener, nil
	}
	access.Mechanisms = append(slices.Clone(access.Mechanisms), auth.OAuthBearer)
	c.UserClaim, _, _ = cfg.Get(cfg.ListenerKey(access.TokenListener, auth.OAuthBearer, "sasl.oauthbearer.sub.claim.name"))
	return access, nil
}

// tokenListener returns how single sign-on users connect to this node's cluster.
func (n *instance) tokenListener(name string) *sampler.TokenListener {
	advertised := n.advertised(name)
	return &sampler.TokenListener{
		Bootstrap: []string{advertised}, Protocol: n.cfg.ListenerProtocol(name).String(), Visit: n.userDialerFactory(advertised, name),
		Check: n.Security().Logins(name).Tokens,
	}
}
