package api

import (
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// nodeRole specifies which node handles a request. wire.API.Listeners specifies which listeners accept it.
type nodeRole int8

const (
	// servedLocally means that the receiving node handles the request.
	servedLocally nodeRole = iota
	// servedByController means that the active controller handles the request. Brokers forward it. Standby controllers reject it,
	// because their clients locate the active controller themselves.
	servedByController
	// servedByBoth means that the receiving node handles part of the request and sends the rest to the active controller.
	servedByBoth
)

// controller returns the controller that handles this request. If c.controllerErr is set, it is one that fails every request with that
// error.
func (a *API) controller(c *Call) *controller.Controller {
	if c.controllerErr != nil {
		return controller.Rejecting(c.controllerErr)
	}
	return a.Controller
}

// mustForward reports whether the request has to be forwarded to the active controller.
func (a *API) mustForward(r *served, c *Call) bool {
	servedBy := r.servedBy
	if r.key == wire.APIKeyAdmin {
		body := c.reader // a copy, so that the handler can still read the operation's name, which is the first field
		servedBy = a.adminOperations[body.CompactString()].servedBy
	}
	return servedBy == servedByController && a.shouldForward(c)
}

// shouldForward reports whether the active controller is in another process and this node forwards
// requests to it.
func (a *API) shouldForward(c *Call) bool {
	return c.forwarded == nil && !a.Controller.IsActive() && a.Forward != nil &&
		a.listenerKind(c.Conn.Listener()) == wire.BrokerListener
}
