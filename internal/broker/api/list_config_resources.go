package api

import (
	"slices"
	"strconv"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// ListConfigResources (key 74), versions 0–1.
//
//	v0: the names of client metrics subscriptions (KIP-1000)
//	v1: any types of resources; an empty list means all (KIP-1142)
//
// Topics and brokers are always listed, groups and client metrics only if they have configs.
func (a *API) listConfigResources(c *Call, req *wire.ListConfigResourcesRequest) *wire.ListConfigResourcesResponse {
	resp := &wire.ListConfigResourcesResponse{}
	resp.SetDefaults()

	kinds := req.ResourceTypes
	switch {
	case c.Version == 0:
		kinds = []int8{resourceClientMetrics}
	case len(kinds) == 0:
		kinds = []int8{resourceTopic, resourceBroker, resourceBrokerLogger, resourceClientMetrics, resourceGroup}
	}

	for i, kind := range kinds {
		if slices.Contains(kinds[:i], kind) {
			continue
		}
		names, known := configResources(c, kind)
		if !known {
			resp.ErrorCode, resp.ConfigResources = wire.UnsupportedVersion, nil
			return resp
		}
		for _, name := range names {
			resp.ConfigResources = append(resp.ConfigResources, wire.ListConfigResourcesResponseConfigResource{
				ResourceName: name, ResourceType: kind,
			})
		}
	}
	return resp
}

// configResources lists the resources of a type; known is false for an unknown type.
func configResources(c *Call, kind int8) (names []string, known bool) {
	switch kind {
	case resourceTopic:
		for t := range c.Image.Topics() {
			names = append(names, t.Name)
		}
	case resourceBroker, resourceBrokerLogger:
		for b := range c.Image.Brokers() {
			if _, listens := b.Endpoint(c.Conn.Listener()); listens && !b.Fenced {
				names = append(names, strconv.Itoa(int(b.ID)))
			}
		}
	case resourceClientMetrics, resourceGroup:
		names = configuredResources(c.Image, kind)
	default:
		return nil, false
	}
	return names, true
}

// configuredResources lists the resources of a type that have configs.
func configuredResources(image *metadata.Image, kind int8) []string {
	var names []string
	for r := range image.Configs() {
		if r.Type == kind {
			names = append(names, r.Name)
		}
	}
	return names
}
