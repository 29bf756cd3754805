package controller

import (
	"strings"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// newTopicConfigs checks the configs of a new topic and returns their records. If a key is
// given twice, the last value wins.
func (d *decision) newTopicConfigs(caller Caller, topic *wire.CreateTopicsRequestCreatableTopic) ([]wire.Record, *apiError) {
	resource := metadata.Resource{Type: metadata.TopicResource, Name: topic.Name}
	alt := newAlteration(resource, nil)
	var null []string
	for i := range topic.Configs {
		if c := &topic.Configs[i]; c.Value == nil {
			null = append(null, c.Name)
		} else {
			alt.set(c.Name, c.Value)
		}
	}
	if len(null) > 0 {
		return nil, reject(wire.InvalidConfig, "Null value not supported for topic configs: %s", strings.Join(null, ","))
	}

	if len(alt.changes) == 0 {
		return nil, nil
	}
	if apiErr := d.checkAlteration(caller, alt); apiErr != nil {
		return nil, apiErr
	}
	return alt.records(), d.admitConfigs(alt)
}

// describeNewTopic returns the effective configs of a new topic and the source of each (KIP-525), sorted by name.
func (d *decision) describeNewTopic(t *wire.CreateTopicsRequestCreatableTopic) []wire.CreateTopicsResponseCreatableTopicConfigs {
	overrides := make(map[string]string, len(t.Configs))
	for i := range t.Configs {
		overrides[t.Configs[i].Name] = *t.Configs[i].Value // newTopicConfigs has rejected null values
	}

	defs := d.topicDefs()
	described := make([]wire.CreateTopicsResponseCreatableTopicConfigs, 0, len(defs))
	for _, def := range defs {
		value, overridden := overrides[def.Name]
		source := config.SourceTopic
		switch {
		case !overridden && (def.Internal || def.Own):
			continue
		case !overridden:
			value, source = d.inherited(def)
		}

		entry := wire.CreateTopicsResponseCreatableTopicConfigs{
			Name: def.Name, ConfigSource: int8(source), IsSensitive: def.Sensitive(),
		}
		if !def.Sensitive() {
			entry.Value = &value
		}
		described = append(described, entry)
	}
	return described
}

// topicDefs returns the definitions of all topic configs. They are cached, because config
// returns a new copy each time.
func (m *machine) topicDefs() []config.Def {
	if m.cachedTopicDefs == nil {
		m.cachedTopicDefs = config.TopicDefs()
	}
	return m.cachedTopicDefs
}

// inherited returns the value and source of a config that the topic does not override. It checks this node's dynamic
// config, the cluster-wide config, the static config and the default, in that order. At each level, the first broker
// synonym that is set wins.
func (d *decision) inherited(def config.Def) (string, config.Source) {
	node := d.image.Config(metadata.BrokerResource, brokerName(d.NodeID))
	cluster := d.image.Config(metadata.BrokerResource, "")

	for _, level := range []struct {
		lookup func(key string) (string, bool)
		source config.Source
	}{
		{func(key string) (string, bool) { v, ok := node[key]; return v, ok }, config.SourceDynamicBroker},
		{func(key string) (string, bool) { v, ok := cluster[key]; return v, ok }, config.SourceDynamicDefaultBroker},
		{d.fromFile, config.SourceStaticBroker},
	} {
		for _, key := range def.Synonyms {
			if _, ok := level.lookup(key); !ok {
				continue
			}
			// For a single key, TopicValue also converts hours into milliseconds.
			value, _ := config.TopicValue(def, nil, func(name string) (string, bool) {
				if name != key {
					return "", false
				}
				return level.lookup(key)
			})
			return value, level.source
		}
	}
	return def.Default, config.SourceDefault
}

// fromFile returns a value from the node's properties file.
func (d *decision) fromFile(key string) (string, bool) {
	if !d.static().IsSet(key) {
		return "", false
	}
	return d.static().String(key), true
}
