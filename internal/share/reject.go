package share

import "github.com/brolga-io/brolga/internal/wire"

// This file builds responses for requests that are rejected as a whole. The responses have no top-level error code, so
// the error is set on each partition.

func failAll(items []item, code wire.ErrorCode) []item {
	for i := range items {
		items[i] = items[i].failed(code, code.Error())
	}
	return items
}

// RefuseInitialize returns a response that fails every partition of the request with code.
func RefuseInitialize(q *wire.InitializeShareGroupStateRequest, code wire.ErrorCode) *wire.InitializeShareGroupStateResponse {
	return initializeResponse(failAll(initializeItems(q), code))
}

// RefuseRead returns a response that fails every partition of the request with code.
func RefuseRead(q *wire.ReadShareGroupStateRequest, code wire.ErrorCode) *wire.ReadShareGroupStateResponse {
	return readResponse(failAll(readItems(q), code))
}

// RefuseWrite returns a response that fails every partition of the request with code.
func RefuseWrite(q *wire.WriteShareGroupStateRequest, code wire.ErrorCode) *wire.WriteShareGroupStateResponse {
	return writeResponse(failAll(writeItems(q), code))
}

// RefuseDelete returns a response that fails every partition of the request with code.
func RefuseDelete(q *wire.DeleteShareGroupStateRequest, code wire.ErrorCode) *wire.DeleteShareGroupStateResponse {
	return deleteResponse(failAll(deleteItems(q), code))
}

// RefuseReadSummary returns a response that fails every partition of the request with code.
func RefuseReadSummary(q *wire.ReadShareGroupStateSummaryRequest, code wire.ErrorCode) *wire.ReadShareGroupStateSummaryResponse {
	return summaryResponse(failAll(summaryItems(q), code))
}
