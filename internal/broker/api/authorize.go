package api

import (
	"reflect"
	"slices"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Requests are authorized before their handler runs, with the ACLs of the same image that the handler uses. dispatch_table.go
// names the authorization of each API. Resources that the client may not access are removed from the request, so that
// the handler never sees them.

// authorization checks a request. If the whole request is denied, it returns the response. Otherwise
// finish, if not nil, adds the denied parts to the handler's response.
type authorization[Q, R any] func(a *API, c *Call, req *Q) (denied *R, finish func(*R))

// authorized wraps a handler with an authorization check.
func authorized[Q, R any](check authorization[Q, R], method func(*API, *Call, *Q) *R) func(*API, *Call, *Q) *R {
	return func(a *API, c *Call, req *Q) *R {
		if a.Authorizer == nil {
			return method(a, c, req)
		}

		denied, finish := check(a, c, req)
		if denied != nil {
			return denied
		}

		resp := method(a, c, req)
		if resp != nil && finish != nil {
			finish(resp)
		}
		return resp
	}
}

// onCluster authorizes APIs that require one operation on the cluster. The response must have an
// error code for the whole request.
func onCluster[Q, R any, PR response[R]](op auth.Operation, method func(*API, *Call, *Q) *R) func(*API, *Call, *Q) *R {
	if _, ok := reflect.TypeFor[R]().FieldByName("ErrorCode"); !ok {
		panic("BUG: a response without a top-level error code needs its own authorization")
	}

	return authorized(func(a *API, c *Call, _ *Q) (*R, func(*R)) {
		if a.checkClusterAccess(c, op) {
			return nil, nil
		}

		resp := new(R)
		PR(resp).SetDefaults()
		reflect.ValueOf(resp).Elem().FieldByName("ErrorCode").SetInt(int64(wire.ClusterAuthorizationFailed))
		return resp, nil
	}, method)
}

// onController is like onCluster for APIs of the controller, whose handlers create the response to a denied request themselves. The
// handler runs even after a denial, but API.controller then gives it a controller that rejects everything.
func onController[Q, R any](op auth.Operation, method func(*API, *Call, *Q) *R) func(*API, *Call, *Q) *R {
	return authorized(func(a *API, c *Call, _ *Q) (*R, func(*R)) {
		if !a.checkClusterAccess(c, op) {
			c.controllerErr = wire.ClusterAuthorizationFailed
		}
		return nil, nil
	}, method)
}

// request builds an authorization request for the call's client.
func (c *Call) request(op auth.Operation, kind auth.ResourceType, name string) auth.Request {
	host := c.Conn.RemoteAddr().Addr()
	if c.forwarded != nil {
		host = c.forwarded.host
	}
	return auth.Request{Principal: c.principal(), Host: host.Unmap().WithZone(""), Operation: op, Resource: kind, Name: name}
}

// isAllowed reports whether the client may perform an operation. Denials are not logged, because it is used to filter
// unauthorized resources out of listings.
func (a *API) isAllowed(c *Call, op auth.Operation, kind auth.ResourceType, name string) bool {
	if a.Authorizer == nil {
		return true
	}
	q := c.request(op, kind, name)
	return a.Authorizer.Decide(c.Image.ACLIndex(), &q).Allowed
}

// checkAccess is like isAllowed for resources that the client has named. The decision is logged.
func (a *API) checkAccess(c *Call, op auth.Operation, kind auth.ResourceType, name string) bool {
	return a.decide(c, op, kind, name, true)
}

// hasClusterWideAccess is like checkClusterAccess for a permission that makes per-resource checks unnecessary. A denial is not logged,
// because the caller then checks each resource.
func (a *API) hasClusterWideAccess(c *Call, op auth.Operation) bool {
	return a.decide(c, op, auth.Cluster, auth.ClusterName, false)
}

// decide reports whether the client may perform an operation, and logs the decision if it may. With logDenied, it also logs and records a
// denial.
func (a *API) decide(c *Call, op auth.Operation, kind auth.ResourceType, name string, logDenied bool) bool {
	if a.Authorizer == nil {
		return true
	}

	req := c.request(op, kind, name)
	decision := a.Authorizer.Decide(c.Image.ACLIndex(), &req)

	// One request can name thousands of resources, so only its first denials are reported.
	if !decision.Allowed && logDenied {
		c.logged++
		if c.logged <= maxLoggedErrors {
			a.clientErrors.recordDenial(req, c.Header.APIKey, c.ClientID(), c.NowMs)
		}
	}
	if decision.Allowed || (logDenied && c.logged <= maxLoggedErrors) {
		a.logDecision(c.Conn.Listener(), c.Header.APIKey, &req, decision)
	}
	return decision.Allowed
}

func (a *API) checkClusterAccess(c *Call, op auth.Operation) bool {
	return a.checkAccess(c, op, auth.Cluster, auth.ClusterName)
}

// authorizedOperations returns the bit field of those of the given operations that the client may perform.
func (a *API) authorizedOperations(c *Call, operations []uint, kind auth.ResourceType, name string) int32 {
	if a.Authorizer == nil {
		return allOperations(operations)
	}
	denied := func(op uint) bool { return !a.isAllowed(c, auth.Operation(op), kind, name) }
	return allOperations(slices.DeleteFunc(slices.Clone(operations), denied))
}

// clusterAuthorizedOperations returns the authorized operations on the cluster, or 0 if the client may not describe it.
func (a *API) clusterAuthorizedOperations(c *Call) int32 {
	if !a.isAllowed(c, auth.Describe, auth.Cluster, auth.ClusterName) {
		return 0
	}
	return a.authorizedOperations(c, clusterOperations, auth.Cluster, auth.ClusterName)
}

// splitAllowed separates the allowed items from the others.
func splitAllowed[T any](items []T, allowed func(*T) bool) (kept, denied []T) {
	kept = make([]T, 0, len(items)) // not nil, because null means all in some requests
	for i := range items {
		if allowed(&items[i]) {
			kept = append(kept, items[i])
		} else {
			denied = append(denied, items[i])
		}
	}
	return kept, denied
}
