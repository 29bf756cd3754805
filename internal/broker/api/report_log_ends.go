package api

import "github.com/brolga-io/brolga/internal/model/wire"

// ReportLogEnds (key 10010, private), version 0. The controller uses it for unclean elections
// (controller/elect_unclean.go).
func (a *API) reportLogEnds(c *Call, req *wire.ReportLogEndsRequest) *wire.ReportLogEndsResponse {
	resp, err := a.controller(c).ReportLogEnds(c.caller(a), req)
	if err != nil {
		resp = &wire.ReportLogEndsResponse{}
		resp.ErrorCode, _ = controllerError(err)
	}
	return resp
}
