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
func (m *Manager) ResourceConfigs(ctx context.Context, kind kmsg.ConfigResourceType, name string) (ConfigList, error) {
	all, err := m.DescribeAllConfigs(ctx, kind, []string{name})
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

func newConfig(kind kmsg.ConfigResourceType, entry kmsg.DescribeConfigsResponseResourceConfig) Config {
	view := Config{ConfigDoc: findConfigDoc(kind, entry.Name), Value: entry.Value, Source: sourceName(entry.Source)}
	view.Sensitive = entry.IsSensitive
	view.ReadOnly = entry.ReadOnly
	if view.Sensitive {
		view.Value = nil
	}

	if entry.ConfigType != kmsg.ConfigTypeUnknown {
		view.Type = strings.ToLower(entry.ConfigType.String())
	}
	if entry.Documentation != nil && *entry.Documentation != "" {
		view.Doc = *entry.Documentation
	}

	for _, s := range entry.ConfigSynonyms {
		synonym := ConfigSynonym{Name: s.Name, Value: s.Value, Source: sourceName(s.Source)}
		if view.Sensitive {
			synonym.Value = nil
		}
		view.Synonyms = append(view.Synonyms, synonym)
		if s.Source == kmsg.ConfigSourceDefaultConfig && !view.Sensitive {
			view.Default = s.Value
			// The default of log.retention.ms, for example, is that of log.retention.hours.
			if view.Unit == "ms" && unit(s.Name) == "hours" && s.Value != nil {
				ms, _ := config.ExpandUnits(entry.Name, *s.Value+"h") // the defaults are small whole numbers
				view.Default = &ms
			}
		}
	}
	return view
}

func sourceName(s kmsg.ConfigSource) ConfigSource {
	names := map[kmsg.ConfigSource]ConfigSource{
		kmsg.ConfigSourceDynamicTopicConfig: "topic", kmsg.ConfigSourceDynamicBrokerConfig: "broker",
		kmsg.ConfigSourceDynamicDefaultBrokerConfig: "cluster", kmsg.ConfigSourceStaticBrokerConfig: "static",
		kmsg.ConfigSourceDefaultConfig: "default", kmsg.ConfigSourceDynamicBrokerLoggerConfig: "logger",
		kmsg.ConfigSourceClientMetricsConfig: "client-metrics", kmsg.ConfigSourceGroupConfig: "group",
	}
	if name, ok := names[s]; ok {
		return name
	}
	return "unknown"
}

// AlterConfigs atomically sets and deletes configs of a resource. A dry run returns the risks.
func (m *Manager) AlterConfigs(
	ctx context.Context, kind kmsg.ConfigResourceType, name string, change ConfigChange, dryRun bool,
) (risks []string, _ error) {
	found, err := m.Resources().AlterConfigs(ctx, resources.ConfigChange{Kind: kind, Name: name, Set: change.Set, Unset: change.Unset}, dryRun)
	return RiskSentences(found...), withConfigField(err, change)
}

// withConfigField sets the field of a broker error to the config that its message mentions, or to one of them if it mentions several.
func withConfigField(err error, change ConfigChange) error {
	if !errors.As(err, new(failure.Rejection)) {
		return err
	}

	explained, _ := failure.Explain(err)
	for _, key := range append(slices.Sorted(maps.Keys(change.Set)), change.Unset...) {
		if strings.Contains(explained.Message, key) {
			explained.Field = "configs." + key
		}
	}
	return explained
}

// CheckConfigChange rejects a change that is empty or that both sets and unsets a config.
func CheckConfigChange(change ConfigChange) error {
	if len(change.Set)+len(change.Unset) == 0 {
		return failure.Invalid("", "No changes were specified.")
	}
	for _, key := range change.Unset {
		if _, both := change.Set[key]; both {
			return failure.Invalid("configs."+key, "A config cannot be both set and unset.")
		}
	}
	return nil
}

// SearchConfigPrefix equals metadata.SearchKeyPrefix. A node's console submits each search as a cluster-wide broker config with this
// prefix, which the controller stores in a private resource (see the console's DESIGN.md). No API returns the values, so each node reads
// them from its own copy of the metadata.
const SearchConfigPrefix = "console.saved.search."

// findConfigDoc returns the built-in documentation of a Kafka config, without querying a broker.
func findConfigDoc(kind kmsg.ConfigResourceType, name string) ConfigDoc {
	var def config.Def
	var ok bool
	switch kind {
	case kmsg.ConfigResourceTypeTopic:
		def, ok = config.Topic(name)
	case kmsg.ConfigResourceTypeBroker:
		def, ok = config.Broker(name)
	case kmsg.ConfigResourceTypeGroupConfig:
		def, ok = config.Group(name)
	}
	if !ok {
		return ConfigDoc{Name: name, Subject: configSubject(name), Unit: unit(name)}
	}
	return NewConfigDoc(def)
}

// NewConfigDoc returns the documentation of a config key.
func NewConfigDoc(def config.Def) ConfigDoc {
	doc := ConfigDoc{
		Name: def.Name, Subject: configSubject(def.Name), Type: strings.ToLower(def.Type.String()),
		Doc: def.Doc, Unit: unit(def.Name), Rule: ruleText(def.Rule), Sensitive: def.Sensitive(),
	}

	if def.HasDefault() && !def.Null && !doc.Sensitive {
		value := def.Default
		doc.Default = &value
	}

	switch {
	case def.Rule.Kind == config.OneOf || def.Rule.Kind == config.OneOfFold:
		doc.Values = def.Rule.Values
	case def.Type == config.Boolean:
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
func ruleText(rule config.Rule) string {
	number := func(f float64) string { return strconv.FormatFloat(f, 'f', -1, 64) }
	unbounded := rule.Max >= math.MaxInt32
	switch rule.Kind {
	case config.OneOf, config.OneOfFold:
		return "one of " + strings.Join(rule.Values, ", ")
	case config.ListOf, config.NonEmptyListOf:
		return "a list of " + strings.Join(rule.Values, ", ")
	case config.NonEmpty, config.NonEmptyList:
		return "non-empty"
	case config.GzipLevel:
		return "1 to 9, or -1"
	case config.ThrottledReplicas:
		return "partition:broker pairs, or *"
	case config.AtLeast:
		return "at least " + number(rule.Min)
	case config.Between:
		if unbounded {
			return "at least " + number(rule.Min)
		}
		return fmt.Sprintf("between %s and %s", number(rule.Min), number(rule.Max))
	}
	return ""
}

// configSubjects maps each category of topic, group and broker configs to its name prefixes. The longest matching
// prefix wins, so log.retention.ms is listed under Retention rather than Files.
var configSubjects = map[string][]string{
	"Retention": {"cleanup.policy", "delete.records.", "retention.", "delete.retention.", "deletion.", "file.delete.",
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
	for candidate, prefixes := range configSubjects {
		for _, prefix := range prefixes {
			if len(prefix) > longest && strings.HasPrefix(name, prefix) {
				subject, longest = candidate, len(prefix)
			}
		}
	}
	return subject
}
