package controller

import (
	"strings"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// changedTopic is a topic that a decision created or added partitions to.
type changedTopic struct {
	name                 string
	id                   wire.UUID
	created              bool
	partitions, replicas int
	configs              []string
}

// changedConfigs are the new settings of a resource.
type changedConfigs struct {
	resource metadata.Resource
	configs  []string
}

// logChanges logs the topic, partition, config and quota changes made by a client request. It is called after the records are
// committed.
func (d *decision) logChanges() {
	var topics []*changedTopic
	byID := map[wire.UUID]*changedTopic{}
	var settings []*changedConfigs
	// The records are grouped by topic and by resource, so that each gets one message. The image predates them, so it still has the
	// deleted topics.
	for _, r := range d.records {
		switch r := r.(type) {
		case *wire.TopicRecord:
			topic := &changedTopic{name: r.Name, id: r.TopicId, created: true}
			topics = append(topics, topic)
			byID[r.TopicId] = topic
		case *wire.PartitionRecord:
			topic := byID[r.TopicId]
			if topic == nil {
				topic = &changedTopic{name: d.image.TopicByID(r.TopicId).Name, id: r.TopicId}
				topics = append(topics, topic)
				byID[r.TopicId] = topic
			}
			topic.partitions++
			topic.replicas = len(r.Replicas)
		case *wire.RemoveTopicRecord:
			topic := d.image.TopicByID(r.TopicId)
			d.Log.Info("Deleted topic", d.withCaller("topic", topic.Name, "partitions", topic.PartitionCount(), "topicId", topic.ID.String())...)
		case *wire.ClientQuotaRecord:
			d.logQuota(r)
		case *wire.ConfigRecord:
			if n := len(topics); n > 0 && r.ResourceType == metadata.TopicResource && topics[n-1].name == r.ResourceName {
				topics[n-1].configs = append(topics[n-1].configs, formatConfig(r)) // a new topic's configs follow its TopicRecord
				continue
			}

			resource := metadata.Resource{Type: r.ResourceType, Name: r.ResourceName}
			if n := len(settings); n == 0 || settings[n-1].resource != resource {
				settings = append(settings, &changedConfigs{resource: resource})
			}
			last := settings[len(settings)-1]
			last.configs = append(last.configs, formatConfig(r))
		}
	}

	for _, topic := range topics {
		what := "Created topic"
		if !topic.created {
			what = "Added partitions to topic"
		}
		attrs := []any{"topic", topic.name, "partitions", topic.partitions, "replicas", topic.replicas, "topicId", topic.id.String()}
		if len(topic.configs) > 0 {
			attrs = append(attrs, "configs", strings.Join(topic.configs, ", "))
		}
		d.Log.Info(what, d.withCaller(attrs...)...)
	}

	for _, s := range settings {
		d.Log.Info("Changed configs", d.withCaller("resource", resourceName(s.resource), "configs", strings.Join(s.configs, ", "))...)
	}
}

// withCaller appends the client ID and principal of the request to the log attributes.
func (d *decision) withCaller(attrs ...any) []any {
	attrs = append(attrs, "client", d.caller.ClientID)
	if d.caller.Principal != (auth.Principal{}) && d.caller.Principal != auth.Anonymous {
		attrs = append(attrs, "principal", d.caller.Principal.String())
	}
	return attrs
}

// formatConfig formats a config for the log, without secrets.
func formatConfig(r *wire.ConfigRecord) string {
	_, _, key := config.SplitListenerPrefix(r.Name)
	def, known := configDef(r.ResourceType, key)
	switch {
	case r.Value == nil:
		return r.Name + " deleted"
	case def.Sensitive(), !known && r.ResourceType == metadata.BrokerResource: // an unknown broker config might be a secret too
		return r.Name + "=[hidden]"
	}
	return r.Name + "=" + *r.Value
}

func resourceName(r metadata.Resource) string {
	switch {
	case r.Type == metadata.TopicResource:
		return "topic " + r.Name
	case r.Type == metadata.GroupResource:
		return "group " + r.Name
	case r.Type == metadata.ClientMetricsResource:
		return "client metrics " + r.Name
	case r.Name == "":
		return "all brokers"
	}
	return "broker " + r.Name
}
