package clusterauth

// This file decides when a request is allowed although no broker has checked it. That happens only while the last report of the
// brokers is that the cluster has no authorizer; see "The schema registry" in docs/operate/services.md.

import (
	"errors"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/registry"
)

// noAuthorizerTTL is how long a cluster without an authorizer is not queried again.
const noAuthorizerTTL = time.Second

// uncheckedPolicy says what becomes of a request for which the brokers have not reported permissions.
type uncheckedPolicy int

const (
	// denyUnchecked rejects the request. The cluster has an authorizer, or no broker has reported yet whether it has one.
	denyUnchecked uncheckedPolicy = iota
	// allowIfQueryFails queries the brokers, because the cluster may have been secured since it was last seen without an authorizer.
	// If they cannot tell, there is no known ACL to enforce, so schemas stay readable while the brokers are down.
	allowIfQueryFails
	// allowWithoutQuery saves the query, because the cluster was found or assumed to have no authorizer within noAuthorizerTTL.
	allowWithoutQuery
)

// uncheckedPolicyAt returns the policy for a value of Cluster.noAuthorizerAt.
func uncheckedPolicyAt(noAuthorizerAt *time.Time, now time.Time) uncheckedPolicy {
	switch {
	case noAuthorizerAt == nil:
		return denyUnchecked
	case now.Sub(*noAuthorizerAt) < noAuthorizerTTL:
		return allowWithoutQuery
	}
	return allowIfQueryFails
}

// allowsAfterFailure reports whether a request that began under a policy is allowed although its query has failed with err.
func (k *Cluster) allowsAfterFailure(policy uncheckedPolicy, err error) bool {
	switch {
	case policy != allowIfQueryFails:
		return false
	case errors.Is(err, registry.ErrCredentials): // this is no outage: a broker has rejected the user's login
		return false
	case k.noAuthorizerAt.Load() == nil: // this query, or a concurrent one, has found an authorizer
		return false
	}
	return true
}

// recordAuthorizer updates noAuthorizerAt with the result of a query to one broker.
func (k *Cluster) recordAuthorizer(resp *adminapi.Permissions, err error) {
	switch {
	case errors.Is(err, errCannotEnforce): // there is an authorizer, although the query has failed
		k.noAuthorizerAt.Store(nil)
	case err != nil: // any other failure says nothing about the authorizer, so the last report stands
	case resp.Authorizer:
		k.noAuthorizerAt.Store(nil)
	default:
		k.noAuthorizerAt.Store(new(k.o.Now()))
	}
}
