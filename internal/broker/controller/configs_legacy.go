package controller

import (
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// AlterConfigs replaces all configs of each resource with those in the request (KIP-133), in one batch. The changes to
// each resource are atomic.
func (c *Controller) AlterConfigs(caller Caller, req *wire.AlterConfigsRequest) (*wire.AlterConfigsResponse, error) {
	return decide(c, func(d *decision) (*wire.AlterConfigsResponse, error) {
		d.caller = caller

		resources := make([]metadata.Resource, len(req.Resources))
		for i := range req.Resources {
			resources[i] = metadata.Resource{Type: req.Resources[i].ResourceType, Name: req.Resources[i].ResourceName}
		}

		errs := d.alterAll(caller, resources, func(i int) (*alteration, *apiError) {
			return d.replace(resources[i], req.Resources[i].Configs)
		})
		if req.ValidateOnly {
			d.records = nil
		}

		resp := &wire.AlterConfigsResponse{}
		for i, apiErr := range errs {
			code, text := apiErr.codeAndMessage()
			resp.Responses = append(resp.Responses, wire.AlterConfigsResponseAlterConfigsResourceResponse{
				ErrorCode: code, ErrorMessage: text, ResourceType: resources[i].Type, ResourceName: resources[i].Name,
			})
		}
		return resp, nil
	})
}

// keptKeys returns the protections that a legacy request changes only if it names them. A client that omits one may not know it, and does
// not mean to give it up.
func keptKeys(resource metadata.Resource) []string {
	switch {
	case resource.Type == metadata.TopicResource:
		return []string{config.DeletionProtectionKey}
	case resource.Type == metadata.GroupResource:
		return []string{config.DeliveryOrderKey}
	case resource == metadata.Resource{Type: metadata.BrokerResource}:
		return config.StoredKeys
	}
	return nil
}

// replace sets the given configs and deletes all others, except for the keptKeys.
func (d *decision) replace(resource metadata.Resource, configs []wire.AlterConfigsRequestAlterableConfig) (*alteration, *apiError) {
	alt := newAlteration(resource, d.image.Config(resource.Type, resource.Name))
	alt.replaces = true
	var keys, null []string
	for i := range configs {
		keys = append(keys, configs[i].Name)
		if configs[i].Value == nil {
			null = append(null, configs[i].Name)
		}
		alt.set(configs[i].Name, configs[i].Value)
	}
	if apiErr := checkKeys(keys, null); apiErr != nil {
		return nil, apiErr
	}

	// The keys are sorted so that the order of the records is deterministic.
	for _, key := range slices.Sorted(maps.Keys(alt.old)) {
		if !slices.Contains(keptKeys(resource), key) && !alt.touches(key) {
			alt.set(key, nil)
		}
	}
	return alt, nil
}
