package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// topic is an entry of the topics section. A number that is 0 has the cluster's default, and is not compared.
type topic struct {
	Name              string            `yaml:"name"`
	Partitions        int               `yaml:"partitions,omitempty"`
	ReplicationFactor int               `yaml:"replicationFactor,omitempty"`
	Configs           map[string]string `yaml:"configs,omitempty"`

	line int
	id   [16]byte // of a topic in the cluster
}

func parseTopic(o *object) topic {
	o.require("name")
	entry := topic{
		Name: o.text("name"), Partitions: o.count("partitions", math.MaxInt32), ReplicationFactor: o.count("replicationFactor", math.MaxInt16),
		Configs: o.settings("configs", checkTopicConfig), line: o.node.Line,
	}

	switch reason := metadata.InvalidTopicNameReason(entry.Name); {
	case entry.Name == "":
	case reason != "":
		o.reject("name", "invalid topic name: %s", reason)
	case isInternal(entry.Name):
		o.reject("name", "%s is an internal topic, which the cluster manages itself", entry.Name)
	}

	key := "topic " + strings.ReplaceAll(entry.Name, ".", "_")
	if line, ok := o.defined[key]; ok && entry.Name != "" {
		o.reject("name", `topic %s is already defined on %s (Kafka treats "." and "_" in topic names as equal)`,
			entry.Name, o.sources.describe(line))
	}
	o.defined[key] = entry.line
	return entry
}

// isInternal reports whether a topic belongs to the brokers or the schema registry.
func isInternal(name string) bool {
	return slices.Contains([]string{
		"__consumer_offsets", "__transaction_state", "__share_group_state", "__cluster_metadata", "__remote_log_metadata", "_schemas",
	}, name)
}

func isUserTopic(t kmsg.MetadataResponseTopic) bool {
	return t.Topic != nil && !t.IsInternal && !isInternal(*t.Topic)
}

// topics returns the topics that the client may describe, without internal topics and without configs. The replication
// factor is 0 if it differs between partitions.
func (t Target) topics(ctx context.Context) (map[string]topic, error) {
	resp, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, t.admin())
	if err != nil {
		return nil, err
	}

	all := map[string]topic{}
	for _, described := range resp.Topics {
		if !isUserTopic(described) {
			continue
		}
		if err := failure.BrokerError(described.ErrorCode, nil); err != nil {
			return nil, fmt.Errorf("failed to describe topic %s: %w", *described.Topic, err)
		}

		found := topic{Name: *described.Topic, Partitions: len(described.Partitions), id: described.TopicID}
		for i, partition := range described.Partitions {
			if i > 0 && len(partition.Replicas) != found.ReplicationFactor {
				found.ReplicationFactor = 0
				break
			}
			found.ReplicationFactor = len(partition.Replicas)
		}
		all[found.Name] = found
	}
	return all, nil
}

// reassigning returns the topics that temporarily have both their old and their new replicas.
func (t Target) reassigning(ctx context.Context) (map[string]bool, error) {
	resp, err := kmsg.NewPtrListPartitionReassignmentsRequest().RequestWith(ctx, t.admin())
	if err != nil {
		return nil, err
	}
	all := map[string]bool{}
	for _, moving := range resp.Topics {
		all[moving.Topic] = true
	}
	return all, failure.BrokerError(resp.ErrorCode, resp.ErrorMessage)
}

// topicChanges holds the changes of the listed topics by kind of request.
type topicChanges struct {
	creations  []pending[resources.NewTopic]
	configs    []pendingConfigs
	partitions []pending[resources.NewPartitions]
}

func (p *Plan) planTopics(ctx context.Context) error {
	have, err := p.target.topics(ctx)
	if err != nil {
		return err
	}

	var existing []string
	for _, t := range p.file.Topics {
		if _, ok := have[t.Name]; ok {
			existing = append(existing, t.Name)
		}
	}
	configs, err := p.target.admin().Configs(ctx, kmsg.ConfigResourceTypeTopic, existing...)
	if err != nil {
		return err
	}

	var changes topicChanges
	for _, t := range p.file.Topics {
		if current, ok := have[t.Name]; ok {
			p.planTopicUpdate(ctx, &changes, t, current, configs[t.Name])
		} else {
			changes.creations = append(changes.creations, p.planTopicCreation(ctx, t))
		}
		delete(have, t.Name)
	}
	if err := p.addTopicChanges(ctx, changes); err != nil {
		return err
	}

	var pruned []string
	for _, name := range sortedKeys(have) {
		// By convention, such names belong to tools such as Kafka Connect, whose state a file does not describe.
		if !strings.HasPrefix(name, "_") && p.prunes(Topics, name) {
			pruned = append(pruned, name)
		}
	}

	// DeleteTopics has no validate-only mode. Without the configs, a protected topic would stop the plan halfway. That is no reason to
	// fail, because deleting a topic does not require DescribeConfigs, and someone else may just have deleted one.
	configs, err = p.target.admin().Configs(ctx, kmsg.ConfigResourceTypeTopic, pruned...)
	if err != nil && !errors.Is(err, kerr.UnknownTopicOrPartition) {
		p.notef("It is unknown whether all of the topics can be deleted, or some are protected: %v", err)
	}

	var deletions []pending[string]
	ids := map[string][16]byte{} // they spare a topic that is created again after the plan was made
	for _, name := range pruned {
		if config.IsTrue(configs[name].Dynamic[config.DeadLetterEnableKey]) { // the brokers create such topics, so a file need not list them
			p.notef("Topic %s is not pruned, because it holds dead letters. To delete it, use brolga topic delete.", name)
			continue
		}
		if config.IsDeletionProtected(configs[name].Dynamic) {
			p.problems.addf(p.file.sections[Topics], "cannot delete topic %s, which is protected by deletion.protection.enable=true; "+
				"add the topic to the file, or remove that config first", name)
		}
		change := &Change{Action: Delete, Resource: "topic", Name: name, Risk: resources.RiskTopicDeletion}
		deletions = append(deletions, pending[string]{change, name, name})
		ids[name] = have[name].id
	}
	addBatches(p, deleteTopics, deletions, func(ctx context.Context, names []string, _ bool) (resources.Results, error) {
		return p.target.admin().DeleteTopics(ctx, names, ids)
	})
	return nil
}

// addTopicChanges determines the risks of changes, validates them and adds them to the plan.
func (p *Plan) addTopicChanges(ctx context.Context, changes topicChanges) error {
	admin := p.target.admin()
	var configs []resources.ConfigChange
	for _, next := range changes.configs {
		configs = append(configs, next.item)
	}
	risks, err := admin.ConfigBatchRisks(ctx, configs)
	if err != nil {
		return err
	}
	for _, next := range changes.configs {
		next.change.Risk = cmp.Or(riskText(risks[next.name]), next.change.Risk)
	}

	if err := addValidated(ctx, p, changeTopics, changes.creations, admin.CreateTopicBatch); err != nil {
		return err
	}
	if err := addValidated(ctx, p, changeTopics, changes.configs, admin.AlterConfigBatch); err != nil {
		return err
	}
	return addValidated(ctx, p, changeTopics, changes.partitions, admin.AddPartitions)
}

func (p *Plan) planTopicCreation(ctx context.Context, want topic) pending[resources.NewTopic] {
	if config.IsTrue(want.Configs[config.DeadLetterEnableKey]) {
		configs := p.target.admin().DeadLetterTopicConfigs(ctx)
		maps.Copy(configs, want.Configs)
		want.Configs = configs
	}

	change := &Change{Action: Create, Resource: "topic", Name: want.Name, Line: want.line}
	if want.Partitions > 0 {
		change.Details = append(change.Details, fmt.Sprint("partitions: ", want.Partitions))
	}
	if want.ReplicationFactor > 0 {
		change.Details = append(change.Details, fmt.Sprint("replicationFactor: ", want.ReplicationFactor))
	}
	for _, key := range sortedKeys(want.Configs) {
		change.Details = append(change.Details, key+": "+want.Configs[key])
	}

	create := resources.NewTopic{
		Name: want.Name, Partitions: int32(want.Partitions), ReplicationFactor: int16(want.ReplicationFactor), Configs: want.Configs,
	}
	return pending[resources.NewTopic]{change, want.Name, create}
}

// update returns a change of this topic with the given details.
func (t topic) update(details ...string) *Change {
	return &Change{Action: Update, Resource: "topic", Name: t.Name, Details: details, Line: t.line}
}

func (p *Plan) planTopicUpdate(ctx context.Context, changes *topicChanges, want, have topic, configs resources.Configs) {
	p.checkReplicationFactor(ctx, want, have)
	if diff := p.compareConfigs(kmsg.ConfigResourceTypeTopic, want.Name, want.Configs, configs); len(diff.details) > 0 {
		change := want.update(diff.describe()...)
		change.Risk = diff.pruningRisk()
		if !p.skips(change) {
			changes.configs = append(changes.configs, pendingConfigs{change, want.Name, diff.ConfigChange})
		}
	}

	change := want.update(fmt.Sprintf("partitions: %d -> %d", have.Partitions, want.Partitions))
	if want.Partitions == 0 || want.Partitions == have.Partitions || p.skips(change) {
		return
	}
	if want.Partitions < have.Partitions {
		p.problems.addf(want.line, "topic %s has %d partitions, and partitions cannot be removed; set partitions to %[2]d or more",
			want.Name, have.Partitions)
		return
	}

	change.Details[0] += " (new records of a key may go to another partition)"
	added := resources.NewPartitions{Topic: want.Name, Count: int32(want.Partitions)}
	changes.partitions = append(changes.partitions, pending[resources.NewPartitions]{change, want.Name, added})
}

// checkReplicationFactor reports a replication factor that differs from the file's as a problem, because a plan does not move replicas.
// With CreateOnly, or during a reassignment, the difference is only a note.
func (p *Plan) checkReplicationFactor(ctx context.Context, want, have topic) {
	current := fmt.Sprint(have.ReplicationFactor)
	if have.ReplicationFactor == 0 {
		current = "mixed"
	}
	change := want.update(fmt.Sprintf("replicationFactor: %s -> %d", current, want.ReplicationFactor))
	if want.ReplicationFactor == 0 || want.ReplicationFactor == have.ReplicationFactor || p.skips(change) {
		return
	}

	if moving, err := p.target.reassigning(ctx); err == nil && moving[want.Name] {
		p.notef("The replication factor of topic %s was not compared, because its partitions are being reassigned.", want.Name)
		return
	}

	p.problems.addf(want.line, "the replication factor of topic %s is %s, not %d; "+
		"correct the file, or move the replicas with kafka-reassign-partitions", want.Name, current, want.ReplicationFactor)
}

func (e *exporter) exportTopics(ctx context.Context) error {
	have, err := e.target.topics(ctx)
	if err != nil {
		return err
	}
	configs, err := e.target.admin().Configs(ctx, kmsg.ConfigResourceTypeTopic, sortedKeys(have)...)
	if err != nil {
		return err
	}

	moving, err := e.target.reassigning(ctx)
	if err != nil {
		e.warnf("Failed to list the reassignments, during which replication factors are temporarily higher: %v", err)
	}

	for _, name := range sortedKeys(have) {
		t := have[name]
		if moving[name] || t.ReplicationFactor == 0 {
			t.ReplicationFactor = 0
			e.warnf("Omitted the replication factor of topic %s: its partitions differ or are being reassigned.", name)
		}
		t.Configs = e.exportable(kmsg.ConfigResourceTypeTopic, "topic "+name, configs[name])
		e.Topics = append(e.Topics, t)
	}
	return nil
}
