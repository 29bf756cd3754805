package host

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net/netip"
	"time"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/weblogin"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/service/console/login"
	"github.com/brolga-io/brolga/internal/service/registry"
	"github.com/brolga-io/brolga/internal/service/registry/clusterauth"
)

// loginTimeout limits a login to the broker of a built-in service. There is no other broker to try, so it is generous.
const loginTimeout = 10 * time.Second

// Audience says who may use a service, for the line that Listen logs.
type Audience struct {
	// Who completes the sentence "The service may be used by …". It starts with anyone, the users of, the cluster's users, or nobody.
	Who string
	// Passwords is true if clients send passwords or tokens.
	Passwords bool
	// Level is that of a warning if the operator is unlikely to expect this audience.
	Level slog.Level
}

// ClusterUsers is the audience of a service whose clients log in with their Kafka credentials.
func ClusterUsers() Audience { return Audience{Who: "the cluster's users", Passwords: true} }

// FileUsers is the audience of a service with a users file.
func FileUsers(path string) Audience {
	return Audience{Who: "the users of the file " + path, Passwords: true}
}

// Nobody is the audience of a service that rejects all requests.
func Nobody(reason string) Audience { return Audience{Who: "nobody: " + reason, Level: slog.LevelWarn} }

// Anyone is the audience of a built-in service that requires no login.
func Anyone(access config.ConsoleAccess) Audience {
	if access.Secured {
		return Audience{Who: "anyone, as User:ANONYMOUS, although this node is secured (console.allow.anonymous)", Level: slog.LevelWarn}
	}
	return Audience{Who: "anyone"}
}

// The settings of GateDefs.
const (
	UsersFileKey = "users.file"
	EnforceKey   = "enforce.acls"
	AnonymousKey = "allow.anonymous"
	rulesKey     = "ssl.principal.mapping.rules"
)

// GateDefs returns the settings that a service must declare in order to call Gate.
func GateDefs() []config.Def {
	return append(BrokerDefs(rulesKey), []config.Def{
		{Name: UsersFileKey, Type: config.String, Synonyms: []string{"console.users.file"},
			Doc: "File with one name:bcrypt-hash[:read-only] per line. These users log in, and have the permissions of User:ANONYMOUS."},
		{Name: EnforceKey, Type: config.Boolean, Default: "true",
			Doc: "Whether the cluster's logins and ACLs apply. With false, anyone has full access, unless users.file or TLS keeps them out."},
		{Name: AnonymousKey, Type: config.Boolean, Default: "false",
			Doc: "Whether clients without credentials are admitted, with the permissions of User:ANONYMOUS."},
	}...)
}

// Gate returns the options of a service that admits its clients with a registry.Gate, and who those clients are.
func (h *Host) Gate() (opts registry.Options, audience Audience, err error) {
	opts = registry.Options{Client: h.Client, Hosts: h.Hosts, TLS: h.TLS, MaxConns: h.MaxConns, Now: time.Now, Log: h.Log, Audit: h.Audit}
	if h.Broker != nil {
		audience, err = h.AdmitInBroker(&opts, h.Broker.Security().ConsoleAccess(), ", or set console.users.file or console.allow.anonymous")
	} else {
		audience, err = h.admitStandalone(&opts)
	}
	return opts, audience, err
}

// AdmitInBroker sets the options with which a built-in service admits its clients under an access rule of its node. lockAdvice ends the
// message with which it rejects all requests if nobody can log in.
func (h *Host) AdmitInBroker(opts *registry.Options, access config.ConsoleAccess, lockAdvice string) (Audience, error) {
	broker := h.Broker
	if authorizer := broker.Security().Authorizer(); authorizer != nil {
		opts.Authorize = func(req auth.Request) bool { return authorizer.Decide(broker.Image().ACLIndex(), &req).Allowed }
	}

	// Tokens are accepted in every mode, and are validated as the listener does.
	if access.TokenListener != "" {
		opts.AuthenticateToken = func(_ context.Context, token string) (user registry.User, err error) {
			if user.Principal, _, err = broker.Security().Logins(access.TokenListener).Tokens(token); err != nil {
				h.Log.Info("The "+h.Service.Name+" rejected a token", "reason", err)
				err = registry.ErrCredentials
			}
			return user, err
		}
	}

	switch {
	case access.Mode == config.ConsoleClusterLogin:
		// A password is verified by logging in to this broker from the client's own address.
		opts.Authenticate = func(ctx context.Context, name, password string, from netip.Addr) (user registry.User, err error) {
			user.Principal = auth.User(name)
			client := broker.ClientOf(access.Listener, broker.UserDialers(access.Listener)(user.Principal, from).Dial)
			cluster := clusterauth.New(clusterauth.Options{Users: client, Only: access.Mechanisms, Timeout: loginTimeout, Now: time.Now})
			user.SASL, err = cluster.VerifyPassword(ctx, name, password)
			if err == nil && user.SASL.Name() != auth.Plain {
				user.Deleted = func() bool { return broker.Image().ScramCredentialCount(name) == 0 }
			}
			return user, err
		}
	case access.Mode == config.ConsoleUsersFile:
		audience, err := admitFileUsers(opts, broker.Config.String("console.users.file"))
		if access.TokenListener != "" {
			audience.Who += ", and the cluster's users with a token"
		}
		return audience, err
	case access.Mode == config.ConsoleAnonymous:
		opts.Identify = func(*x509.Certificate) (registry.User, error) { return registry.User{Principal: auth.Anonymous}, nil }
		return Anyone(access), nil
	case access.TokenListener == "":
		isLocked := " is locked because this node is secured and no listener accepts logins without a client certificate; " +
			"enable PLAIN, SCRAM or OAUTHBEARER on a listener" + lockAdvice
		opts.Locked = "The " + h.Service.Name + isLocked + "."
		return Nobody("it" + isLocked), nil
	}
	return ClusterUsers(), nil
}

// admitStandalone applies the settings of GateDefs. Unless enforce.acls is false, the brokers decide each request.
func (h *Host) admitStandalone(opts *registry.Options) (audience Audience, err error) {
	rules, err := auth.ParseNameRules(h.Settings.String(rulesKey))
	if err != nil {
		return audience, h.Settings.Invalid(rulesKey, err)
	}

	audience.Who = "anyone"
	path := h.Settings.String(UsersFileKey)
	if path != "" {
		if h.Settings.Bool(AnonymousKey) {
			return audience, errors.New("allow.anonymous cannot be combined with users.file, which requires a login")
		}
		if audience, err = admitFileUsers(opts, path); err != nil {
			return audience, err
		}
	}

	if !h.Settings.Bool(EnforceKey) {
		audience.Who += ", with access to all its contents, because it does not apply the cluster's ACLs (enforce.acls=false)"
		audience.Level = slog.LevelWarn
		return audience, nil
	}

	cluster := clusterauth.New(clusterauth.Options{
		Own: h.Client, Users: h.Transport, Mechanism: h.Settings.String("client.sasl.mechanism"), Now: time.Now, Log: h.Log,
		NamesUsers: path != "" || h.Settings.Bool(AnonymousKey) || !h.Settings.UsesSASL(),
	})
	h.Defer(cluster.Close)
	opts.Ready = cluster.Ready

	if path == "" {
		return h.admitClusterUsers(opts, cluster, rules), nil
	}
	checkFile := opts.Authenticate
	opts.Authenticate = func(ctx context.Context, name, password string, from netip.Addr) (registry.User, error) {
		user, err := checkFile(ctx, name, password, from)
		user.Source = cluster.Named(auth.Anonymous.Name)
		return user, err
	}
	return audience, nil
}

// admitClusterUsers identifies the clients of a standalone service by their Kafka credentials or their certificates.
func (h *Host) admitClusterUsers(opts *registry.Options, cluster *clusterauth.Cluster, rules auth.NameRules) (audience Audience) {
	// What happens to a client without any credentials determines the audience.
	anonymous := registry.User{Principal: auth.Anonymous}
	var rejection error
	hasCertificates := h.Settings.HasHTTPS() && h.Settings.ClientAuth() != "none"
	switch {
	case h.Settings.Bool(AnonymousKey):
		anonymous.Source = cluster.Named(auth.Anonymous.Name)
		audience.Who = "anyone, as User:ANONYMOUS (allow.anonymous)"
	case h.Settings.UsesSASL():
		rejection, audience = registry.ErrCredentials, ClusterUsers()
	case h.Settings.ClientAuth() == "required", hasCertificates && h.Settings.HasCertificate():
		rejection, audience.Who = clusterauth.ErrAnonymous, "the cluster's users, as identified by their certificates"
	case h.Settings.HasCertificate():
		rejection, audience = clusterauth.ErrAnonymous, Nobody(string(clusterauth.ErrAnonymous))
	default:
		anonymous.Source = cluster.Unsecured()
		audience.Who = "anyone, unless the cluster denies access by default"
	}

	if h.Settings.UsesSASL() {
		opts.Authenticate, opts.AuthenticateToken = cluster.Authenticate, cluster.AuthenticateToken
		audience.Passwords = true
	}
	opts.Identify = func(certificate *x509.Certificate) (registry.User, error) {
		if certificate == nil {
			return anonymous, rejection
		}
		principal, err := rules.CertificatePrincipal(tls.ConnectionState{PeerCertificates: []*x509.Certificate{certificate}})
		if err != nil || principal.Name == "" {
			return registry.User{}, weblogin.Rejection("No rule in ssl.principal.mapping.rules derives a name from the client certificate.")
		}
		return registry.User{Principal: principal, Source: cluster.Named(principal.Name)}, nil
	}
	return audience
}

// admitFileUsers verifies passwords with a file in the format of console.users.file.
func admitFileUsers(opts *registry.Options, path string) (Audience, error) {
	check, err := login.OpenUsersFile(path)
	opts.Authenticate = func(_ context.Context, name, password string, _ netip.Addr) (registry.User, error) {
		readOnly, err := check(name, password)
		return registry.User{Principal: auth.Anonymous, Login: name, ReadOnly: readOnly}, err
	}
	return FileUsers(path), err
}
