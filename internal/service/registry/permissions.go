package registry

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"net/netip"
	"slices"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/weblogin"
	"github.com/brolga-io/brolga/internal/service/registry/store"
)

// PermissionSource asks the cluster what a user may do.
type PermissionSource interface {
	// Permissions returns the user's current permissions at an address, on the cluster and on some topics. The error is
	// ErrCredentials if the login is no longer valid. Only the text of a weblogin.Rejection is shown to the client.
	Permissions(ctx context.Context, from netip.Addr, topics []string) (Permissions, error)
}

// Permissions holds sets of allowed operations, with one bit for each auth.Operation.
type Permissions struct {
	// Unrestricted is true if the cluster has no authorizer.
	Unrestricted bool
	Cluster      int32
	Topics       map[string]int32
}

// maxPermissionRounds is the number of attempts after which a request asks about all subjects at once. Otherwise, each
// reference of a schema would need an attempt of its own.
const maxPermissionRounds = 4

// allows decides a request. If the cluster has yet to be asked, it denies the request and adds its topic to c.undecided.
func (c *call) allows(req auth.Request) bool {
	switch {
	case c.user.Source == nil:
		return c.o.Authorize == nil || c.o.Authorize(req)
	case c.granted.Unrestricted:
		return true
	case req.Resource == auth.Cluster:
		return c.granted.Cluster&(1<<req.Operation) != 0
	}

	operations, known := c.granted.Topics[req.Name]
	if !known {
		c.undecided[req.Name] = true
	}
	return operations&(1<<req.Operation) != 0
}

// isUnrestricted reports whether no ACLs apply to the user.
func (c *call) isUnrestricted() bool {
	return (c.user.Source == nil && c.o.Authorize == nil) || c.granted.Unrestricted
}

// withPermissions repeats a handler until it has run with all the permissions that it checks. The cluster is asked only
// between attempts, so that a listing needs one round trip, and a user whom the brokers throttle holds neither the
// writer nor a parser. Repeating is safe because update changes nothing while a permission is undecided.
func (c *call) withPermissions(rt *route, handle func() (any, error)) (any, error) {
	if c.user.Source == nil {
		return handle()
	}

	if c.undecided == nil {
		c.undecided, c.granted.Topics = map[string]bool{}, map[string]int32{}
		// Most requests need only the subject in their path, so the first query includes it. canSee is called, here and below, for its
		// effect on c.undecided. Under /schemas, the parameter is an ID or a GUID instead.
		if len(c.params) > 0 && rt.path[0] != "schemas" {
			c.canSee(c.store.ResolveAlias(store.Qualify(c.context, c.params[0])))
		}
		if err := c.fetchPermissions(); err != nil {
			c.undecided = nil
			return nil, err
		}
	}

	for round := 1; ; round++ {
		result, err := handle()
		if len(c.undecided) == 0 {
			return result, err
		}

		if round == maxPermissionRounds {
			for _, subject := range c.store.Subjects() {
				c.canSee(subject)
			}
		}
		if err := c.fetchPermissions(); err != nil {
			return nil, err
		}
	}
}

// fetchPermissions moves the topics in c.undecided to c.granted.
func (c *call) fetchPermissions() error {
	found, err := c.user.Source.Permissions(c.ctx, c.from, slices.Collect(maps.Keys(c.undecided)))
	if err != nil {
		return accessError(err)
	}

	c.granted.Unrestricted, c.granted.Cluster = found.Unrestricted, found.Cluster
	for topic := range c.undecided {
		c.granted.Topics[topic] = found.Topics[topic]
	}
	clear(c.undecided)
	return nil
}

// accessError returns the response to a failure to authenticate a user or to determine the user's permissions.
func accessError(err error) error {
	if rejection, ok := errors.AsType[weblogin.Rejection](err); ok {
		return fail(codeForbidden, "%s", rejection)
	}
	if errors.Is(err, ErrCredentials) {
		return fail(codeUnauthenticated, "Invalid credentials.")
	}
	return fail(http.StatusServiceUnavailable, "Credentials and permissions cannot be verified at the moment. See the server's log.")
}

// checkReferencesVisible returns an error unless the user may read everything that a version references, directly or
// indirectly. The error does not name the subject.
func (c *call) checkReferencesVisible(v *store.Version) error {
	if c.isUnrestricted() {
		return nil
	}

	hidden := false
	r := resolver{store: c.store, check: func(subject string) error {
		hidden = !c.canSee(subject) || hidden // canSee comes first, so that one attempt collects all undecided topics
		return nil
	}}
	_ = r.resolve(v.Subject, v.References) // parsing fails at the same reference, and reports it

	if hidden {
		return fail(codeForbidden, "%s is denied operation %s on a subject that this schema references.", c.user.Principal, auth.Describe)
	}
	return nil
}

// withoutHiddenAlias removes the alias from the configuration of a scope unless the user may read its target.
func (c *call) withoutHiddenAlias(scope string, config store.Config) store.Config {
	if config.Alias != "" && !c.canSee(store.Qualify(store.ContextOf(scope), config.Alias)) {
		config.Alias = ""
	}
	return config
}
