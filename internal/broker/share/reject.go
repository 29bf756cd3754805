package share

import "github.com/brolga-io/brolga/internal/model/wire"

// This file builds responses for requests that are rejected as a whole. The responses have no top-level error code, so
// the error is set on each partition.

func failAll(items []item, code wire.ErrorCode) []item {
	for i := range items {
		items[i] = items[i].failed(code, code.Error())
	}
	return items
}

// RejectInitialize returns a response that fails every partition of the request with code.
func RejectInitialize(req *wire.InitializeShareGroupStateRequest, code wire.ErrorCode) *wire.InitializeShareGroupStateResponse {
	return initializeResponse(failAll(initializeItems(req), code))
}

// RejectRead returns a response that fails every partition of the request with code.
func RejectRead(req *wire.ReadShareGroupStateRequest, code wire.ErrorCode) *wire.ReadShareGroupStateResponse {
	return readResponse(failAll(readItems(req), code))
}

// RejectWrite returns a response that fails every partition of the request with code.
func RejectWrite(req *wire.WriteShareGroupStateRequest, code wire.ErrorCode) *wire.WriteShareGroupStateResponse {
	return writeResponse(failAll(writeItems(req), code))
}

// RejectDelete returns a response that fails every partition of the request with code.
func RejectDelete(req *wire.DeleteShareGroupStateRequest, code wire.ErrorCode) *wire.DeleteShareGroupStateResponse {
	return deleteResponse(failAll(deleteItems(req), code))
}

// RejectReadSummary returns a response that fails every partition of the request with code.
func RejectReadSummary(req *wire.ReadShareGroupStateSummaryRequest, code wire.ErrorCode) *wire.ReadShareGroupStateSummaryResponse {
	return summaryResponse(failAll(summaryItems(req), code))
}
