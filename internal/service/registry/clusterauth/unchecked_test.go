package clusterauth

import (
	"context"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/registry"
)

func TestUncheckedRequestsAreDeniedByDefault(t *testing.T) {
	now := time.Now()
	k := New(Options{Now: func() time.Time { return now }})
	outage := context.DeadlineExceeded
	var zero uncheckedPolicy
	if got := uncheckedPolicyAt(k.noAuthorizerAt.Load(), now); got != zero {
		t.Errorf("a new Cluster has policy %d, want the zero value", got)
	}

	k.recordAuthorizer(&adminapi.Permissions{Authorizer: false}, nil)
	k.recordAuthorizer(nil, outage)
	if k.allowsAfterFailure(zero, outage) {
		t.Error("the zero policy allows a request")
	}
	if got := uncheckedPolicyAt(k.noAuthorizerAt.Load(), now); got != allowWithoutQuery {
		t.Errorf("right after a report of no authorizer, the policy is %d, want allowWithoutQuery", got)
	}

	later := uncheckedPolicyAt(k.noAuthorizerAt.Load(), now.Add(noAuthorizerTTL))
	if !k.allowsAfterFailure(later, outage) {
		t.Error("an outage of a cluster without an authorizer denies a request")
	}
	if k.allowsAfterFailure(later, registry.ErrCredentials) {
		t.Error("a rejected login is allowed")
	}

	k.recordAuthorizer(nil, errCannotEnforce)
	if k.allowsAfterFailure(later, outage) {
		t.Error("a request is allowed after an authorizer was found")
	}
}
