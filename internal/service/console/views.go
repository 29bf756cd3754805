package console

import (
	"context"
	"crypto/sha256"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/service/console/login"
)

// userViews holds the connections and cached responses of one principal, separately for each
// client address, because ACLs can depend on the address.
type userViews struct {
	server  *Server
	ctx     context.Context // the views are closed when it is canceled
	id      string
	options ClusterOptions
	limit   int

	mu    sync.Mutex
	token string      // the token from which options.UserGroups was read
	all   []*userView // ordered from least to most recently used
}

// userView is a cluster as one principal sees it from one address.
type userView struct {
	from        netip.Addr
	visitor     sampler.Visitor
	permissions [sha256.Size]byte // hash of the principal's permissions when cluster was opened
	cluster     *cluster
	close       context.CancelFunc
}

const (
	// maxUserAddresses and maxAnonymousAddresses limit the number of views per principal. Beyond the limit, the least
	// recently used view is evicted.
	maxUserAddresses      = 4
	maxAnonymousAddresses = 32
	// staleViewGrace is how long running requests can still use the connections of a replaced view.
	staleViewGrace = 10 * time.Second
)

// at returns the view of the cluster for a client address. If the principal's permissions have changed, the old view
// and its cached data are discarded.
func (vs *userViews) at(from netip.Addr) (*cluster, error) {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	if err := vs.updateGroups(); err != nil {
		return nil, err
	}

	// The view is taken out of the list, and put back at the end if it is still valid.
	if i := slices.IndexFunc(vs.all, func(v *userView) bool { return v.from == from }); i >= 0 {
		v := vs.all[i]
		vs.all = slices.Delete(vs.all, i, i+1)
		if v.cluster.UserGroups == vs.options.UserGroups && v.visitor.Permissions() == v.permissions {
			vs.all = append(vs.all, v)
			return v.cluster, nil
		}
		time.AfterFunc(staleViewGrace, v.close)
	}

	if len(vs.all) >= vs.limit {
		vs.all[0].close()
		vs.all = slices.Delete(vs.all, 0, 1)
	}

	opts, visitor := login.VisitorOptions(vs.options, from)
	v := &userView{from: from, visitor: visitor, permissions: visitor.Permissions()}
	ctx, stop := context.WithCancel(vs.ctx)
	cluster, err := vs.server.openCluster(ctx, vs.id, opts)
	if err != nil {
		stop()
		return nil, err
	}

	cluster.Start()
	if !vs.server.logins.Go(func() { <-ctx.Done(); cluster.Close() }) { // the console is closing
		stop()
		cluster.Close()
		return nil, context.Canceled
	}

	v.cluster, v.close = cluster, stop
	vs.all = append(vs.all, v)
	return cluster, nil
}

// updateGroups reads the groups of a single sign-on user from the current token, because they can change with each refresh.
// They are needed wherever the console evaluates ACLs in the broker's process.
func (vs *userViews) updateGroups() error {
	o := &vs.options
	if o.Login == nil || o.Login.Tokens == nil || o.TokenListener == nil {
		return nil
	}

	token, err := o.Login.Tokens.Token()
	if err != nil || token == vs.token {
		return err
	}

	user, _, err := o.TokenListener.Check(token)
	if err != nil {
		return o.Login.Tokens.Rejected()
	}
	vs.token, o.UserGroups = token, user.Groups
	return nil
}

// openUserViews returns the views of a user who has just logged in from an address.
func (s *Server) openUserViews(ctx context.Context, id string, o ClusterOptions, from netip.Addr) (*userViews, error) {
	vs := &userViews{server: s, ctx: ctx, id: id, options: o, limit: maxUserAddresses}
	_, err := vs.at(from)
	return vs, err
}
