package metadata

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/config"
)

// SharedConfigPrefix is followed by key=value in the features with which a broker advertises its values of config.SharedKeys. Like
// StorageConfigured, they are never finalized. As part of the registration, they are stored before the broker serves, and are
// replaced at its next start.
const SharedConfigPrefix = "brolga.config."

// ConfigOriginResource is the config resource type that records, under the empty name, where the cluster-wide value of a shared key
// came from. It is specific to brolga, and no config API accepts it.
const ConfigOriginResource int8 = 102

// The values of a ConfigOriginResource.
const (
	FromBrokers  = "brokers"
	FromOperator = "operator"
)

// ConfigOrigin returns FromBrokers, FromOperator, or "" if the key's origin is not recorded.
func (i *Image) ConfigOrigin(key string) string { return i.Config(ConfigOriginResource, "")[key] }

// SharedConfigs returns the safest value of each key that the brokers advertise, and a warning for each key on which they disagree.
// Fenced brokers count, so that a failure does not remove a protection. Invalid values are skipped.
func SharedConfigs(brokers []*Broker) (safest map[string]string, warnings []string) {
	safest = map[string]string{}
	for _, key := range config.SharedKeys {
		var values, described []string
		for _, b := range brokers {
			if value, ok := b.sharedConfig(key); ok {
				values = append(values, value)
				described = append(described, fmt.Sprintf("%s on broker %d", value, b.ID))
			}
		}
		if values == nil {
			continue
		}

		safest[key] = slices.MaxFunc(values, config.CompareSafety)
		if len(slices.Compact(values)) > 1 {
			warnings = append(warnings, fmt.Sprintf("The brokers disagree on %s (%s); of these, the safer %s counts. Give all brokers "+
				"the same value, and remove those that no longer exist with kafka-cluster unregister", key, strings.Join(described, ", "), safest[key]))
		}
	}
	return safest, warnings
}

// WithSharedConfigs returns a node's configuration, with the result of SharedConfigs if its controllers replace ZooKeeper.
func (i *Image) WithSharedConfigs(static *config.Static) *config.Static {
	if !static.Bool(config.ReplacesZooKeeperKey) {
		return static
	}
	shared, _ := SharedConfigs(slices.Collect(i.Brokers()))
	return static.With(shared)
}

// sharedConfig returns the canonical value that the broker advertises for a key. ok is false if there is none, or if it is invalid.
func (b *Broker) sharedConfig(key string) (value string, ok bool) {
	for _, f := range b.Features {
		if text, found := strings.CutPrefix(f.Name, SharedConfigPrefix+key+"="); found {
			def, _ := config.Broker(key)
			value, err := def.Parse(text)
			return value, err == nil
		}
	}
	return "", false
}
