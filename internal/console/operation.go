package console

import (
	"context"
	"log/slog"

	"github.com/brolga-io/brolga/internal/failure"
)

// operation is the work of an API request or of a command. Its methods are those that both can call, so it must not refer to the
// HTTP request or the server.
type operation struct {
	context.Context
	// k is the caller's view of the cluster. It is nil for a request that names no cluster.
	k      *cluster
	dryRun bool
	target target
	log    *slog.Logger
	// identity and trail attribute and collect the changes. A command has neither.
	identity identity
	trail    *auditTrail
}

// target says what an operation does, so that an authorization error can name the missing ACL. Any field may be empty.
type target struct{ route, topic, group string }

// explain converts an error to its user-facing form. The cause of an unexpected error is logged under a random ID
// and is not sent to the client.
func (c *operation) explain(err error, topic, group string) (*failure.Error, failure.Problem) {
	f, ok := failure.Explain(err)
	f = target{c.target.route, topic, group}.nameMissingACL(f)
	c.trail.failed(f)
	p := f.Problem()
	if !ok {
		p.ID = newToken(6)
		c.log.Error("Console request failed", "id", p.ID, "route", c.target.route, "err", err)
	}
	return f, p
}
