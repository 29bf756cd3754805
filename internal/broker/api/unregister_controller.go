package api

import "github.com/brolga-io/brolga/internal/model/wire"

// UnregisterController (key 94), version 0. The logic is in controller/controllers_register.go.
func (a *API) unregisterController(c *Call, req *wire.UnregisterControllerRequest) *wire.UnregisterControllerResponse {
	resp, err := a.controller(c).UnregisterController(c.caller(a), req)
	if err == nil {
		a.AwaitMetadata()
		return resp
	}

	resp = &wire.UnregisterControllerResponse{}
	resp.ErrorCode, resp.ErrorMessage = controllerError(err)
	return resp
}
