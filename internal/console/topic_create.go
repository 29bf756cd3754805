package console

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/manage"
	"github.com/brolga-io/brolga/internal/manage/resources"
)

// topicDefaults sends a validate-only CreateTopics request and returns the defaults from the response.
func (c *call) topicDefaults() (view.TopicDefaults, error) {
	m, err := c.k.Metadata(c)
	if err != nil {
		return view.TopicDefaults{}, err
	}
	made, err := c.k.Resources().CreateTopic(c, resources.NewTopic{Name: "brolga-console-" + newToken(8)}, true)
	if err != nil {
		return view.TopicDefaults{}, err
	}
	d := view.TopicDefaults{Brokers: m.Online(), Partitions: max(1, made.NumPartitions), ReplicationFactor: max(1, made.ReplicationFactor)}
	inForce := map[string]*string{}
	for _, cfg := range made.Configs {
		inForce[cfg.Name] = cfg.Value
	}
	for _, def := range config.TopicDefs() {
		if def.Internal {
			continue
		}
		doc := manage.NewConfigDoc(def)
		if value, ok := inForce[def.Name]; ok {
			doc.Default = value
		} else if len(inForce) > 0 {
			continue // this cluster does not support the config
		}
		d.Configs = append(d.Configs, doc)
	}
	slices.SortFunc(d.Configs, func(a, b manage.ConfigDoc) int { return cmp.Compare(a.Name, b.Name) })
	return d, nil
}

// cloneTopic creates a topic with the partitions, replicas and configs of another one.
func (c *call) cloneTopic(in view.CloneTopic) (jsontype.Done, error) {
	m, err := c.k.Metadata(c)
	if err != nil {
		return jsontype.Done{}, err
	}
	t, err := m.Topic(c.pathValue("topic"))
	if err != nil {
		return jsontype.Done{}, err
	}
	configs, err := c.k.DescribeConfigs(c, kmsg.ConfigResourceTypeTopic, []string{t.Name}, nil)
	if failure.Denied(err) {
		err = failure.NeedOnTopic("DESCRIBE_CONFIGS", t.Name)
	}
	if err != nil {
		return jsontype.Done{}, err
	}
	own := map[string]string{}
	for _, cfg := range configs[t.Name] {
		if cfg.Source == kmsg.ConfigSourceDynamicTopicConfig && cfg.Value != nil {
			own[cfg.Name] = *cfg.Value
		}
	}
	return c.CreateTopic(manage.NewTopic{
		Name: in.Name, Partitions: int32(len(t.Partitions)), ReplicationFactor: int16(t.ReplicationFactor), Configs: own,
	})
}
