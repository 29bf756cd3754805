package api

import (
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// principal returns the principal of the request.
func (c *Call) principal() auth.Principal {
	if c.detachedAs != nil {
		return *c.detachedAs
	}
	if c.forwarded != nil {
		return c.forwarded.principal
	}
	return c.Conn.Principal()
}

// caller returns the identity of the client for the controller.
func (c *Call) caller(a *API) controller.Caller {
	caller := controller.Caller{Principal: c.principal(), ClientID: c.ClientID(), Version: c.Version, Broker: a.BrokerID}
	caller.Mutations = c.mutations()
	caller.StoredUser = c.Conn.Credential.Load() != nil
	switch {
	case c.forwarded != nil:
		caller.Broker, caller.StoredUser = c.forwarded.broker, c.forwarded.storedUser
	case a.listenerKind(c.Conn.Listener()) == wire.ControllerListener:
		caller.Broker = controller.NoBroker
	}
	return caller
}
