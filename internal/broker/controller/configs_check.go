package controller

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/base/pattern"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	cordonedDirsKey = "cordoned.log.dirs"
	durabilityKey   = "log.durability"
)

// checkAlteration validates an alteration of a resource that exists or is being created.
func (d *decision) checkAlteration(caller Caller, alt *alteration) *apiError {
	if alt.resource.Type == metadata.BrokerResource {
		if apiErr := d.checkBrokerConfigs(alt.resource.Name, brokerConfigsToCheck(alt)); apiErr != nil {
			return apiErr
		}
	}
	for _, c := range alt.changes {
		if apiErr := d.checkChange(caller, alt, c); apiErr != nil {
			return apiErr
		}
	}

	switch name := alt.resource.Name; alt.resource.Type {
	case metadata.TopicResource:
		configs := maps.Clone(alt.after())
		// A topic imported from Kafka may have configs that later releases removed. They must not block other changes.
		maps.DeleteFunc(configs, func(key, value string) bool {
			_, known := config.Topic(key)
			old, stored := alt.old[key]
			return !known && stored && old == value
		})

		// That tiered storage is unavailable is reported before any error in the configs themselves.
		if apiErr := d.checkTiering(alt); apiErr != nil {
			return apiErr
		}
		if apiErr := checkTopicConfigs(name, configs, d.cluster().Lookup); apiErr != nil {
			return apiErr
		}
		return invalidConfig(wire.InvalidConfig, config.ValidateTieringChange(alt.old, configs))
	case metadata.BrokerResource:
		return nil // already validated above
	case metadata.GroupResource:
		if name == "" {
			return reject(wire.InvalidRequest, "Default group resources are not allowed.")
		}
		if config.KeepsKeyOrder(alt.after()) && d.image.BrolgaLevel() < metadata.KeyOrderLevel {
			return levelRequired(config.DeliveryOrderKey+"=key", metadata.KeyOrderLevel)
		}
		return invalidConfig(wire.InvalidConfig, config.ValidateGroup(alt.after(), d.cluster().Lookup))
	case metadata.ClientMetricsResource:
		if name == "" {
			return reject(wire.InvalidRequest, "Subscription name can't be empty")
		}
		badRequest, err := config.ValidateClientMetrics(alt.after(), new(pattern.Budget(pattern.MaxCost)).Check)
		if badRequest {
			return invalidConfig(wire.InvalidRequest, err)
		}
		return invalidConfig(wire.InvalidConfig, err)
	}
	return unknownResourceType(alt.resource.Type)
}

// levelRequired rejects a setting that nodes which lack the given level of metadata.BrolgaVersion would ignore.
func levelRequired(setting string, level int16) *apiError {
	return reject(wire.InvalidConfig, "%s requires that every node supports it. Upgrade all of them, and then run: "+
		"kafka-features --bootstrap-server HOST:PORT upgrade --feature %s=%d. After that, the cluster cannot return to "+
		"an earlier release or to Apache Kafka.", setting, metadata.BrolgaVersion, level)
}

// checkChange enforces the rules that the config definitions cannot express.
func (d *decision) checkChange(caller Caller, alt *alteration, change configChange) *apiError {
	broker := alt.resource.Type == metadata.BrokerResource
	clusterWideOnly := change.key == durabilityKey || (strings.HasPrefix(change.key, "balancer.") && change.value != nil)
	// Even false counts, because Kafka rejects changes to the configs of a topic that has an unknown one.
	setsProtection := change.key == config.DeletionProtectionKey && change.value != nil

	switch {
	case broker && setsProtection:
		return reject(wire.InvalidConfig, config.NoDefaultProtectionMessage)
	case setsProtection && d.image.BrolgaLevel() < metadata.DeletionProtectionLevel:
		return levelRequired(change.key, metadata.DeletionProtectionLevel)
	case broker && change.key == minISRKey && d.image.ELREnabled() && alt.resource.Name != "":
		return reject(wire.InvalidConfig, "Broker-level %s cannot be altered while ELR is enabled.", minISRKey)
	case broker && change.key == cordonedDirsKey && !metadata.CordonedDirsSupported(d.image.Feature(metadata.MetadataVersion)):
		return reject(wire.InvalidConfig, "The %s configuration value cannot be set because it requires metadata.version >= 4.3-IV0",
			cordonedDirsKey)
	case broker && change.key == cordonedDirsKey && caller.Broker == NoBroker && !isSubset(alt.old[change.key], change.value):
		return reject(wire.InvalidConfig, "When updating %s via controllers,  the new value must be a subset of the current configuration value.",
			cordonedDirsKey)
	case broker && clusterWideOnly && alt.resource.Name != "":
		return reject(wire.InvalidConfig, "%s is a cluster-wide setting: change it with --entity-default, not for a single broker.",
			change.key)
	case change.value != nil && len(*change.value) > math.MaxInt16:
		return reject(wire.InvalidConfig, "The configuration value cannot be added because it exceeds the maximum value size of %d bytes.",
			math.MaxInt16)
	}
	return nil
}

// isSubset reports whether the new list is a subset of the old one. The controller only knows directory IDs, so it
// cannot validate new paths.
func isSubset(old string, value *string) bool {
	if value == nil {
		return true
	}
	had := config.SplitList(old)
	return !slices.ContainsFunc(config.SplitList(*value), func(dir string) bool { return !slices.Contains(had, dir) })
}

func checkTopicConfigs(name string, configs map[string]string, broker config.Lookup) *apiError {
	if name == "" {
		return reject(wire.InvalidRequest, "Default topic resources are not allowed.")
	}
	if reason := metadata.InvalidTopicNameReason(name); reason != "" {
		return reject(wire.InvalidTopicException, "%s", reason)
	}
	return invalidConfig(wire.InvalidConfig, config.ValidateTopic(configs, broker))
}

// brokerConfigsToCheck returns the configs that result from an alteration, except for stored ones that it leaves alone and that would be
// rejected now. Kafka or an earlier release has accepted those, and they must not block other changes.
func brokerConfigsToCheck(alt *alteration) map[string]string {
	configs := alt.after()
	for key, value := range alt.old {
		leftAlone := configs[key] == value && (alt.replaces || !alt.touches(key))
		if leftAlone && config.ValidateBroker(map[string]string{key: value}, alt.resource.Name != "") != nil {
			delete(configs, key)
		}
	}
	return configs
}

// checkBrokerConfigs validates the complete dynamic configs of a broker, or the cluster-wide ones if name is empty.
func (d *decision) checkBrokerConfigs(name string, configs map[string]string) *apiError {
	if name != "" {
		id, err := strconv.ParseInt(name, 10, 32)
		if err != nil {
			return reject(wire.InvalidRequest, "Unable to parse broker name as a base 10 number.")
		}
		if id < 0 {
			return reject(wire.InvalidRequest, "Invalid negative broker ID.")
		}
	}

	// Kafka returns INVALID_REQUEST rather than INVALID_CONFIG for these errors (KAFKA-13609).
	if err := config.ValidateBroker(configs, name != ""); err != nil {
		return invalidConfig(wire.InvalidRequest, err)
	}

	// Rules that involve several configs are checked on the effective values.
	before, _ := config.ResolveEffective(d.Static, d.image.Config(metadata.BrokerResource, ""), d.image.Config(metadata.BrokerResource, name))
	after := before
	switch {
	case name == "":
		after.Cluster, after.PerBroker = configs, nil
	case name != brokerName(d.NodeID):
		// Only the broker itself can validate its directories, and it ignores unknown ones.
		after.PerBroker = maps.Clone(configs)
		delete(after.PerBroker, cordonedDirsKey)
	default:
		after.PerBroker = configs
	}
	return invalidConfig(wire.InvalidRequest, after.CheckRules(before))
}

// invalidConfig converts a validation error, which may be nil, to an apiError with the given code.
func invalidConfig(code wire.ErrorCode, err error) *apiError {
	if err == nil {
		return nil
	}
	return reject(code, "%s", err.Error())
}

func unknownResourceType(resourceType int8) *apiError {
	return reject(wire.InvalidRequest, "Unknown resource type %d", resourceType)
}

// checkExists returns an error if the resource is a topic or broker that does not exist.
func (d *decision) checkExists(resource metadata.Resource) *apiError {
	switch {
	case resource.Type == metadata.TopicResource && d.image.TopicByName(resource.Name) == nil:
		return reject(wire.UnknownTopicOrPartition, "The topic '%s' does not exist.", resource.Name)
	case resource.Type == metadata.BrokerResource && resource.Name != "":
		id, err := strconv.ParseInt(resource.Name, 10, 32)
		if err != nil {
			return reject(wire.InvalidRequest, "Invalid broker name %s", resource.Name)
		}
		if d.image.Broker(int32(id)) == nil && d.image.Controller(int32(id)) == nil && int32(id) != d.NodeID {
			return reject(wire.BrokerIdNotRegistered, "No node with id %d found.", id)
		}
	}
	return nil
}

// checkBrokerName requires a broker's configs to be changed through that broker, because only it can validate the
// values.
func checkBrokerName(caller Caller, name string) *apiError {
	if caller.Broker == NoBroker || name == "" {
		return nil
	}
	id, err := strconv.ParseInt(name, 10, 32)
	if err != nil {
		return reject(wire.InvalidRequest, "Node id must be an integer, but it is: %s", name)
	}
	if int32(id) != caller.Broker {
		return reject(wire.InvalidRequest, "Unexpected broker id, expected %d, but received %s", caller.Broker, name)
	}
	return nil
}

// checkKeys rejects duplicate keys and null values.
func checkKeys(keys []string, null []string) *apiError {
	sorted := slices.Sorted(slices.Values(keys))
	if len(slices.Compact(sorted)) != len(keys) {
		return reject(wire.InvalidRequest, "Error due to duplicate config keys")
	}
	if len(null) > 0 {
		return reject(wire.InvalidRequest, "Null value not supported for : %s", strings.Join(null, ", "))
	}
	return nil
}
