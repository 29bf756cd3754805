package metadata

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/config"
)

// SharedConfigPrefix is followed by key=value in the features with which a node advertises its values of config.SharedKeys. Like
// StorageConfigured, they are never finalized. As part of the registration, they are stored before a broker serves, and are
// replaced at the node's next start.
const SharedConfigPrefix = "brolga.config."

// ConfigOriginResource is the config resource type that records, under the empty name, where the cluster-wide value of each of
// config.StoredKeys came from. It is specific to brolga, and no config API accepts it.
const ConfigOriginResource int8 = 102

// The values of a ConfigOriginResource.
const (
	FromOperator = "operator"
	// FromFiles is followed by the value. That reveals a change through a controller of 0.1.0, which leaves the origin as it is.
	FromFiles = "files:"
	// fromBrokers is recorded by a controller of 0.1.0 that replaces ZooKeeper. That one does record FromOperator after a change.
	fromBrokers = "brokers"
)

// FollowsFiles reports whether the cluster-wide value of one of config.StoredKeys is missing, or came from the nodes' files or a default.
func (i *Image) FollowsFiles(key string) bool {
	value, stored := i.Config(BrokerResource, "")[key]
	origin := i.Config(ConfigOriginResource, "")[key]
	return !stored || origin == FromFiles+value || origin == fromBrokers
}

// SharedFeatures returns the features with which a node advertises its file. Those of config.StoredKeys are always present, with an empty
// value if the file does not name the key. config.DefaultFactorKey is present only if the file names it, because its default is no number.
func SharedFeatures(static *config.Static) (features []FeatureRange) {
	replacesZooKeeper := static.Bool(config.ReplacesZooKeeperKey) && static.HasRole(config.RoleBroker)
	for _, key := range config.SharedKeys {
		name := SharedConfigPrefix + key + "="
		switch stored := slices.Contains(config.StoredKeys, key); {
		case key == config.DefaultFactorKey:
			if static.IsSet(key) {
				features = append(features, FeatureRange{Name: name + static.String(key)})
			}
		case stored && !static.IsSet(key):
			features = append(features, FeatureRange{Name: name})
		case stored || replacesZooKeeper:
			features = append(features, FeatureRange{Name: name + static.String(key)})
		}
	}
	return features
}

// Files holds the features of each registration, and thereby what is known of the nodes' configuration files.
type Files map[FileOwner][]FeatureRange

// FileOwner identifies a registration. A node with both roles has two.
type FileOwner struct {
	Role config.Role
	ID   int32
}

func (o FileOwner) String() string { return fmt.Sprint(o.Role, " ", o.ID) }

// Files returns the files of all registered nodes. Stopped nodes count, so that a failure does not remove a protection.
func (i *Image) Files() Files {
	files := Files{}
	for b := range i.Brokers() {
		files[FileOwner{config.RoleBroker, b.ID}] = b.Features
	}
	for c := range i.Controllers() {
		files[FileOwner{config.RoleController, c.ID}] = c.Features
	}
	return files
}

// SetBroker replaces what is known of a starting broker's file. If the node is also a controller, that registration may still be the one
// of its previous process.
func (f Files) SetBroker(id int32, features []FeatureRange) {
	f[FileOwner{config.RoleBroker, id}] = features
	delete(f, FileOwner{config.RoleController, id})
}

// FileValues describes what the nodes' files say about one key.
type FileValues struct {
	// Safest is the safest value that a file names, or "".
	Safest string
	// Owners lists, for each canonical value, the nodes whose files name it. Invalid values are skipped.
	Owners map[string][]string
	// Silent lists the brokers whose files are known not to name the key.
	Silent []string
	// Unknown lists the nodes that do not advertise the key. For config.StoredKeys, they last ran an earlier release or Apache Kafka.
	Unknown []string
}

// Values returns what the files say about one of config.SharedKeys.
func (f Files) Values(key string) FileValues {
	def, _ := config.Broker(key)
	prefix := SharedConfigPrefix + key + "="
	values := FileValues{Owners: map[string][]string{}}
	for owner, features := range f {
		at := slices.IndexFunc(features, func(feature FeatureRange) bool { return strings.HasPrefix(feature.Name, prefix) })
		if at < 0 {
			values.Unknown = append(values.Unknown, owner.String())
		} else if features[at].Name == prefix && owner.Role == config.RoleBroker {
			values.Silent = append(values.Silent, owner.String())
		} else if value, err := def.Parse(strings.TrimPrefix(features[at].Name, prefix)); err == nil {
			values.Owners[value] = append(values.Owners[value], owner.String())
			values.Safest = slices.MaxFunc([]string{value, values.Safest}, config.CompareSafety)
		}
	}
	return values
}

// String lists the values, as in "1 on broker 1, 2 on broker 2 and broker 3".
func (v FileValues) String() string {
	var described []string
	for _, value := range slices.Sorted(maps.Keys(v.Owners)) {
		described = append(described, value+" on "+strings.Join(slices.Sorted(slices.Values(v.Owners[value])), " and "))
	}
	return strings.Join(described, ", ")
}

// Disagreements returns a warning for each key for which the files name different values, unless a value in the image overrides them.
func (f Files) Disagreements(image *Image, static *config.Static) (warnings []string) {
	keys := config.StoredKeys // for the others, a KRaft controller prefers its own value
	if static.Bool(config.ReplacesZooKeeperKey) {
		keys = config.SharedKeys
	}

	for _, key := range keys {
		if values := f.Values(key); len(values.Owners) > 1 && image.FollowsFiles(key) {
			warnings = append(warnings, fmt.Sprintf("The brokers disagree on %s (%s); of these, the safer %s counts. Give all nodes "+
				"the same value, and remove those that no longer exist with kafka-cluster unregister", key, values, values.Safest))
		}
	}
	return warnings
}

// WithSharedConfigs returns a node's configuration, with the safest values of all files if its controllers replace ZooKeeper.
func (i *Image) WithSharedConfigs(static *config.Static) *config.Static {
	if !static.Bool(config.ReplacesZooKeeperKey) {
		return static
	}

	files, shared := i.Files(), map[string]string{}
	for _, key := range config.SharedKeys {
		if value := files.Values(key).Safest; value != "" {
			shared[key] = value
		}
	}
	return static.With(shared)
}
