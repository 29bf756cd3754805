package api

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// AlterConfigs (key 33), versions 0–2: replaces all overrides of a resource. It is superseded by
// IncrementalAlterConfigs, but still used by old clients.
func (a *API) alterConfigs(c *Call, req *wire.AlterConfigsRequest) *wire.AlterConfigsResponse {
	stores := storeCheck{a: a, c: c}
	var rejected []wire.AlterConfigsResponseAlterConfigsResourceResponse
	req.Resources, _ = splitAllowed(req.Resources, func(resource *wire.AlterConfigsRequestAlterConfigsResource) bool {
		changes := map[string]*string{}
		for _, entry := range resource.Configs {
			changes[entry.Name] = entry.Value
		}

		reason := stores.check(resource.ResourceType, resource.ResourceName, changes, true)
		if reason != nil {
			rejected = append(rejected, wire.AlterConfigsResponseAlterConfigsResourceResponse{
				ErrorCode: wire.InvalidRequest, ErrorMessage: reason, ResourceType: resource.ResourceType, ResourceName: resource.ResourceName,
			})
		}
		return reason == nil
	})

	resp := a.alterConfigsAtController(c, req)
	resp.Responses = append(resp.Responses, rejected...)
	return resp
}

// alterConfigsAtController runs the request on the active controller. If it fails as a whole, each resource gets the error.
func (a *API) alterConfigsAtController(c *Call, req *wire.AlterConfigsRequest) *wire.AlterConfigsResponse {
	resp := new(wire.AlterConfigsResponse)
	err := a.callController(c, req, c.Version, resp, func() (err error) {
		resp, err = a.controller(c).AlterConfigs(c.caller(a), req)
		return err
	})
	if err == nil {
		a.AwaitMetadata()
		return resp
	}

	resp = &wire.AlterConfigsResponse{}
	resp.SetDefaults()
	code, message := controllerError(err)
	for i := range req.Resources {
		r := &req.Resources[i]
		resp.Responses = append(resp.Responses, wire.AlterConfigsResponseAlterConfigsResourceResponse{
			ErrorCode: code, ErrorMessage: message, ResourceType: r.ResourceType, ResourceName: r.ResourceName,
		})
	}
	return resp
}

// incrementalAlterConfigsVersion is the version for requests to the active controller.
const incrementalAlterConfigsVersion = 1

// IncrementalAlterConfigs (key 44), versions 0–1: sets, deletes, appends to or subtracts from individual keys
// (KIP-339). Log levels (KIP-412) are changed in this process; all other configs are changed by the active controller.
func (a *API) incrementalAlterConfigs(c *Call, req *wire.IncrementalAlterConfigsRequest) *wire.IncrementalAlterConfigsResponse {
	if hasLoggers(req) {
		return a.alterWithLoggers(c, req)
	}

	stores := storeCheck{a: a, c: c}
	// The results keep the order of the request, which alterWithLoggers relies on.
	valid := wire.IncrementalAlterConfigsRequest{ValidateOnly: req.ValidateOnly}
	rejected := map[int]*string{}
	for i, resource := range req.Resources {
		changes := map[string]*string{}
		for _, op := range resource.Configs {
			changes[op.Name] = nil // to the check, any operation other than SET is a deletion
			if op.ConfigOperation == configSet {
				changes[op.Name] = op.Value
			}
		}
		if reason := stores.check(resource.ResourceType, resource.ResourceName, changes, false); reason != nil {
			rejected[i] = reason
		} else {
			valid.Resources = append(valid.Resources, resource)
		}
	}

	resp := a.incrementalAlterAtController(c, &valid)
	for i, resource := range req.Resources {
		if reason := rejected[i]; reason != nil {
			row := alteredRow{
				ErrorCode: wire.InvalidRequest, ErrorMessage: reason, ResourceType: resource.ResourceType, ResourceName: resource.ResourceName,
			}
			resp.Responses = slices.Insert(resp.Responses, min(i, len(resp.Responses)), row)
		}
	}
	return resp
}

// storeCheck validates key stores and trust stores for one request, loading them at most once.
type storeCheck struct {
	a    *API
	c    *Call
	done bool // CheckStores has been called
}

// check returns the reason why a change of a listener's key store or trust store is rejected, or nil. Only the node
// that reads the files can validate them, so it does so before the controller stores the change. A nil value deletes a
// key, and replace deletes all others.
func (s *storeCheck) check(kind int8, name string, changes map[string]*string, replace bool) *string {
	a, c := s.a, s.c
	if a.CheckStores == nil || kind != metadata.BrokerResource || name == "" {
		return nil
	}

	setsStore := false
	for key, value := range changes {
		setsStore = setsStore || (value != nil && config.IsListenerStoreKey(key))
	}
	isThisNode := name == strconv.Itoa(int(a.BrokerID))
	switch {
	case !setsStore:
		return nil
	case !isThisNode && c.forwarded != nil:
		return nil // the forwarding broker is responsible for its own stores
	case !isThisNode:
		return new(fmt.Sprintf("Unexpected broker id, expected %d, but received %s", a.BrokerID, name))
	case s.done:
		return new("Each resource must appear at most once.")
	}

	proposed := map[string]string{}
	if !replace {
		maps.Copy(proposed, a.Config().PerBroker)
	}
	for key, value := range changes {
		delete(proposed, key)
		if value != nil {
			proposed[key] = *value
		}
	}

	s.done = true
	if err := a.CheckStores(proposed); err != nil {
		return new(err.Error())
	}
	return nil
}

// incrementalAlterAtController is like alterConfigsAtController.
func (a *API) incrementalAlterAtController(c *Call, req *wire.IncrementalAlterConfigsRequest) *wire.IncrementalAlterConfigsResponse {
	resp := new(wire.IncrementalAlterConfigsResponse)
	err := a.callController(c, req, incrementalAlterConfigsVersion, resp, func() (err error) {
		resp, err = a.controller(c).IncrementalAlterConfigs(c.caller(a), req)
		return err
	})
	if err == nil {
		a.AwaitMetadata()
		return resp
	}

	resp = &wire.IncrementalAlterConfigsResponse{}
	resp.SetDefaults()
	code, message := controllerError(err)
	for i := range req.Resources {
		r := &req.Resources[i]
		resp.Responses = append(resp.Responses, wire.IncrementalAlterConfigsResponseAlterConfigsResourceResponse{
			ErrorCode: code, ErrorMessage: message, ResourceType: r.ResourceType, ResourceName: r.ResourceName,
		})
	}
	return resp
}
