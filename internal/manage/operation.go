package manage

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"log/slog"
	"net/netip"

	"github.com/brolga-io/brolga/internal/failure"
)

// Operation is one caller's work on a cluster: a request to the console, or a step of a command. Its methods validate a change,
// describe it and, unless dryRun is set, make it. They read the sampler's latest snapshots, and their errors are for failure.Explain.
type Operation struct {
	context.Context
	// Cluster is the caller's view of the cluster. Only explain works without one.
	Cluster *Cluster
	DryRun  bool
	Target  Target
	Log     *slog.Logger
	// Caller and Auditor attribute and collect the changes. A command has neither.
	Caller  Caller
	Auditor Auditor
}

// Caller identifies who has requested an operation.
type Caller struct {
	Name    string     // "" without a login
	Address string     // the client's IP address
	IP      netip.Addr // Address in parsed form
}

// Auditor is told what an operation does. Its methods may be called concurrently.
type Auditor interface {
	// Changed receives a sentence that describes a change.
	Changed(sentence string)
	// Failed receives each error that is explained to the caller.
	Failed(problem *failure.Error)
}

// Target says what an operation does, so that an authorization error can name the missing ACL. Any field may be empty.
type Target struct{ Name, topic, group string }

// Explain converts an error to its user-facing form. The cause of an unexpected error is logged under a random ID
// and is not sent to the client.
func (c *Operation) Explain(err error, topic, group string) (*failure.Error, failure.Problem) {
	f, ok := failure.Explain(err)
	f = Target{c.Target.Name, topic, group}.nameMissingACL(f)
	if c.Auditor != nil {
		c.Auditor.Failed(f)
	}
	p := f.Problem()
	if !ok {
		p.ID = newErrorID()
		c.Log.Error("Console request failed", "id", p.ID, "route", c.Target.Name, "err", err)
	}
	return f, p
}

// newErrorID returns 12 random hexadecimal digits.
func newErrorID() string {
	b := make([]byte, 6)
	_, _ = rand.Read(b) // crypto/rand.Read never returns an error
	return hex.EncodeToString(b)
}
