package api

import (
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func (a *API) restoreFinish(*Call, struct{}) (adminapi.RestoreFinished, error) {
	if a.FinishRestore == nil {
		return adminapi.RestoreFinished{}, wire.Errorf(wire.InvalidRequest, "This operation must be sent to a broker.")
	}
	topics, err := a.FinishRestore()
	a.AwaitMetadata()
	return adminapi.RestoreFinished{Topics: topics}, err
}

func (a *API) settledTransactions(*Call, struct{}) ([]int32, error) {
	return a.Transactions.Settled(), nil
}

func (a *API) restoreSpace(*Call, struct{}) (adminapi.RestoreSpace, error) {
	if a.RestoreSpace == nil {
		return adminapi.RestoreSpace{}, wire.Errorf(wire.InvalidRequest, "This operation must be sent to a broker.")
	}
	return a.RestoreSpace(), nil
}

// restoreExpiry implements adminapi.RestoreExpiryOperation. The entry of a topic that the caller may not describe is left empty.
func (a *API) restoreExpiry(c *Call, _ struct{}) (adminapi.RestoreExpiry, error) {
	if a.Downloads == nil {
		return adminapi.RestoreExpiry{}, wire.Errorf(wire.InvalidRequest, "This operation must be sent to a broker.")
	}

	result := a.Downloads.RestoreExpiry()
	for i, t := range result.Topics {
		if !a.isAllowed(c, auth.Describe, auth.Topic, t.Topic) {
			result.Topics[i] = adminapi.ExpiringTopic{}
		}
	}
	return result, nil
}
