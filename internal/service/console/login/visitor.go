package login

import (
	"context"
	"crypto/sha256"
	"net"
	"net/netip"

	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// VisitorOptions returns the connection options for a user at a client address, and the visitor that stands for that user.
func VisitorOptions(opts sampler.Options, from netip.Addr) (sampler.Options, sampler.Visitor) {
	var visitor sampler.Visitor = remoteVisitor{from}
	if opts.Visit != nil {
		principal := auth.Anonymous
		if opts.Login != nil {
			principal = auth.User(opts.Login.User)
			principal.Groups = opts.UserGroups
		}
		visitor = opts.Visit(principal, from)
		opts.Registry.Principal, opts.Registry.From = principal, from
		if local, ok := visitor.(sampler.LocalVisitor); ok {
			opts.Allows = local.Allows
		}
	}

	if opts.Dial == nil {
		opts.Dial = visitor.Dial
	}
	return opts, visitor
}

// remoteVisitor is a user of a cluster that does not run in this process.
type remoteVisitor struct{ from netip.Addr }

// Dial implements sampler.Visitor.
func (v remoteVisitor) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return connpool.DialFrom(ctx, v.from, network, address)
}

// Permissions implements sampler.Visitor. The ACLs of a remote cluster are unknown, so cached responses expire by age
// only.
func (remoteVisitor) Permissions() [sha256.Size]byte { return [sha256.Size]byte{} }
