package api

import (
	"github.com/brolga-io/brolga/internal/adminapi"
	"github.com/brolga-io/brolga/internal/wire"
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
