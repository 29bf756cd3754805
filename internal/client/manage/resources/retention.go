package resources

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/model/config"
)

// discards compares the effective configs of a topic before and after a change. It returns a phrase for each reason why the
// brokers would then remove records that they now keep.
func discards(before, after map[string]string) []string {
	var reasons []string
	for _, policy := range []struct{ name, effect string }{
		{"delete", "records beyond the retention limits will be deleted"},
		{"compact", "compaction will discard all but the latest record of each key"},
	} {
		uses := func(configs map[string]string) bool {
			return slices.Contains(config.SplitList(configs["cleanup.policy"]), policy.name)
		}
		if uses(after) && !uses(before) {
			reasons = append(reasons, policy.effect)
		}
	}

	// These count under any policy, because topics with other policies inherit a broker's limits.
	for _, key := range []string{"retention.ms", "retention.bytes", "delete.retention.ms", "min.compaction.lag.ms"} {
		if lowers(before[key], after[key]) {
			reasons = append(reasons, "lowering "+key+" can discard existing records")
		}
	}
	if key := "table.retention.ms"; lowers(before[key], after[key]) {
		reasons = append(reasons, "lowering "+key+" can delete rows from the topic's table")
	}

	if config.IsTiered(before) && !config.IsTiered(after) {
		reasons = append(reasons, "the records in tiered storage will be deleted")
	}
	if key := "unclean.leader.election.enable"; !config.IsTrue(before[key]) && config.IsTrue(after[key]) {
		reasons = append(reasons, "an unclean leader election can discard acknowledged records")
	}
	return reasons
}

// ConfigRisks returns the reasons why a change would make the brokers remove records that they now keep. If the user may not
// describe the configs, the only risk is that the others are unknown.
func (a Admin) ConfigRisks(ctx context.Context, change ConfigChange) (Risks, error) {
	risks, err := a.ConfigBatchRisks(ctx, []ConfigChange{change})
	if errors.Is(err, kerr.TopicAuthorizationFailed) || errors.Is(err, kerr.ClusterAuthorizationFailed) {
		return Risks{"it is unknown whether this change discards records, because you lack the DescribeConfigs permission"}, nil
	}
	return risks[change.Name], err
}

// ConfigBatchRisks returns the ConfigRisks of changes to several topics, or to one broker, by name. It requires DescribeConfigs.
func (a Admin) ConfigBatchRisks(ctx context.Context, changes []ConfigChange) (map[string]Risks, error) {
	var names []string
	for _, change := range changes {
		keys := slices.Concat(slices.Collect(maps.Keys(change.Set)), change.Unset)
		if slices.ContainsFunc(keys, affectsRetention) {
			names = append(names, change.Name)
		}
	}
	if names == nil {
		return nil, nil
	}

	read, compare := a.replicaConfigs, discards
	if changes[0].Kind == kmsg.ConfigResourceTypeBroker {
		read, compare = a.brokerConfigs, defaultsDiscard
	}
	views, err := read(ctx, names)

	all := map[string]Risks{}
	for _, change := range changes {
		var risks Risks
		for _, before := range views[change.Name] {
			after := maps.Clone(before.Effective)
			maps.Copy(after, change.Set)
			risks = append(risks, compare(before.Effective, after)...)
			for _, key := range change.Unset {
				if _, isSet := before.Dynamic[key]; isSet && affectsRetention(key) {
					risks = append(risks, "the default of "+key+" applies, which may discard records")
				}
			}
		}
		slices.Sort(risks)
		all[change.Name] = slices.Compact(risks)
	}
	return all, err
}

// brokerConfigs returns the configs of the one broker in names, or those of all live brokers if its name is "".
func (a Admin) brokerConfigs(ctx context.Context, names []string) (map[string][]Configs, error) {
	resp, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}}).RequestWith(ctx, a)
	if err != nil {
		return nil, err
	}

	var ids []string
	for _, b := range resp.Brokers {
		ids = append(ids, strconv.Itoa(int(b.NodeID)))
	}
	if names[0] != "" {
		ids = names
	}
	all, err := a.Configs(ctx, kmsg.ConfigResourceTypeBroker, ids...)
	return map[string][]Configs{names[0]: slices.Collect(maps.Values(all))}, err
}

// anyBrokerConfigs returns the effective configs of one live broker, or nil if they cannot be read.
func (a Admin) anyBrokerConfigs(ctx context.Context) map[string]string {
	resp, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}}).RequestWith(ctx, a)
	if err != nil {
		return nil
	}

	// A broker that has crashed stays in the metadata until it is fenced.
	for _, b := range resp.Brokers {
		id := strconv.Itoa(int(b.NodeID))
		if all, err := a.Configs(ctx, kmsg.ConfigResourceTypeBroker, id); err == nil || failure.Denied(err) {
			return all[id].Effective
		}
	}
	return nil
}

// defaultRetention returns the retention.ms of a new topic. If the brokers' configs cannot be read, it assumes Kafka's default.
func (a Admin) defaultRetention(ctx context.Context) string {
	return inheritedConfigs(a.anyBrokerConfigs(ctx))["retention.ms"]
}

// replicaConfigs returns the configs of topics as each live broker with a replica sees them, because each applies its own defaults.
// If all of those are down, it returns the view of any broker.
func (a Admin) replicaConfigs(ctx context.Context, topics []string) (map[string][]Configs, error) {
	req := kmsg.NewPtrMetadataRequest()
	for _, topic := range topics {
		req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
	}
	resp, err := req.RequestWith(ctx, a)
	if err != nil {
		return nil, err
	}

	hosted := map[string][]int32{} // the brokers that have replicas of each topic
	for _, t := range resp.Topics {
		topic := *cmp.Or(t.Topic, new(""))
		for _, p := range t.Partitions {
			hosted[topic] = append(hosted[topic], p.Replicas...)
		}
	}

	ctx, cancel := a.Limit(ctx)
	defer cancel()
	views := map[string][]Configs{}
	ask := func(broker kmsg.Requestor, skip func(topic string) bool) error {
		found, err := describeConfigs(ctx, broker, kmsg.ConfigResourceTypeTopic, slices.DeleteFunc(slices.Clone(topics), skip)...)
		if err != nil {
			return fmt.Errorf("failed to ask a broker with a replica whether the change discards records: %w", err)
		}
		for topic, configs := range found {
			views[topic] = append(views[topic], configs)
		}
		return nil
	}

	for _, b := range resp.Brokers {
		if err := ask(a.Kafka.Broker(int(b.NodeID)), func(topic string) bool { return !slices.Contains(hosted[topic], b.NodeID) }); err != nil {
			return nil, err
		}
	}
	return views, ask(a, func(topic string) bool { return views[topic] != nil })
}

// lowers reports whether a limit may become lower. Kafka accepts numbers that brolga does not, such as those with full-width digits,
// so a new value that cannot be parsed counts as lower.
func lowers(before, after string) bool {
	return before != after && retentionLimit(after, 0) < retentionLimit(before, math.MaxInt64)
}

// retentionLimit treats a negative or missing limit as infinite. It returns invalid if the value is not a number.
func retentionLimit(value string, invalid int64) int64 {
	n, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64)
	switch {
	case value == "" || n < 0:
		return math.MaxInt64
	case err != nil:
		return invalid
	}
	return n
}

// inheritedConfigs returns the configs that a topic inherits from those of a broker.
func inheritedConfigs(broker map[string]string) map[string]string {
	values := map[string]string{}
	for _, def := range config.TopicDefs() {
		values[def.Name], _ = config.TopicValue(def, nil, func(key string) (string, bool) {
			value, ok := broker[key]
			return value, ok
		})
	}
	return values
}

// defaultsDiscard is like discards for the configs of a broker, which topics inherit.
func defaultsDiscard(before, after map[string]string) []string {
	reasons := discards(inheritedConfigs(before), inheritedConfigs(after))
	for i := range reasons {
		reasons[i] += " in topics that use the default"
	}
	if key := "backup.retention.ms"; lowers(before[key], after[key]) {
		reasons = append(reasons, "lowering "+key+" can delete existing backups")
	}
	return reasons
}

// affectsRetention reports whether a topic or broker config has a part in deciding which records are kept.
func affectsRetention(key string) bool {
	parts := []string{"retention", "cleanup.policy", "compaction.lag", "remote.storage.enable", "unclean.leader.election.enable"}
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(key, part) })
}
