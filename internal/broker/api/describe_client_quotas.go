package api

import (
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/quota"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// DescribeClientQuotas (key 48), versions 0–1 (KIP-546).
//
// Lists the entities that match every component of the filter. A strict filter matches only
// entities without further components.
func (a *API) describeClientQuotas(c *Call, req *wire.DescribeClientQuotasRequest) *wire.DescribeClientQuotasResponse {
	if err := checkQuotaFilter(req.Components); err != nil {
		return &wire.DescribeClientQuotasResponse{ErrorCode: errorCode(err), ErrorMessage: new(err.Error())}
	}

	resp := &wire.DescribeClientQuotasResponse{ErrorMessage: noMessage(), Entries: []wire.DescribeClientQuotasResponseEntryData{}}
	for q := range c.Image.ClientQuotas() {
		if quotaMatches(q.Entity, req) {
			resp.Entries = append(resp.Entries, quotaEntry(q))
		}
	}
	return resp
}

// Match types of a quota filter's component.
const (
	matchExact     = 0
	matchDefault   = 1
	matchSpecified = 2
)

// checkQuotaFilter rejects invalid filters.
func checkQuotaFilter(components []wire.DescribeClientQuotasRequestComponentData) error {
	seen := make(map[string]bool, len(components))
	for i := range components {
		filter := &components[i]
		switch {
		case filter.EntityType == "":
			return wire.Errorf(wire.InvalidRequest, "Invalid empty entity type.")
		case seen[filter.EntityType]:
			return wire.Errorf(wire.InvalidRequest, "Entity type %s cannot appear more than once in the filter.", filter.EntityType)
		case filter.EntityType != "user" && filter.EntityType != "client-id" && filter.EntityType != "ip":
			return wire.Errorf(wire.UnsupportedVersion, "Unsupported entity type %s", filter.EntityType)
		case filter.MatchType < matchExact || filter.MatchType > matchSpecified:
			return wire.Errorf(wire.InvalidRequest, "Unknown match type %d", filter.MatchType)
		case filter.MatchType == matchExact && filter.Match == nil:
			return wire.Errorf(wire.InvalidRequest, "Request specified MATCH_TYPE_EXACT, but set match string to null.")
		case filter.MatchType == matchDefault && filter.Match != nil:
			return wire.Errorf(wire.InvalidRequest, "Request specified MATCH_TYPE_DEFAULT, but also specified a match string.")
		case filter.MatchType == matchSpecified && filter.Match != nil:
			return wire.Errorf(wire.InvalidRequest, "Request specified MATCH_TYPE_SPECIFIED, but also specified a match string.")
		}
		seen[filter.EntityType] = true
	}

	if seen["ip"] && len(seen) > 1 {
		return wire.Errorf(wire.InvalidRequest,
			"Invalid entity filter component combination. IP filter component should not be used with user or clientId filter component.")
	}
	return nil
}

// quotaMatches reports whether an entity matches the filter of a request, which must be valid.
func quotaMatches(entity []metadata.QuotaPart, req *wire.DescribeClientQuotasRequest) bool {
	for i := range req.Components {
		filter := &req.Components[i]
		matches := func(p metadata.QuotaPart) bool {
			switch {
			case p.Type != filter.EntityType:
				return false
			case filter.MatchType == matchDefault:
				return p.Name == nil
			case filter.MatchType == matchSpecified:
				return true
			}
			return p.Name != nil && *p.Name == *filter.Match
		}
		if !slices.ContainsFunc(entity, matches) {
			return false
		}
	}
	return !req.Strict || len(entity) == len(req.Components)
}

func quotaEntry(q *metadata.ClientQuota) wire.DescribeClientQuotasResponseEntryData {
	var e wire.DescribeClientQuotasResponseEntryData
	for _, p := range q.Entity {
		e.Entity = append(e.Entity, wire.DescribeClientQuotasResponseEntityData{EntityType: p.Type, EntityName: p.Name})
	}
	for _, key := range quotaKeys(q) {
		e.Values = append(e.Values, wire.DescribeClientQuotasResponseValueData{Key: key, Value: q.Values[key]})
	}
	return e
}

// quotaKeys returns the keys in the order that Kafka has for quotas that were set together. The protocol specifies none, but
// some clients depend on it. It is that of a java.util.HashMap, whose table grows with the fourth key.
func quotaKeys(q *metadata.ClientQuota) []string {
	order := []quota.Kind{quota.Fetch, quota.Mutation, quota.Request, quota.Produce}
	if len(q.Values) >= len(order) {
		order = []quota.Kind{quota.Produce, quota.Fetch, quota.Mutation, quota.Request}
	}

	rank := func(key string) int {
		return slices.IndexFunc(order, func(k quota.Kind) bool { return k.Key() == key })
	}
	return slices.SortedFunc(maps.Keys(q.Values), func(a, b string) int { return rank(a) - rank(b) })
}
