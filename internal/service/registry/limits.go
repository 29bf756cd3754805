package registry

import (
	"cmp"
	"context"
	"net/netip"
	"strings"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/registry/store"
)

// Resources that requests share. A user gets only a part of each.
const (
	// bodyBudget is for the bodies that are larger than smallBodyBytes. The connection limit bounds the others.
	bodyBudget     = 16 << 20
	smallBodyBytes = 32 << 10
	// responseBudget is for the responses that are larger than smallBodyBytes, while clients receive them.
	responseBudget = 128 << 20
	// maxParsers is the number of users whose schemas are parsed and compared at the same time, and maxWriters the number whose
	// changes are being prepared or written.
	maxParsers = 4
	maxWriters = 4
	// maxStoredBytes limits the memory of all schemas and settings in a process without a memory limit.
	maxStoredBytes = 512 << 20
	// maxContextsPerUser is a tenth of the contexts for which the cluster reserves IDs.
	maxContextsPerUser = 1000
)

// client is who a request is charged to: a principal or, without authentication, an address. The zero value is the broker.
type client struct {
	principal auth.Principal
	host      netip.Addr
}

func (c *call) client() client {
	if c.user.Principal.Is(auth.Anonymous) {
		return client{auth.Anonymous, c.from}
	}
	return client{principal: c.user.Principal.Identity()}
}

// owner returns the name under which the user's records count against the capacity, or "" without authentication.
func (c *call) owner() string {
	if c.user.Principal.Is(auth.Anonymous) {
		return ""
	}
	return c.user.Principal.String()
}

// budgets are the resources that requests share. keptConns counts the connections that are protected from being closed for new ones.
type budgets struct {
	bodies, responses, parsers, writers, keptConns *fair.Semaphore[client]
}

func newBudgets(maxConns int) budgets {
	conns := int64(cmp.Or(maxConns, web.DefaultMaxConns))
	return budgets{
		bodies:    fair.NewSemaphore[client](bodyBudget, bodyBudget/4),
		responses: fair.NewSemaphore[client](responseBudget, responseBudget/2),
		parsers:   fair.NewSemaphore[client](maxParsers, 1),
		writers:   fair.NewSemaphore[client](maxWriters, 1),
		keptConns: fair.NewSemaphore[client](conns, conns/2),
	}
}

func defaultBudget() *fair.StateBudget {
	return fair.NewStateBudget(cmp.Or(fair.DefaultStateCapacity(), maxStoredBytes))
}

// stateOwner converts a result of call.owner, so that a user's schemas and groups count together.
func stateOwner(owner string) fair.StateOwner {
	if owner == "" {
		return fair.ByKind("schemas")
	}
	return fair.ByUser(strings.TrimPrefix(owner, "User:"))
}

// withSlot runs f while a client holds one unit of a semaphore.
func withSlot(ctx context.Context, slots *fair.Semaphore[client], who client, f func() error) error {
	if err := slots.Acquire(ctx, who, 1); err != nil {
		return err
	}
	defer slots.Release(who, 1)
	return f()
}

// compute runs a function that parses schemas in the user's parser slot, which limits both CPU and memory. f must not wait for
// the cluster.
func (c *call) compute(f func() error) error { return withSlot(c.ctx, c.parsers, c.client(), f) }

// checkSize returns an error if records that add to a subject or context exceed a limit.
func (c *call) checkSize(scope string, records store.Records) error {
	for _, r := range records {
		if len(r.Key)+len(r.Value) > maxRecordBytes {
			return fail(codeTooLarge, "The schema or configuration is too large: the limit is %d bytes.", maxRecordBytes)
		}
	}

	own := c.store.UsageOf(c.owner())
	added := c.store.Growth(records)
	switch {
	case !c.o.Stored.Admit(stateOwner(c.owner()), added.Bytes, fair.Create):
		return fail(codeNotPermitted, "%s has used up its share of the memory (stored.state.max.bytes). Permanently delete subjects "+
			"that are no longer needed, or raise the limit.", cmp.Or(c.owner(), "The schema registry"))
	case c.owner() == "" || c.effectiveMode(scope) == modeImport: // an administrator is importing the schemas of all users
		return nil
	case added.Contexts > 0 && own.Contexts >= maxContextsPerUser:
		return fail(codeNotPermitted, "%s has created %d contexts, which is the limit. Use an existing one.", c.owner(), own.Contexts)
	}
	return nil
}
