package server

import (
	"net/netip"

	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// The memory of an idle connection: its goroutine, its state, and the smallest read buffer and response. With TLS, there are also the
// buffers for encrypted records.
const (
	plainConnBytes   = 16 << 10
	securedConnBytes = 48 << 10
)

// maxUnadmitted limits the connections that exceed their user's memory and stay open until their first request, which shows whether
// they belong to another node. A further one displaces the oldest, so that silent connections cannot keep a node out.
const maxUnadmitted = 256

// OwnerOf returns the user whom a client is charged to.
func OwnerOf(p auth.Principal, from netip.Addr) memory.Owner {
	if p.Is(auth.Anonymous) {
		return memory.Owner{Host: from}
	}
	return memory.Owner{Principal: p.String()} // without token or groups, which must not give a user a second account
}

// Memory returns the meter of the connection. It is nil, and has no limit, if the client is another node.
func (c *Conn) Memory() *memory.Meter { return c.meter.Load() }

// openAccount charges the connection to its user, once that is known.
func (c *Conn) openAccount() {
	meter := c.srv.cfg.Accounts.Open(OwnerOf(c.session.principal, c.ip), c.abort)
	bytes := int64(plainConnBytes)
	if c.secured != nil {
		bytes = securedConnBytes
	}
	admitted := meter.Admit(bytes)
	c.setMeter(meter)
	c.authenticating = false
	if admitted {
		return
	}

	// The connection does not fit in its user's memory, but it may be another node's. It stays open until identify can tell.
	c.unadmitted.Store(true)
	place := c.srv.unadmittedCount.Add(1) % maxUnadmitted
	if oldest := c.srv.unadmitted[place].Swap(c); oldest != nil && oldest.unadmitted.Load() {
		oldest.abort()
	}
}

// setMeter moves the connection and its read buffer to another meter.
func (c *Conn) setMeter(meter *memory.Meter) {
	c.in.chargeTo(meter)
	c.meter.Swap(meter).Close()

	// An earlier abort or shutdown has canceled only the previous meter.
	if c.closing.Load() || c.srv.draining.Load() {
		meter.Cancel()
	}
}

// identify inspects the start of the first request after authentication. Replication and the quorum must never wait for clients, so
// another node's connection leaves its account, even if clients have the same principal and host. It returns memory.ErrExhausted for a
// client's connection that does not fit in its user's memory.
func (c *Conn) identify(request []byte) error {
	if c.identified || c.authenticating {
		return nil
	}
	c.identified = true

	if sentByNode(request) && c.srv.handler.MayBeNode(c) {
		c.setMeter(nil)
		c.unadmitted.Store(false)
	}

	if c.unadmitted.Load() {
		return memory.ErrExhausted
	}
	return nil
}
