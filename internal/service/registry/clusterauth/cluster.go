package clusterauth

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/ratelimit"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/weblogin"
	"github.com/brolga-io/brolga/internal/service/registry"
)

// maxNameBytes is the length of the longest name that fits in a query however it is escaped. Longer ones are denied.
const maxNameBytes = 8 << 10

// ErrAnonymous is the reason why a registry without a login denies all requests.
const ErrAnonymous weblogin.Rejection = "This service is locked because its cluster is secured. Connect it to a SASL listener, " +
	"require client certificates, or set users.file or allow.anonymous."

// Options configure a Cluster.
type Options struct {
	// Own holds the seed brokers and the registry's own security settings. Users holds the same without SASL.
	Own, Users []kgo.Opt
	// Mechanism is tried first for passwords.
	Mechanism string
	// Only, if not nil, holds the only mechanisms that are tried.
	Only []string
	// NamesUsers makes Ready wait until Named and Unsecured work, which need a permission of their own. Set it for a service that is
	// meant for clients without a SASL login.
	NamesUsers bool
	// Timeout limits VerifyPassword and VerifyToken at each broker. The default is three seconds.
	Timeout time.Duration

	Now func() time.Time
	Log *slog.Logger
}

// Cluster authenticates and authorizes the users of a registry. It is safe for concurrent use.
type Cluster struct {
	o          Options
	mechanisms []string
	clients    clients
	warnings   *ratelimit.Limiter
	// seed is the index of the seed broker that responded last.
	seed atomic.Int64
	// ready is set once Ready has succeeded. A client's login does not count, because it needs no permission.
	ready atomic.Bool
	// noAuthorizerAt is when the cluster was last found or assumed to have no authorizer. It is nil if the last report was that there
	// is one, and before the first report. See uncheckedPolicy.
	noAuthorizerAt atomic.Pointer[time.Time]
}

// New returns a Cluster that connects on first use.
func New(o Options) *Cluster {
	o.Timeout = cmp.Or(o.Timeout, brokerTimeout)
	k := &Cluster{
		o: o, mechanisms: []string{auth.ScramSHA512, auth.ScramSHA256, auth.Plain}, warnings: ratelimit.New(o.Now, 0.1, 10*time.Second),
	}
	if i := slices.Index(k.mechanisms, o.Mechanism); i > 0 {
		k.mechanisms[0], k.mechanisms[i] = k.mechanisms[i], k.mechanisms[0]
	}
	k.mechanisms = slices.DeleteFunc(k.mechanisms, func(m string) bool { return o.Only != nil && !slices.Contains(o.Only, m) })
	return k
}

// Close closes the connections.
func (k *Cluster) Close() { k.clients.close() }

// Ready returns an error until the cluster has shown that it can authorize users.
func (k *Cluster) Ready(ctx context.Context) error {
	if k.ready.Load() {
		return nil
	}

	user := "" // the service's own
	if k.o.NamesUsers {
		user = auth.Anonymous.Name
	}
	_, err := k.Named(user).Permissions(ctx, netip.Addr{}, nil)
	if err == nil {
		k.ready.Store(true)
	}
	return err
}

// Authenticate implements registry.Options.Authenticate.
func (k *Cluster) Authenticate(ctx context.Context, name, password string, _ netip.Addr) (user registry.User, err error) {
	for _, mechanism := range k.mechanisms {
		user, err = k.logIn(ctx, credentials{mechanism: mechanism, user: name, secret: password})
		if !errors.Is(err, registry.ErrCredentials) {
			break
		}
	}
	return user, err
}

// AuthenticateToken implements registry.Options.AuthenticateToken.
func (k *Cluster) AuthenticateToken(ctx context.Context, token string) (registry.User, error) {
	return k.logIn(ctx, credentials{mechanism: auth.OAuthBearer, secret: token})
}

// logIn uses a new connection, because open ones survive a password change.
func (k *Cluster) logIn(ctx context.Context, login credentials) (registry.User, error) {
	client, err := k.connect(login)
	if err != nil {
		return registry.User{}, err
	}
	defer client.Close()

	resp, err := k.queryBrokers(ctx, client, adminapi.PermissionsQuery{})
	if err != nil {
		return registry.User{}, login.classify(err)
	}

	user := registry.User{Principal: auth.User(login.user), Source: source{k: k, login: login}}
	if resp.Principal != "" {
		user.Principal, err = auth.ParsePrincipal(resp.Principal)
	}
	return user, err
}

// Named returns the permissions of a user whom the registry has identified itself.
func (k *Cluster) Named(user string) registry.PermissionSource {
	return source{k: k, login: credentials{own: true}, user: user}
}

// Unsecured returns the permissions of User:ANONYMOUS, unless the cluster denies access by default. On such a cluster,
// that user is often a super user, meant for a listener that only the brokers can reach.
func (k *Cluster) Unsecured() registry.PermissionSource {
	return source{k: k, login: credentials{own: true}, user: auth.Anonymous.Name, onlyUnsecured: true}
}

// source is a user with a login, or a user's name for a query with the registry's own credentials.
type source struct {
	k             *Cluster
	login         credentials
	user          string
	onlyUnsecured bool
}

// Permissions implements registry.PermissionSource.
func (s source) Permissions(ctx context.Context, from netip.Addr, topics []string) (registry.Permissions, error) {
	k, now := s.k, s.k.o.Now()
	noAuthorizerAt := k.noAuthorizerAt.Load()
	policy := uncheckedPolicyAt(noAuthorizerAt, now)
	switch policy {
	case allowWithoutQuery:
		return registry.Permissions{Unrestricted: true}, nil
	case allowIfQueryFails:
		// An outage must delay the request only briefly. Since a failure allows it, its client must not be able to cause one by canceling.
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), noAuthorizerTTL/2)
		defer cancel()
	}

	found, err := s.query(ctx, from, topics)
	if err == nil {
		return found, nil
	}

	if k.allowsAfterFailure(policy, err) {
		// The next requests need not wait for the same failure. The time is not renewed before the query, or concurrent requests would
		// miss a new authorizer.
		k.noAuthorizerAt.CompareAndSwap(noAuthorizerAt, new(k.o.Now()))
		return registry.Permissions{Unrestricted: true}, nil
	}
	if k.warnings.Allow() {
		k.o.Log.Warn("This service rejects requests because it cannot determine their permissions", "err", err)
	}
	return found, err
}

// query asks the brokers for the permissions, with as many queries as the topics need.
func (s source) query(ctx context.Context, from netip.Addr, topics []string) (found registry.Permissions, _ error) {
	client, release, err := s.k.clients.get(s.login, s.k.connect)
	if err != nil {
		return found, err
	}
	defer release()

	query := adminapi.PermissionsQuery{User: s.user}
	if from.IsValid() {
		query.Host = from.String()
	}

	topics = slices.DeleteFunc(slices.Clone(topics), func(name string) bool { return len(name) > maxNameBytes })
	found.Topics = make(map[string]int32, len(topics))
	// One query is sent even without topics, for the permissions on the cluster.
	for first := true; first || len(topics) > 0; first = false {
		query.Topics, topics = nextBatch(topics)
		resp, err := s.k.queryBrokers(ctx, client, query)
		switch {
		case err != nil:
			return found, s.login.classify(err)
		case !resp.Authorizer:
			return registry.Permissions{Unrestricted: true}, nil
		case resp.DenyByDefault && s.onlyUnsecured:
			return found, ErrAnonymous
		case len(resp.Topics) != len(query.Topics):
			return found, fmt.Errorf("the broker returned %d results for %d topics", len(resp.Topics), len(query.Topics))
		}
		found.Cluster = resp.Cluster

		for i, name := range query.Topics {
			found.Topics[name] = resp.Topics[i]
		}
	}
	return found, nil
}

// nextBatch splits off the names that fit in one query.
func nextBatch(names []string) (batch, rest []string) {
	bytes := 0
	for i, name := range names {
		bytes += len(name)
		if bytes > maxNameBytes || i == adminapi.MaxPermissionsTopics {
			return names[:i], names[i:]
		}
	}
	return names, nil
}

func isRejectedLogin(err error) bool {
	return errors.Is(err, kerr.SaslAuthenticationFailed) || errors.Is(err, kerr.UnsupportedSaslMechanism)
}
