package clusterauth

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/clientsecurity"
	"github.com/brolga-io/brolga/internal/service/registry"
)

const (
	// maxIdleClients limits the clients that are kept between requests. Other users connect for each query.
	maxIdleClients = 256
	idleTime       = 30 * time.Second
)

// credentials are a user's SASL login or, if own is set, stand for the registry's own security settings.
type credentials struct {
	own                     bool
	mechanism, user, secret string
}

// classify returns registry.ErrCredentials if a broker has rejected a user's login.
func (c credentials) classify(err error) error {
	if !c.own && isRejectedLogin(err) {
		return registry.ErrCredentials
	}
	return err
}

func (c credentials) sasl() sasl.Mechanism {
	token := func(context.Context) (string, error) { return c.secret, nil }
	return &clientsecurity.Login{Mechanism: c.mechanism, User: c.user, Password: c.secret, Token: token}
}

func (k *Cluster) connect(login credentials) (*kgo.Client, error) {
	security := k.o.Own
	if !login.own {
		security = append(slices.Clone(k.o.Users), kgo.SASL(login.sasl()))
	}
	own := []kgo.Opt{kgo.ClientID("brolga-schema-registry"), kgo.DisableClientMetrics(), kgo.RequestTimeoutOverhead(k.o.Timeout)}
	return kgo.NewClient(slices.Concat(security, own, adminapi.ClientOptions())...)
}

// clients shares one client among the requests with the same credentials.
type clients struct {
	mu      sync.Mutex
	byLogin map[credentials]*sharedClient
	closed  bool
}

type sharedClient struct {
	*kgo.Client
	requests int
	idle     *time.Timer
}

// get returns the client for a login. The caller must call release.
func (cs *clients) get(login credentials, connect func(credentials) (*kgo.Client, error)) (_ *kgo.Client, release func(), _ error) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if cs.closed {
		return nil, nil, kgo.ErrClientClosed
	}

	shared := cs.byLogin[login]
	if shared == nil {
		client, err := connect(login)
		if err != nil {
			return nil, nil, err
		}
		shared = &sharedClient{Client: client}
		shared.idle = time.AfterFunc(idleTime, func() { cs.closeIfIdle(login, shared) })
		if cs.byLogin == nil {
			cs.byLogin = map[credentials]*sharedClient{}
		}
		cs.byLogin[login] = shared
	}

	shared.requests++
	return shared.Client, func() {
		cs.mu.Lock()
		defer cs.mu.Unlock()
		shared.requests--
		if len(cs.byLogin) > maxIdleClients {
			shared.idle.Reset(0) // too many clients are open to keep this one
		} else {
			shared.idle.Reset(idleTime)
		}
	}, nil
}

func (cs *clients) closeIfIdle(login credentials, c *sharedClient) {
	cs.mu.Lock()
	idle := c.requests == 0 && cs.byLogin[login] == c
	if idle {
		delete(cs.byLogin, login)
	}
	cs.mu.Unlock()

	if idle {
		c.Close()
	}
}

func (cs *clients) close() {
	cs.mu.Lock()
	all := cs.byLogin
	cs.byLogin, cs.closed = nil, true
	cs.mu.Unlock()

	for _, c := range all {
		c.idle.Stop()
		c.Close()
	}
}
