package manage

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/model/config"
)

// ResourceConfigs returns all configs of a resource.
func (k *Manager) ResourceConfigs(ctx context.Context, kind kmsg.ConfigResourceType, name string) (ConfigList, error) {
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
func (k *Manager) AlterConfigs(
	ctx context.Context, kind kmsg.ConfigResourceType, name string, in ConfigChange, dryRun bool,
) (risks []string, _ error) {
	found, err := k.Resources().AlterConfigs(ctx, resources.ConfigChange{Kind: kind, Name: name, Set: in.Set, Unset: in.Unset}, dryRun)
	return RiskSentences(found...), withConfigField(err, in)
}

// withConfigField sets the field of a broker error to the config that its message mentions, or to the last one if it mentions several.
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

// findConfigDoc returns the built-in documentation of a Kafka config, without querying a broker.
func findConfigDoc(kind kmsg.ConfigResourceType, name string) ConfigDoc {
	var d config.Def
	var ok bool
	switch kind {
	case kmsg.ConfigResourceTypeTopic:
		d, ok = config.Topic(name)
	case kmsg.ConfigResourceTypeBroker:
		d, ok = config.Broker(name)
	case kmsg.ConfigResourceTypeGroupConfig:
		d, ok = config.Group(name)
	}
	if !ok {
		return ConfigDoc{Name: name, Subject: configSubject(name), Unit: unit(name)}
	}
	return NewConfigDoc(d)
}

// NewConfigDoc returns the documentation of a config key.
func NewConfigDoc(d config.Def) ConfigDoc {
	doc := ConfigDoc{Name: d.Name, Subject: configSubject(d.Name), Type: strings.ToLower(d.Type.String()), Doc: d.Doc, Unit: unit(d.Name),
		Rule: ruleText(d.Rule), Sensitive: d.Sensitive()}

	if d.HasDefault() && !d.Null && !doc.Sensitive {
		value := d.Default
		doc.Default = &value
	}

	switch {
	case d.Rule.Kind == config.OneOf || d.Rule.Kind == config.OneOfFold:
		doc.Values = d.Rule.Values
	case d.Type == config.Boolean:
		doc.Values = []string{"true", "false"}
	}
	return doc
}

// unit derives the unit of a config from the last word of its name.
func unit(name string) string {
	last := name[strings.LastIndexByte(name, '.')+1:]
	switch last {
	case "ms", "bytes", "seconds", "minutes", "hours", "messages", "percentage":
		return last
	}
	return ""
}

// ruleText describes the values that a validation rule accepts.
func ruleText(r config.Rule) string {
	number := func(f float64) string { return strconv.FormatFloat(f, 'f', -1, 64) }
	unbounded := r.Max >= math.MaxInt32
	switch r.Kind {
	case config.OneOf, config.OneOfFold:
		return "one of " + strings.Join(r.Values, ", ")
	case config.ListOf, config.NonEmptyListOf:
		return "a list of " + strings.Join(r.Values, ", ")
	case config.NonEmpty, config.NonEmptyList:
		return "non-empty"
	case config.GzipLevel:
		return "1 to 9, or -1"
	case config.ThrottledReplicas:
		return "partition:broker pairs, or *"
	case config.AtLeast:
		return "at least " + number(r.Min)
	case config.Between:
		if unbounded {
			return "at least " + number(r.Min)
		}
		return fmt.Sprintf("between %s and %s", number(r.Min), number(r.Max))
	}
	return ""
}

// configSubjects maps each category of topic, group and broker configs to its name prefixes. The longest matching
// prefix wins, so log.retention.ms is listed under Retention rather than Files.
var configSubjects = map[string][]string{
	"Retention": {"cleanup.policy", "delete.records.", "retention.", "delete.retention.", "file.delete.",
		"log.cleanup.", "log.retention.", "log.delete.", "log.segment.delete."},
	"Compaction": {"min.cleanable.", "min.compaction.", "max.compaction.", "log.cleaner."},
	"Records":    {"max.message.", "max.decompressed.message.", "message.", "compression.", "log.message.", "errors.", "log.record."},
	"Files": {"segment.", "index.", "preallocate", "flush.", "log.", "background.", "internal.segment.",
		"cordoned.", "num.recovery."},
	"Replication": {"min.insync.", "unclean.", "leader.", "follower.", "replica.", "num.replica.",
		"default.replication.", "replication.", "auto.leader.", "eligible.", "balancer."},
	"Schemas": {
		"confluent.key.", "confluent.value.", "confluent.schema.", "confluent.basic.auth.", "confluent.ssl.", "schema.registry.",
	},
	"Tables":         {"table.", "tables."},
	"Backups":        {"backup."},
	"Mirroring":      {"mirror."},
	"Tiered storage": {"remote.", "local.", "log.local.", "storage."},
	"Topics":         {"auto.create.", "delete.topic.", "num.partitions", "create.topic.", "alter.config.", "confluent.topic."},
	"Network": {"listeners", "listener.", "advertised.", "socket.", "num.network.", "num.io.", "queued.",
		"connection", "max.connection", "request.", "fetch.", "max.request.", "inter.broker.", "max.incremental.", "early.start."},
	"Security": {"ssl.", "sasl.", "security.", "authorizer.", "principal.", "super.", "allow.everyone.",
		"delegation.", "password.", "listener.name.", "audit."},
	"Groups":       {"group.", "offsets.", "offset.", "consumer.", "share.", "streams.", "heartbeat.", "session.", "lag."},
	"Transactions": {"transaction", "producer.", "max.transaction", "add.partitions.to.txn."},
	"Cluster": {"controller.", "quorum.", "metadata.", "process.", "internal.metadata.", "config.providers",
		"node.", "broker.", "initial.", "sasl.mechanism.controller.", "unstable.", "controlled.", "server."},
	"Memory": {"client.memory.", "heap.", "stored.state."},
	"Quotas": {"quota.", "alter.log.dirs.replication.quota.", "client.quota.", "quota",
		"leader.replication.throttled.rate", "follower.replication.throttled.rate"},
	"Console and metrics": {"console.", "metrics.", "profiler.", "kafka.metrics.", "metric.", "log.format", "client.metrics.",
		"http.proxy.", "telemetry.", "auto.include.jmx."},
}

// otherSubject is the category of configs that match no prefix.
const otherSubject = "Other"

// configSubject returns the category under which a config is listed.
func configSubject(name string) string {
	subject, longest := otherSubject, 0
	for s, beginnings := range configSubjects {
		for _, b := range beginnings {
			if len(b) > longest && strings.HasPrefix(name, b) {
				subject, longest = s, len(b)
			}
		}
	}
	return subject
}
