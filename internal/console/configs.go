package console

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/manage/resources"
)

// resourceConfigs returns all configs of a resource.
func (k *managed) resourceConfigs(ctx context.Context, kind kmsg.ConfigResourceType, name string) (view.ConfigList, error) {
	all, err := k.DescribeConfigs(ctx, kind, []string{name}, nil)
	if err != nil {
		return view.ConfigList{}, err
	}
	var list view.ConfigList
	for _, r := range all[name] {
		if !strings.HasPrefix(r.Name, searchConfigPrefix) {
			list.Configs = append(list.Configs, newConfig(kind, r))
		}
	}
	slices.SortFunc(list.Configs, func(a, b view.Config) int { return strings.Compare(a.Name, b.Name) })
	return list, nil
}

func newConfig(kind kmsg.ConfigResourceType, r kmsg.DescribeConfigsResponseResourceConfig) view.Config {
	c := view.Config{ConfigDoc: findConfigDoc(kind, r.Name), Value: r.Value, Source: sourceName(r.Source)}
	c.Sensitive = r.IsSensitive
	c.ReadOnly = r.ReadOnly
	if c.Sensitive {
		c.Value = nil
	}
	if r.ConfigType != kmsg.ConfigTypeUnknown {
		c.Type = strings.ToLower(r.ConfigType.String())
	}
	if r.Documentation != nil && *r.Documentation != "" {
		c.Doc = *r.Documentation
	}
	for _, s := range r.ConfigSynonyms {
		synonym := view.ConfigSynonym{Name: s.Name, Value: s.Value, Source: sourceName(s.Source)}
		if c.Sensitive {
			synonym.Value = nil
		}
		c.Synonyms = append(c.Synonyms, synonym)
		if s.Source == kmsg.ConfigSourceDefaultConfig && !c.Sensitive {
			c.Default = s.Value
		}
	}
	return c
}

func sourceName(s kmsg.ConfigSource) view.ConfigSource {
	names := map[kmsg.ConfigSource]view.ConfigSource{
		kmsg.ConfigSourceDynamicTopicConfig: "topic", kmsg.ConfigSourceDynamicBrokerConfig: "broker",
		kmsg.ConfigSourceDynamicDefaultBrokerConfig: "cluster", kmsg.ConfigSourceStaticBrokerConfig: "static",
		kmsg.ConfigSourceDefaultConfig: "default", kmsg.ConfigSourceDynamicBrokerLoggerConfig: "logger",
		7: "client-metrics", 8: "group",
	}
	if name, ok := names[s]; ok {
		return name
	}
	return "unknown"
}

// alterConfigs atomically sets and deletes configs of a resource. A dry run returns the risks.
func (k *managed) alterConfigs(
	ctx context.Context, kind kmsg.ConfigResourceType, name string, in view.ConfigChange, dryRun bool,
) (risks []string, _ error) {
	found, err := k.manager().AlterConfigs(ctx, resources.ConfigChange{Kind: kind, Name: name, Set: in.Set, Unset: in.Unset}, dryRun)
	return riskSentences(found...), withConfigField(err, in)
}

// withConfigField sets the field of a broker error to the config that its message mentions.
func withConfigField(err error, in view.ConfigChange) error {
	if !errors.As(err, new(failure.Rejection)) {
		return err
	}
	f, _ := failure.Explain(err)
	for _, key := range append(slices.Sorted(maps.Keys(in.Set)), in.Unset...) {
		if strings.Contains(f.Message, key) {
			f.Field = "configs." + key
		}
	}
	return f
}

// checkConfigChange rejects a change that is empty or that both sets and unsets a config.
func checkConfigChange(in view.ConfigChange) error {
	if len(in.Set)+len(in.Unset) == 0 {
		return failure.Invalid("", "No changes were specified.")
	}
	for _, key := range in.Unset {
		if _, both := in.Set[key]; both {
			return failure.Invalid("configs."+key, "A config cannot be both set and unset.")
		}
	}
	return nil
}

// alterConfigsCommand returns the kafka-configs command that makes the same change.
func (k *cluster) alterConfigsCommand(in view.ConfigChange, entity ...string) *command {
	line := k.command("kafka-configs", "--alter").add(entity...)
	if len(in.Set) > 0 {
		var pairs []string
		for _, key := range slices.Sorted(maps.Keys(in.Set)) {
			value := in.Set[key]
			if strings.Contains(value, ",") {
				value = "[" + value + "]"
			}
			pairs = append(pairs, key+"="+value)
		}
		line.add("--add-config", strings.Join(pairs, ","))
	}
	if len(in.Unset) > 0 {
		line.add("--delete-config", strings.Join(in.Unset, ","))
	}
	return line
}
