package apply

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/model/config"
)

// checkTopicConfig returns the canonical form of a value, or the reason why a file cannot contain the config.
func checkTopicConfig(key, value string) (string, error) {
	return checkKey("topic", config.Topic, key, value)
}

func checkGroupConfig(key, value string) (string, error) {
	return checkKey("group", config.Group, key, value)
}

// checkKey is checkTopicConfig for any resource whose configs lookUp defines.
func checkKey(resource string, lookUp func(string) (config.Def, bool), key, value string) (string, error) {
	def, known := lookUp(key)
	if !known || def.Internal {
		return "", fmt.Errorf("unknown %s config %q", resource, key)
	}

	value, err := config.ExpandUnits(key, value)
	if err != nil {
		return "", err
	}
	return def.Parse(value)
}

// checkClusterConfig is like checkTopicConfig for the cluster-wide defaults of the brokers.
func checkClusterConfig(key, value string) (string, error) {
	_, _, base := config.SplitListenerPrefix(key)
	def, known := config.Broker(base)
	switch {
	case !known:
		return "", fmt.Errorf("unknown broker config %q", key)
	case def.Sensitive():
		return "", fmt.Errorf("%s is a secret, which the cluster does not reveal for comparison; set it with kafka-configs", key)
	case def.Update == config.ReadOnly:
		return "", fmt.Errorf("%s cannot be changed while the brokers run; set it in their configuration files", key)
	}

	value, err := config.ExpandUnits(base, value)
	if err != nil {
		return "", err
	}
	if err := config.ValidateBroker(map[string]string{key: value}, false); err != nil {
		return "", err
	}
	return def.Parse(value)
}

func checkConfig(kind kmsg.ConfigResourceType, key, value string) (string, error) {
	switch kind {
	case kmsg.ConfigResourceTypeTopic:
		return checkTopicConfig(key, value)
	case kmsg.ConfigResourceTypeGroupConfig:
		return checkGroupConfig(key, value)
	}
	return checkClusterConfig(key, value)
}

// isToolState reports whether a config belongs to a reassignment or to the console. It is neither exported nor pruned.
func isToolState(key string) bool {
	return strings.Contains(key, ".replication.throttled.") || strings.HasPrefix(key, "console.saved.search.")
}

// configChange is a change of configs with its description.
type configChange struct {
	resources.ConfigChange
	details map[string]string // by key
}

type pendingConfigs = pending[resources.ConfigChange]

// compareConfigs returns the change that gives a resource the configs in want. It unsets others only if they are pruned.
func (p *Plan) compareConfigs(kind kmsg.ConfigResourceType, name string, want map[string]string, have resources.Configs) configChange {
	change := configChange{
		ConfigChange: resources.ConfigChange{Kind: kind, Name: name, Set: map[string]string{}},
		details:      map[string]string{},
	}
	for _, key := range sortedKeys(want) {
		// A value that is inherited is set even if it is the same.
		before, isSet := have.Dynamic[key]
		if canonical, err := checkConfig(kind, key, before); isSet && err == nil && canonical == want[key] {
			continue
		}

		if !isSet {
			before = strings.TrimSpace(have.Effective[key] + " (default)")
		}
		change.Set[key] = want[key]
		change.details[key] = key + ": " + before + " -> " + want[key]
	}

	for _, key := range sortedKeys(have.Dynamic) {
		_, listed := want[key]
		_, err := checkConfig(kind, key, have.Dynamic[key])
		unmanaged := err != nil || isToolState(key)                                         // a file cannot contain it, or does not own it
		permanent := name == "" && slices.Contains(config.StoredKeys, key)                  // the controller would store it again
		protects := key == config.DeletionProtectionKey && config.IsTrue(have.Dynamic[key]) // a file that forgets it must not remove it
		// A dead-letter topic is created with configs that the file need not list.
		implied := config.IsTrue(want[config.DeadLetterEnableKey]) && config.DeadLetterTopicConfigs(0)[key] != ""
		if listed || unmanaged || permanent || protects || implied {
			continue
		}

		prunesGroups := kind == kmsg.ConfigResourceTypeGroupConfig && slices.Contains(p.options.Prune, Groups)
		if !prunesGroups && !p.prunes(Configs, key+" of "+cmp.Or(name, "the cluster")) {
			continue
		}

		change.Unset = append(change.Unset, key)
		change.details[key] = key + ": " + have.Dynamic[key] + " -> (default)"
	}
	return change
}

func (c configChange) describe() []string { return slices.Sorted(maps.Values(c.details)) }

// only returns the part of the change for the keys that satisfy keep.
func (c configChange) only(keep func(key string) bool) configChange {
	c.Set, c.details = maps.Clone(c.Set), maps.Clone(c.details)
	c.Unset = slices.DeleteFunc(slices.Clone(c.Unset), func(key string) bool { return !keep(key) })
	maps.DeleteFunc(c.Set, func(key, _ string) bool { return !keep(key) })
	maps.DeleteFunc(c.details, func(key, _ string) bool { return !keep(key) })
	return c
}

// pruningRisk makes the removal of configs need confirmation like any other deletion, even if it discards no records.
func (c configChange) pruningRisk() string {
	if len(c.Unset) == 0 {
		return ""
	}
	return "the defaults replace the removed configs"
}

// planConfigs plans the cluster-wide defaults in two parts. Those that cannot discard records are set before the topics are changed.
// The rest, and all removals, follow afterwards, when the topic configs that override them are in place.
func (p *Plan) planConfigs(ctx context.Context) error {
	admin := p.target.admin()
	metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, admin)
	if err != nil {
		return err
	}
	have, err := admin.Configs(ctx, kmsg.ConfigResourceTypeBroker, "")
	if err != nil {
		return err
	}
	all := p.compareConfigs(kmsg.ConfigResourceTypeBroker, "", p.file.Configs, have[""])

	isNew := p.options.CreateOnly && len(metadata.Topics) == 0 // such a cluster has no records to lose
	isSafe := map[string]bool{}
	for key := range all.Set {
		// CreateOnly keeps what is already set, except for the defaults that the controller has given a new cluster.
		if _, isSet := have[""].Dynamic[key]; isSet && p.options.CreateOnly {
			isSafe[key] = isNew && slices.Contains(config.StoredKeys, key)
			continue
		}
		risks, err := admin.ConfigRisks(ctx, all.only(func(other string) bool { return other == key }).ConfigChange)
		if err != nil {
			return err
		}
		isSafe[key] = isNew || len(risks) == 0
	}

	safe := all.only(func(key string) bool { return isSafe[key] })
	rest := all.only(func(key string) bool { return !isSafe[key] })
	risks, err := admin.ConfigRisks(ctx, rest.ConfigChange)
	if err != nil {
		return err
	}

	add := func(when phase, action Action, part configChange, risk string) error {
		if len(part.details) == 0 {
			return nil
		}
		change := &Change{Action: action, Resource: "configs", Name: "of the cluster", Details: part.describe(), Risk: risk}
		change.Line = p.file.sections[Configs]
		send := func(ctx context.Context, sent []resources.ConfigChange, dryRun bool) (resources.Results, error) {
			if dryRun && when == shortenDefaults {
				sent[0] = all.ConfigChange // by then, the safe part will have been applied
			}
			return admin.AlterConfigBatch(ctx, sent, dryRun)
		}
		return addValidated(ctx, p, when, []pendingConfigs{{change, "", part.ConfigChange}}, send)
	}

	action := Update
	if p.options.CreateOnly {
		action = Create
	}
	if err := add(setDefaults, action, safe, ""); err != nil {
		return err
	}
	return add(shortenDefaults, Update, rest, cmp.Or(riskText(risks), rest.pruningRisk()))
}

// exportable returns the configs of a resource that a file can contain.
func (e *exporter) exportable(kind kmsg.ConfigResourceType, name string, have resources.Configs) map[string]string {
	all := map[string]string{}
	for _, key := range sortedKeys(have.Dynamic) {
		value, err := checkConfig(kind, key, have.Dynamic[key])
		switch {
		case isToolState(key):
		case err != nil:
			e.warnf("Omitted a config of %s: %v.", name, err)
		default:
			all[key] = value
		}
	}
	return all
}

func (e *exporter) exportConfigs(ctx context.Context) error {
	have, err := e.target.admin().Configs(ctx, kmsg.ConfigResourceTypeBroker, "")
	// Every cluster stores this key, usually from its files. The export of a test broker must not turn off fsync in production.
	delete(have[""].Dynamic, "log.durability")
	e.Configs = e.exportable(kmsg.ConfigResourceTypeBroker, "the cluster", have[""])
	return err
}
