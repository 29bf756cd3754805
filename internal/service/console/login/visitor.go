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
func VisitorOptions(o sampler.Options, from netip.Addr) (sampler.Options, sampler.Visitor) {
	var v sampler.Visitor = remoteVisitor{from}
	if o.Visit != nil {
		who := auth.Anonymous
		if o.Login != nil {
			who = auth.User(o.Login.User)
			who.Groups = o.UserGroups
		}
		v = o.Visit(who, from)
		o.Registry.Principal, o.Registry.From = who, from
		if local, ok := v.(sampler.LocalVisitor); ok {
			o.Allows = local.Allows
		}
	}

	if o.Dial == nil {
		o.Dial = v.Dial
	}
	return o, v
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
