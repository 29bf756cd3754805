package configs

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
)

// describeEntities implements --describe.
func (t *configsTool) describeEntities() error {
	switch t.types[0] {
	case entityUsers, entityClients:
		return t.describeUsersOrClients()
	case entityIPs:
		return t.describeQuotas()
	}

	entityType := t.types[0]
	entities := t.names
	if len(entities) > 0 {
		entities = entities[:1]
		if exists, err := t.exists(entityType, entities[0]); err != nil || !exists {
			return err
		}
	} else {
		var err error
		if entities, err = t.allEntities(entityType); err != nil {
			return java.ExecutionFailed(err)
		}
	}

	for _, entity := range entities {
		if err := t.describeEntity(entityType, entity); err != nil {
			return err
		}
	}
	return nil
}

// exists reports whether an entity exists, and prints a message if it does not. With --all, it skips the check.
func (t *configsTool) exists(entityType, name string) (bool, error) {
	if t.set.Has(t.all) {
		return true, nil
	}

	if entityType == entityTopics {
		if err := validateTopicName(name); err != nil {
			return false, err
		}
	}
	if (entityType == entityBrokers || entityType == entityLoggers) && name == "" {
		return true, nil // the default entity
	}

	names, err := t.allEntities(entityType)
	if err != nil {
		return false, java.ExecutionFailed(err)
	}
	if slices.Contains(names, name) {
		return true, nil
	}
	t.env.Outln("The " + singular(entityType) + " '" + name + "' doesn't exist and doesn't have dynamic config.")
	return false, nil
}

// allEntities returns the names of all entities of a type. For brokers and their loggers, the default entity comes last.
func (t *configsTool) allEntities(entityType string) ([]string, error) {
	switch entityType {
	case entityTopics:
		if err := t.requireBrokers(); err != nil {
			return nil, err
		}
		return t.admin.TopicNames()
	case entityBrokers, entityLoggers:
		cluster, err := t.nodes()
		if err != nil {
			return nil, err
		}
		var ids []string
		for _, id := range cluster.IDs() {
			ids = append(ids, fmt.Sprint(id))
		}
		return append(ids, ""), nil
	case entityClientMetrics:
		return t.configResources(kmsg.ConfigResourceTypeClientMetrics)
	}

	// A group can have a config without existing, and the other way round, so both lists are merged.
	names, err := t.configResources(kmsg.ConfigResourceTypeGroupConfig)
	if err != nil && !adminclient.IsUnsupported(err) {
		return nil, err
	}

	groups, err := t.admin.ListGroups()
	if err != nil {
		return nil, err
	}

	for _, g := range groups {
		names = append(names, g.ID)
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

func (t *configsTool) nodes() (*adminclient.Cluster, error) {
	if t.quorum != nil {
		return t.quorum.Cluster, nil
	}
	return t.admin.DescribeCluster(adminclient.ClusterQuery{})
}

// configResources returns the sorted names of the config resources of one type.
func (t *configsTool) configResources(kind kmsg.ConfigResourceType) ([]string, error) {
	if err := t.requireBrokers(); err != nil {
		return nil, err
	}
	req := kmsg.NewPtrListConfigResourcesRequest()
	req.ResourceTypes = []int8{int8(kind)}
	resp, err := adminclient.Call[*kmsg.ListConfigResourcesResponse](t.admin, "listConfigResources", req)
	if err == nil {
		err = java.BrokerError(resp.ErrorCode, nil)
	}
	if err != nil {
		return nil, err
	}
	var names []string
	for _, r := range resp.ConfigResources {
		names = append(names, r.Name)
	}
	slices.Sort(names)
	return names, nil
}

func (t *configsTool) describeEntity(entityType, entity string) error {
	switch {
	case entity == "":
		t.env.Outln("Default configs for " + entityType + " in the cluster are:")
	case t.set.Has(t.all):
		t.env.Outln("All configs for " + singular(entityType) + " " + t.env.Cell(entity) + " are:")
	default:
		t.env.Outln("Dynamic configs for " + singular(entityType) + " " + t.env.Cell(entity) + " are:")
	}

	entries, err := t.resourceConfig(entityType, entity, true)
	if err != nil {
		return err
	}

	for _, e := range entries {
		synonyms := make([]string, len(e.ConfigSynonyms))
		for i, s := range e.ConfigSynonyms {
			synonyms[i] = adminclient.ConfigSourceName(s.Source) + ":" + s.Name + "=" + adminclient.TextOrNull(s.Value)
		}
		value := t.env.Cell(adminclient.TextOrNull(e.Value))
		t.env.Outf("  %s=%s sensitive=%t synonyms={%s}\n", e.Name, value, e.IsSensitive, t.env.Cell(strings.Join(synonyms, ", ")))
	}
	return nil
}

// resourceConfig returns the configs of a resource, sorted by name. It returns only those set on the resource itself
// or, with --all, all effective configs. Logger levels are always returned.
func (t *configsTool) resourceConfig(entityType, entity string, synonyms bool) ([]kmsg.DescribeConfigsResponseResourceConfig, error) {
	admin, err := t.nodeOf(entityType, entity)
	if err != nil {
		return nil, err
	}

	req := kmsg.NewPtrDescribeConfigsRequest()
	req.IncludeSynonyms = synonyms
	resource := kmsg.NewDescribeConfigsRequestResource()
	resource.ResourceType, resource.ResourceName = resourceType(entityType), entity
	req.Resources = append(req.Resources, resource)
	resp, err := adminclient.Call[*kmsg.DescribeConfigsResponse](admin, "describeConfigs", req)
	if err != nil {
		return nil, java.ExecutionFailed(err)
	}

	own, hasOwn := ownSource(entityType, entity)
	var entries []kmsg.DescribeConfigsResponseResourceConfig
	for _, r := range resp.Resources {
		if err := java.BrokerError(r.ErrorCode, r.ErrorMessage); err != nil {
			return nil, java.ExecutionFailed(err)
		}
		for _, e := range r.Configs {
			if t.set.Has(t.all) || !hasOwn || e.Source == own {
				entries = append(entries, e)
			}
		}
	}
	adminclient.SortConfigs(entries)
	return entries, nil
}

// nodeOf returns the client for the node that handles a resource. With --bootstrap-controller, that is the controller
// with the broker's ID; otherwise the client library routes the request.
func (t *configsTool) nodeOf(entityType, entity string) (*adminclient.Client, error) {
	if t.quorum == nil {
		return t.admin, nil
	}
	if entityType != entityBrokers && entityType != entityLoggers {
		return nil, java.ExecutionFailed(t.requireBrokers())
	}

	if entity == "" {
		return t.quorum.Active()
	}
	id, err := java.ParseInt32(entity)
	if err != nil {
		return nil, err
	}
	return t.quorum.Node(id)
}

// ownSource returns the config source of values that are set on the resource itself. It returns false for loggers, which have none.
func ownSource(entityType, entity string) (kmsg.ConfigSource, bool) {
	switch entityType {
	case entityTopics:
		return kmsg.ConfigSourceDynamicTopicConfig, true
	case entityBrokers:
		if entity == "" {
			return kmsg.ConfigSourceDynamicDefaultBrokerConfig, true
		}
		return kmsg.ConfigSourceDynamicBrokerConfig, true
	case entityClientMetrics:
		return kmsg.ConfigSourceClientMetricsConfig, true
	case entityGroups:
		return kmsg.ConfigSourceGroupConfig, true
	}
	return 0, false
}
