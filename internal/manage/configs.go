package manage

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/manage/resources"
)

// ResourceConfigs returns all configs of a resource.
func (k *Cluster) ResourceConfigs(ctx context.Context, kind kmsg.ConfigResourceType, name string) (ConfigList, error) {
	all, err := k.DescribeConfigs(ctx, kind, []string{name}, nil)
	if err != nil {
		return ConfigList{}, err
	}
	var list ConfigList
	for _, r := range all[name] {
		if !strings.HasPrefix(r.Name, SearchConfigPrefix) {
			list.Configs = append(list.Configs, newConfig(kind, r))
		}
	}
	slices.SortFunc(list.Configs, func(a, b Config) int { return strings.Compare(a.Name, b.Name) })
	return list, nil
}

func newConfig(kind kmsg.ConfigResourceType, r kmsg.DescribeConfigsResponseResourceConfig) Config {
	c := Config{ConfigDoc: findConfigDoc(kind, r.Name), Value: r.Value, Source: sourceName(r.Source)}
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
		synonym := ConfigSynonym{Name: s.Name, Value: s.Value, Source: sourceName(s.Source)}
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

func sourceName(s kmsg.ConfigSource) ConfigSource {
	names := map[kmsg.ConfigSource]ConfigSource{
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

// AlterConfigs atomically sets and deletes configs of a resource. A dry run returns the risks.
func (k *Cluster) AlterConfigs(
	ctx context.Context, kind kmsg.ConfigResourceType, name string, in ConfigChange, dryRun bool,
) (risks []string, _ error) {
	found, err := k.Resources().AlterConfigs(ctx, resources.ConfigChange{Kind: kind, Name: name, Set: in.Set, Unset: in.Unset}, dryRun)
	return RiskSentences(found...), withConfigField(err, in)
}

// withConfigField sets the field of a broker error to the config that its message mentions.
func withConfigField(err error, in ConfigChange) error {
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

// CheckConfigChange rejects a change that is empty or that both sets and unsets a config.
func CheckConfigChange(in ConfigChange) error {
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

// SearchConfigPrefix equals metadata.SearchKeyPrefix. A node's console submits each search as a cluster-wide broker config with this
// prefix, which the controller stores in a private resource (see docs/decisions). No API returns the values, so each node reads
// them from its own copy of the metadata.
const SearchConfigPrefix = "console.saved.search."
