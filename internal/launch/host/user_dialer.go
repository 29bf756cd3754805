package host

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// userDialer connects a user of a built-in service to this node's cluster without granting the privileges of the node's address. The
// local broker sees the user's own address. Other brokers see the node's address, so they are used only while no
// host-based ACL could give the user more access that way.
type userDialer struct {
	broker     *Broker
	listener   string
	authorizer *auth.Authorizer // nil if none is configured
	principal  auth.Principal
	from       netip.Addr

	mu     sync.Mutex
	index  *auth.Index // the index from which latest was computed
	latest userACLs
}

// userACLs summarizes the ACLs that affect a user.
type userACLs struct {
	digest [sha256.Size]byte
	// byHost is true if an ACL denies the user's address, or allows only other addresses.
	byHost bool
}

// acls returns the summary for the current metadata. It is computed again only when the ACL index has changed.
func (v *userDialer) acls() userACLs {
	if v.authorizer == nil || v.authorizer.IsSuper(v.principal) {
		return userACLs{}
	}

	image := v.broker.Image()
	v.mu.Lock()
	defer v.mu.Unlock()
	if image.ACLIndex() == v.index {
		return v.latest
	}

	v.index = image.ACLIndex()
	v.latest = userACLs{}
	digest := sha256.New()
	principals := v.index.ACLPrincipals(v.principal)
	for record := range image.ACLs() {
		acl := record.Entry()
		applies := principals[acl.Principal]
		// With allow.everyone.if.no.acl.found, an ACL for one user denies the resource to all others.
		if applies || v.authorizer.AllowIfNoACL {
			fmt.Fprintln(digest, acl.String(), applies)
		}
		if applies && acl.Host != auth.Wildcard && auth.ParseHost(acl.Host).Contains(v.from) == (acl.Permission == auth.Deny) {
			v.latest.byHost = true
		}
	}
	digest.Sum(v.latest.digest[:0])
	return v.latest
}

// Permissions implements sampler.Visitor.
func (v *userDialer) Permissions() [sha256.Size]byte { return v.acls().digest }

// Allows implements sampler.LocalVisitor.
func (v *userDialer) Allows(op auth.Operation, resource auth.ResourceType, name string) bool {
	request := auth.Request{Principal: v.principal, Host: v.from, Operation: op, Resource: resource, Name: name}
	return v.authorizer == nil || v.authorizer.Decide(v.broker.Image().ACLIndex(), &request).Allowed
}

// Dial implements sampler.Visitor.
func (v *userDialer) Dial(ctx context.Context, network, address string) (nc net.Conn, err error) {
	if address == v.broker.Seed(v.listener) {
		if nc, err = v.broker.Server().Attach(v.listener, v.from); err != nil {
			return nil, &net.OpError{Op: "dial", Net: network, Err: err}
		}
		return v.broker.Security().ConsoleHandshake(ctx, v.listener, address, nc)
	}

	if nc, err = connpool.DialFrom(ctx, v.from, network, address); err != nil {
		return nil, err
	}
	// Unless the connection comes from the user's own loopback address, the broker sees this node's address.
	local, ok := nc.LocalAddr().(*net.TCPAddr)
	hasUsersAddress := ok && v.from.IsLoopback() && local.AddrPort().Addr().Unmap() == v.from
	if !hasUsersAddress {
		if err := v.checkHostACLs("dial"); err != nil {
			nc.Close()
			return nil, err
		}
		nc = nodeAddressConn{nc, v}
	}
	return v.broker.Security().ConsoleHandshake(ctx, v.listener, address, nc)
}

// checkHostACLs returns an error for the network operation op if an ACL denies the user's address, or allows only others.
func (v *userDialer) checkHostACLs(op string) error {
	if !v.acls().byHost {
		return nil
	}
	return &net.OpError{Op: op, Net: "tcp", Err: failure.Forbidden("Your ACLs depend on the client host, and other brokers would see " +
		"this node's address instead of yours. Use the console of the broker that hosts the data.")}
}

// nodeAddressConn is a connection to another broker from the node's address.
type nodeAddressConn struct {
	net.Conn
	v *userDialer
}

// Write fails as soon as a host-based ACL applies to the user.
func (c nodeAddressConn) Write(b []byte) (int, error) {
	if err := c.v.checkHostACLs("write"); err != nil {
		return 0, err
	}
	return c.Conn.Write(b)
}

// IsOwnEndpoint reports whether an address may be a listener of this node's cluster. User-added clusters must not point
// to one, because such a listener may trust the node's address.
func (b *Broker) IsOwnEndpoint(ctx context.Context, to netip.AddrPort) bool {
	var endpoints []metadata.Endpoint
	image := b.Image()
	for broker := range image.Brokers() {
		endpoints = append(endpoints, broker.Endpoints...)
	}
	for c := range image.Controllers() {
		endpoints = append(endpoints, c.Endpoints...)
	}

	// A host is a candidate if it listens on the same port.
	var hosts []string
	for _, e := range endpoints {
		if int(e.Port) == int(to.Port()) {
			hosts = append(hosts, e.Host)
		}
	}
	for _, l := range slices.Concat(b.Config.Listeners(), b.Config.ControllerListeners()) {
		if l.Port == int(to.Port()) || strings.HasSuffix(b.Address(l.Name), ":"+strconv.Itoa(int(to.Port()))) {
			hosts = append(hosts, "localhost")
		}
	}

	return slices.ContainsFunc(hosts, func(host string) bool {
		addrs, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host) // the console cannot reach a host that it cannot resolve
		return slices.ContainsFunc(addrs, func(a netip.Addr) bool { return a.Unmap() == to.Addr() || (isLocal(a) && isLocal(to.Addr())) })
	})
}

// isLocal reports whether an address belongs to this machine. It returns true if that cannot be determined.
func isLocal(addr netip.Addr) bool {
	if addr = addr.Unmap(); addr.IsLoopback() || addr.IsUnspecified() {
		return true
	}

	own, err := net.InterfaceAddrs()
	return err != nil || slices.ContainsFunc(own, func(a net.Addr) bool {
		prefix, ok := a.(*net.IPNet)
		return ok && prefix.IP.Equal(addr.AsSlice())
	})
}
