package api

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Types of config resources on the wire (Kafka's ConfigResource.Type).
const (
	resourceTopic         = 2
	resourceBroker        = 4
	resourceBrokerLogger  = 8
	resourceClientMetrics = 16
	resourceGroup         = 32
)

// DescribeConfigs (key 32), versions 1–4.
//
//	v1: source and synonyms of each value
//	v3: type and documentation
//
// Values of PASSWORD keys are never returned. The empty broker name stands for the defaults of all brokers and returns
// only dynamic values. Log levels are those of this process (loggers.go).
func (a *API) describeConfigs(c *Call, req *wire.DescribeConfigsRequest) *wire.DescribeConfigsResponse {
	resp := &wire.DescribeConfigsResponse{}
	resp.SetDefaults()

	var plain []configRow
	for i := range req.Resources {
		resource := &req.Resources[i]
		description := configDescription{a: a, c: c, req: req, keys: resource.ConfigurationKeys, plain: &plain}
		row := wire.DescribeConfigsResponseDescribeConfigsResult{
			ErrorMessage: noMessage(), ResourceType: resource.ResourceType, ResourceName: resource.ResourceName,
		}

		configs, err := description.describe(resource)
		if err != nil {
			row.ErrorCode, row.ErrorMessage = errorCode(err), new(err.Error())
			configs = []wire.DescribeConfigsResponseDescribeConfigsResourceResult{}
		}
		row.Configs = configs
		resp.Results = append(resp.Results, row)
	}
	return resp
}

// configDescription describes the resources of a request.
type configDescription struct {
	a    *API
	c    *Call
	req  *wire.DescribeConfigsRequest
	keys []string // empty for all keys
	// plain caches the rows of a topic without overrides, because one request may describe thousands of topics.
	plain *[]configRow
}

type configRow = wire.DescribeConfigsResponseDescribeConfigsResourceResult

func (d configDescription) describe(q *wire.DescribeConfigsRequestDescribeConfigsResource) ([]configRow, error) {
	switch q.ResourceType {
	case resourceTopic:
		return d.topic(q.ResourceName)
	case resourceBroker:
		return d.broker(q.ResourceName)
	case resourceClientMetrics:
		return d.clientMetrics(q.ResourceName)
	case resourceGroup:
		return d.group(q.ResourceName)
	case resourceBrokerLogger:
		return d.loggers(q.ResourceName)
	}
	return nil, wire.Errorf(wire.InvalidRequest, "Unsupported resource type: %d", q.ResourceType)
}

// topic describes a topic. If all keys are wanted, it starts from the cached rows and replaces only those that the topic overrides.
func (d configDescription) topic(name string) ([]configRow, error) {
	if fault := metadata.InvalidTopicNameReason(name); fault != "" {
		return nil, wire.Errorf(wire.InvalidTopicException, "%s", fault)
	}
	if d.c.Image.TopicByName(name) == nil {
		return nil, wire.UnknownTopicOrPartition
	}

	overrides := d.c.Image.Config(resourceTopic, name)
	if len(d.keys) > 0 {
		return d.topicRows(overrides), nil
	}

	if *d.plain == nil {
		*d.plain = d.topicRows(nil)
	}
	if len(overrides) == 0 {
		return *d.plain, nil
	}

	rows := slices.Clone(*d.plain)
	for i := range rows {
		if _, own := overrides[rows[i].Name]; own {
			def, _ := config.Topic(rows[i].Name)
			rows[i] = d.topicRow(def, overrides)
		}
	}
	for name := range overrides {
		if def, _ := config.Topic(name); def.Own { // d.plain omits these
			return d.topicRows(overrides), nil
		}
	}
	return rows, nil
}

// topicRows builds the rows of the wanted keys, without the cache.
func (d configDescription) topicRows(overrides map[string]string) []configRow {
	rows := []configRow{}
	for _, def := range config.TopicDefs() {
		// A key that Kafka lacks is omitted unless it is in use, so that tools do not copy it to a Kafka cluster.
		_, set := overrides[def.Name]
		omitted := def.Own && !set && len(d.keys) == 0
		if d.wanted(def) && !omitted {
			rows = append(rows, d.topicRow(def, overrides))
		}
	}
	return rows
}

func (d configDescription) topicRow(def config.Def, overrides map[string]string) configRow {
	broker := d.a.Config()
	value, set := config.TopicValue(def, overrides, broker.Lookup)

	row := d.row(def, value, set)
	chain := broker.TopicSynonyms(def.Name, overrides)
	row.ConfigSource = chainSource(chain)
	d.synonyms(&row, chain)
	return row
}

func (d configDescription) group(name string) ([]configRow, error) {
	if name == "" {
		return nil, wire.Errorf(wire.InvalidRequest, "Group name must not be empty")
	}

	configs := d.c.Image.Config(resourceGroup, name)
	broker := d.a.Config()
	rows := []configRow{}
	for _, def := range config.GroupDefs() {
		value, source, set := broker.GroupValue(def.Name, configs)
		omitted := def.Own && source == config.SourceDefault && len(d.keys) == 0 // as for topics
		if !d.wanted(def) || omitted {
			continue
		}

		row := d.row(def, value, set)
		row.ConfigSource = int8(source)
		d.synonyms(&row, broker.GroupSynonyms(def.Name, configs))
		rows = append(rows, row)
	}
	return rows, nil
}

func (d configDescription) clientMetrics(name string) ([]configRow, error) {
	if name == "" {
		return nil, wire.Errorf(wire.InvalidRequest, "Client metrics subscription name must not be empty")
	}

	configs := d.c.Image.Config(resourceClientMetrics, name)
	rows := []configRow{}
	for _, def := range config.ClientMetricsDefs() {
		if !d.wanted(def) {
			continue
		}
		value, source := def.Default, config.SourceDefault
		if v, ok := configs[def.Name]; ok {
			value, source = v, config.SourceClientMetrics
		}

		row := d.row(def, value, true)
		row.ConfigSource = int8(source)
		// Kafka lists the default as a value, but not as a synonym.
		if source == config.SourceClientMetrics {
			d.synonyms(&row, []config.Synonym{{Name: def.Name, Value: value, Source: source}})
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// row builds the fields that all resource types have in common.
func (d configDescription) row(def config.Def, value string, set bool) configRow {
	row := configRow{Name: def.Name, IsSensitive: def.Sensitive(), ConfigType: int8(def.Type)}
	if set && !def.Sensitive() {
		row.Value = &value
	}
	if d.req.IncludeDocumentation {
		doc := def.Doc
		row.Documentation = &doc
	}
	return row
}

// synonyms sets the synonyms of a row if the client has requested them. Those of a sensitive row have no values.
func (d configDescription) synonyms(row *configRow, chain []config.Synonym) {
	row.Synonyms = []wire.DescribeConfigsResponseDescribeConfigsSynonym{}
	if !d.req.IncludeSynonyms {
		return
	}
	for _, s := range chain {
		syn := wire.DescribeConfigsResponseDescribeConfigsSynonym{Name: s.Name, Source: int8(s.Source)}
		if !row.IsSensitive {
			value := s.Value
			syn.Value = &value
		}
		row.Synonyms = append(row.Synonyms, syn)
	}
}

// wanted reports whether the request covers a key. Internal keys must be requested by name.
func (d configDescription) wanted(def config.Def) bool {
	if len(d.keys) > 0 {
		return slices.Contains(d.keys, def.Name)
	}
	return !def.Internal
}

// chainSource returns the source of the effective value, which is the head of its chain.
func chainSource(chain []config.Synonym) int8 {
	if len(chain) == 0 {
		return int8(config.SourceDefault)
	}
	return int8(chain[0].Source)
}
