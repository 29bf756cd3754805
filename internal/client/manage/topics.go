package manage

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
)

// The consequences of changing SchemasTopic.
const (
	LosesSchemas         = "Records that use a lost schema can no longer be decoded. Save the schemas first with brolga schema export."
	schemasConfigWarning = "Unless cleanup.policy is compact, the registry rejects changes and retention deletes schemas. Unclean leader " +
		"elections can also lose schemas."
	schemasPartitionsWarning = "With more than one partition, the registry rejects all changes, and partitions cannot be removed."
)

// TopicWithID returns a topic. If id is set, it refuses one that has been re-created, whose offsets stand for other records.
func (op *Operation) TopicWithID(name, id string) (*clusterinfo.Topic, error) {
	if id == "" {
		_, topic, err := op.Manager.FindTopic(op, name)
		return topic, err
	}

	topic, err := op.Manager.CurrentTopic(op, name)
	if err == nil && TopicID(topic.ID) != id {
		return nil, failure.Invalid("topicId", "The topic has been deleted and created again. Reload the page.")
	}
	return topic, err
}

// TopicID formats a topic ID as the Kafka tools do. It returns "" for the zero ID.
func TopicID(id [16]byte) string {
	if id == [16]byte{} {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(id[:])
}

// NewPartition describes a partition. ends and dirs may be nil.
func NewPartition(topic *clusterinfo.Topic, number int32, ends *sampler.Ends, dirs *sampler.LogDirs) Partition {
	partition := topic.Partitions[number]
	offsets := ends.Get(topic.Name, number)
	tp := clusterinfo.TopicPartition{Topic: topic.Name, Partition: number}
	view := Partition{
		Partition: number, Leader: partition.Leader, LeaderEpoch: partition.Epoch,
		Preferred: len(partition.Replicas) > 0 && partition.Leader == partition.Replicas[0],
		Start:     jsontype.Int64(offsets.Start), End: jsontype.Int64(offsets.End), Records: -1, In: offsets.In,
		Bytes: jsontype.Int64(dirs.Replica(tp, partition.Leader).Bytes),
	}
	if offsets.Start >= 0 && offsets.End >= 0 {
		view.Records = jsontype.Int64(offsets.RecordsFrom(offsets.Start))
	}

	switch {
	case partition.Leader < 0:
		view.Problem = "The partition has no leader and is unavailable for reads and writes."
	case offsets.Err != nil:
		view.Problem = failure.ExplainFrom("The leader", offsets.Err).Message
	}

	for _, id := range partition.Replicas {
		size := dirs.Replica(tp, id)
		view.Replicas = append(view.Replicas, Replica{
			Broker: id, InSync: slices.Contains(partition.ISR, id), Offline: slices.Contains(partition.Offline, id),
			Bytes: jsontype.Int64(size.Bytes), Lag: jsontype.Int64(size.Lag),
		})
	}
	return view
}

// TopicConfigs returns the effective configs of a topic.
func (op *Operation) TopicConfigs(topic string) (ConfigList, error) {
	_, t, err := op.Manager.FindTopic(op, topic)
	if err != nil {
		return ConfigList{}, err
	}
	return op.Manager.ResourceConfigs(op, kmsg.ConfigResourceTypeTopic, t.Name)
}

// ChangeTopicConfigs sets and removes configs of a topic atomically.
func (op *Operation) ChangeTopicConfigs(name string, change ConfigChange) (jsontype.Done, error) {
	manager := op.Manager
	_, topic, err := manager.FindTopic(op, name)
	if err != nil {
		return jsontype.Done{}, err
	}
	if err := CheckConfigChange(change); err != nil {
		return jsontype.Done{}, err
	}

	risks, err := manager.AlterConfigs(op, kmsg.ConfigResourceTypeTopic, topic.Name, change, op.DryRun)
	if err != nil {
		return jsontype.Done{}, err
	}

	line := manager.BrolgaCommand("topic", "alter").On(topic.Name).addMap("--set", change.Set)
	line.AddIf(len(change.Unset) > 0, "--unset", strings.Join(change.Unset, ","))
	configs := wording.Count(len(change.Set)+len(change.Unset), "config")
	done := jsontype.Done{Command: line.Add("--yes").String(), DryRun: op.DryRun, Risks: risks}
	done.Message = fmt.Sprintf("%s of %s will be changed.", configs, topic.Name)
	done.Warnings = records.SchemasWarning(schemasConfigWarning, topic.Name)

	if !op.DryRun {
		done.Message = fmt.Sprintf("%s of %s changed.", configs, topic.Name)
		// The brokers' audit event names the config, but may not know the console's user. The console's event has this message.
		value, set := change.Set[config.DeletionProtectionKey]
		if (set && !config.IsTrue(value)) || slices.Contains(change.Unset, config.DeletionProtectionKey) {
			done.Message += " deletion.protection.enable is off, so the topic can be deleted."
		}
		op.LogChange(history.Event{Topic: topic.Name, Sentence: done.Message})
		manager.TopicConfigs.Invalidate(topic.Name)
	}
	return done, nil
}

// AddPartitions increases a topic's partition count, which changes the mapping of keys to partitions.
func (op *Operation) AddPartitions(name string, req AddPartitions) (jsontype.Done, error) {
	manager := op.Manager
	_, topic, err := manager.FindTopic(op, name)
	if err != nil {
		return jsontype.Done{}, err
	}
	if req.Total <= len(topic.Partitions) {
		return jsontype.Done{}, failure.Invalid("total", fmt.Sprintf("Topic %s already has %s. The partition count can only be increased.",
			topic.Name, wording.Count(len(topic.Partitions), "partition")))
	}

	added := []resources.NewPartitions{{Topic: topic.Name, Count: int32(min(req.Total, math.MaxInt32))}}
	results, err := manager.Resources().AddPartitions(op, added, op.DryRun)
	if err := cmp.Or(err, results.Of(topic.Name)); err != nil {
		return jsontype.Done{}, err
	}

	line := manager.BrolgaCommand("topic", "add-partitions").On(topic.Name).Add("--total", strconv.Itoa(req.Total), "--yes")
	done := jsontype.Done{Command: line.String(), DryRun: op.DryRun}
	done.Message = fmt.Sprintf("Topic %s will have %s.", topic.Name, wording.Count(req.Total, "partition"))
	done.Warnings = append(records.SchemasWarning(schemasPartitionsWarning, topic.Name),
		"Keys may map to different partitions after this change. Existing records are not moved.")

	if !op.DryRun {
		done.Message = fmt.Sprintf("Topic %s now has %s.", topic.Name, wording.Count(req.Total, "partition"))
		op.LogObservedChange(history.PartitionsAdded, done.Message, topic.Name)
		manager.AwaitRefresh(op, manager.Meta)
		manager.AwaitRefresh(op, manager.Ends)
	}
	return done, nil
}

// TopicReaders lists the groups that have committed offsets in a topic.
type TopicReaders struct {
	Names []string
	Lag   int64 // largest lag of any of the groups
}

// NewTopicRow summarizes a topic. ends, dirs and readers may be nil.
func NewTopicRow(topic *clusterinfo.Topic, ends *sampler.Ends, dirs *sampler.LogDirs, readers map[string]*TopicReaders) TopicRow {
	row := TopicRow{
		Name: topic.Name, Internal: topic.IsInternal(), Partitions: len(topic.Partitions), ReplicationFactor: topic.ReplicationFactor,
		UnderReplicated: topic.UnderReplicated, Offline: topic.Offline,
		Bytes: jsontype.Int64(dirs.TopicBytes(topic.Name, len(topic.Partitions))), Lag: -1,
	}

	count, in, ok := ends.Records(topic.Name, len(topic.Partitions))
	row.Records, row.In = jsontype.Int64(count), in
	if !ok {
		row.Records = -1
	}

	if r := readers[topic.Name]; r != nil {
		row.Groups, row.Lag = len(r.Names), jsontype.Int64(r.Lag)
	}
	return row
}

// topicNamePattern matches names that have only the characters that Kafka allows in a topic name.
var topicNamePattern = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[a-zA-Z0-9._-]+$`) })

const maxTopicName = 249

// CheckTopicName validates a topic name locally, before any request is sent to a broker.
func CheckTopicName(name string) error {
	switch {
	case name == "":
		return failure.Invalid("name", "Topic name is required.")
	case name == "." || name == "..":
		return failure.Invalid("name", "The topic name cannot be \".\" or \"..\".")
	case len(name) > maxTopicName:
		return failure.Invalid("name", fmt.Sprintf("The name is %d characters long; the maximum is %d.", len(name), maxTopicName))
	case !topicNamePattern().MatchString(name):
		return failure.Invalid("name", "The name may contain only letters, digits, periods, underscores and hyphens.")
	}
	return nil
}

// CreateTopic creates a topic. In a dry run, the controller only validates it.
func (op *Operation) CreateTopic(topic resources.NewTopic) (jsontype.Done, error) {
	manager := op.Manager
	if err := checkNewTopic(topic); err != nil {
		return jsontype.Done{}, err
	}

	manager.Collecting().Meta.Fresh(op, manager.Now, sampler.LiveAge) // the collector must see the cluster without the topic first
	created, err := manager.Resources().CreateTopic(op, topic, op.DryRun)
	if err != nil {
		return jsontype.Done{}, withConfigField(err, ConfigChange{Set: topic.Configs})
	}

	line := manager.BrolgaCommand("topic", "create").On(topic.Name).AddIf(topic.Partitions > 0, "--partitions", fmt.Sprint(topic.Partitions))
	line.AddIf(topic.ReplicationFactor > 0, "--replication-factor", fmt.Sprint(topic.ReplicationFactor))
	if created.ReplicationFactor > 0 {
		topic.ReplicationFactor = created.ReplicationFactor // the warnings also apply to the default
	}
	done := jsontype.Done{Command: line.addMap("--config", topic.Configs).String(), DryRun: op.DryRun, Warnings: topicWarnings(topic)}
	if op.DryRun {
		done.Message = fmt.Sprintf("Topic %s will be created.", topic.Name)
		return done, nil
	}

	done.Message = fmt.Sprintf("Topic %s was created.", topic.Name)
	if created.NumPartitions > 0 { // the response may omit the effective settings
		replicas := wording.Count(int(created.ReplicationFactor), "replica")
		if created.NumPartitions > 1 {
			replicas += " each"
		}
		partitions := wording.Count(int(created.NumPartitions), "partition")
		done.Message = fmt.Sprintf("Topic %s was created with %s and %s.", topic.Name, partitions, replicas)
	}

	op.LogObservedChange(history.TopicCreated, done.Message, topic.Name)
	manager.awaitTopic(op, topic.Name)
	return done, nil
}

func checkNewTopic(topic resources.NewTopic) error {
	if err := CheckTopicName(topic.Name); err != nil {
		return err
	}

	const maxPartitionCount = 100_000
	switch {
	case topic.Partitions < -1 || topic.Partitions > maxPartitionCount:
		return failure.Invalid("partitions",
			fmt.Sprintf("The partition count must be between 1 and %d, or -1 for the broker default.", maxPartitionCount))
	case topic.ReplicationFactor < -1:
		return failure.Invalid("replicationFactor", "The replication factor must be at least 1, or -1 for the broker default.")
	}

	for _, name := range slices.Sorted(maps.Keys(topic.Configs)) {
		def, ok := config.Topic(name)
		if !ok {
			continue // the broker validates unknown configs
		}
		if _, err := def.Parse(topic.Configs[name]); err != nil {
			return failure.Invalid("configs."+name, err.Error())
		}
	}
	return nil
}

// topicWarnings returns warnings about valid settings that may cause problems later.
func topicWarnings(topic resources.NewTopic) []string {
	var all []string
	if strings.Contains(topic.Name, ".") || strings.Contains(topic.Name, "_") {
		all = append(all, "Periods and underscores can collide in metric names. Use one or the other in topic names, but not both.")
	}

	isr, err := strconv.Atoi(topic.Configs["min.insync.replicas"])
	if err == nil && topic.ReplicationFactor > 0 && isr > int(topic.ReplicationFactor) {
		all = append(all, fmt.Sprintf("min.insync.replicas is %d but the replication factor is %d. "+
			"Writes with acks=all will have fewer copies than that, or fail on older versions of Kafka.", isr, topic.ReplicationFactor))
	}
	return all
}

// isAvailable reports whether a topic, which may be nil, has been described and has no offline partition.
func isAvailable(topic *clusterinfo.Topic) bool {
	return topic != nil && topic.Problem == nil && topic.Offline == 0
}

// awaitTopic waits until a new topic appears in the metadata with all its partitions online, for a bounded number of
// refreshes.
func (m *Manager) awaitTopic(ctx context.Context, name string) {
	const rounds = 20
	backoff := sched.Backoff{Min: 5 * time.Millisecond, Max: 100 * time.Millisecond}
	for range rounds {
		m.AwaitRefresh(ctx, m.Meta)
		meta := m.Meta.Newest.Load()
		if meta == nil || ctx.Err() != nil {
			return
		}

		if topic := meta.Topics[name]; isAvailable(topic) || (topic != nil && failure.Denied(topic.Problem)) {
			break
		}
		if sched.Sleep(ctx, backoff.Next()) != nil {
			return
		}
	}
	m.AwaitRefresh(ctx, m.Ends)
}

// DeleteTopics deletes several topics with one request. A failure for one topic does not affect the others.
func (op *Operation) DeleteTopics(topics []string) (BulkResult, error) {
	manager := op.Manager
	meta, err := manager.MetadataFor(op, topics...)
	if err != nil {
		return BulkResult{}, err
	}

	names := slices.Compact(slices.Sorted(slices.Values(topics)))
	problems := map[string]error{}
	var existing []string
	internal := 0
	for _, name := range names {
		t, err := meta.Topic(name)
		if err != nil {
			problems[name] = err
			continue
		}
		existing = append(existing, name)
		if t.IsInternal() && name != records.SchemasTopic {
			internal++
		}
	}

	// DeleteTopics has no validate-only mode, so a dry run checks the protection and the permission instead.
	if op.DryRun && len(existing) > 0 {
		maps.Copy(problems, op.ProtectedTopics(existing...))
		for name, authorized := range manager.TopicOperations(op, existing...) {
			if authorized.Denies(auth.Delete) {
				problems[name] = failure.NeedOnTopic("DELETE", name)
			}
		}
	}
	if !op.DryRun && len(existing) > 0 {
		if err := op.RemoveTopics(existing, problems); err != nil {
			return BulkResult{}, err
		}
	}

	line := manager.BrolgaCommand("topic", "delete").On(names...).Add("--if-exists", "--yes")
	result := BulkResult{Done: jsontype.Done{DryRun: op.DryRun, Command: line.String()}}
	result.Warnings = records.SchemasWarning(LosesSchemas, existing...)
	if op.DryRun && len(problems) < len(names) {
		result.Risks = RiskSentences(resources.RiskTopicDeletion)
	}
	if internal > 0 && op.DryRun {
		result.Warnings = append(result.Warnings,
			fmt.Sprintf("The selection includes %s used internally for committed offsets or transaction state.", wording.Count(internal, "topic")))
	}

	for _, name := range names {
		item := ItemResult{Name: name, OK: problems[name] == nil}
		if !item.OK {
			item.Problem = op.itemProblem(name, problems[name])
		}
		result.Results = append(result.Results, item)
	}
	result.Message = BulkMessage(op.DryRun, "topic", "deleted", len(names), len(problems))
	return result, nil
}

// ProtectedTopics returns a POLICY_VIOLATION for each of the topics that is protected from deletion. It leaves out those whose configs
// cannot be described, because deleting does not require that permission, and the brokers enforce the protection anyway.
func (op *Operation) ProtectedTopics(names ...string) map[string]error {
	described, _ := op.Manager.DescribeConfigs(op, kmsg.ConfigResourceTypeTopic, names, []string{config.DeletionProtectionKey})
	protected := map[string]error{}
	for name, entries := range described {
		// A server that ignores the requested names returns other configs too.
		for _, entry := range entries {
			if entry.Name == config.DeletionProtectionKey && entry.Value != nil && config.IsTrue(*entry.Value) {
				protected[name] = failure.Rejection{Code: kerr.PolicyViolation, Message: config.DeletionProtectedMessage}
			}
		}
	}
	return protected
}

// RemoveTopics deletes topics, waits for them to disappear from the metadata, and records the failures in problems.
func (op *Operation) RemoveTopics(names []string, problems map[string]error) error {
	manager := op.Manager
	results, err := manager.Resources().DeleteTopics(op, names, nil)
	if err != nil {
		return err
	}

	var deleted []string
	for _, name := range names {
		if err := results.Of(name); err != nil {
			problems[name] = err
			continue
		}
		deleted = append(deleted, name)
		manager.TopicConfigs.Invalidate(name)
	}

	if len(deleted) == 0 {
		return nil
	}
	op.LogObservedChange(history.TopicDeleted, deletedSentence("Topic", deleted), deleted...)
	manager.awaitTopicsGone(op, deleted)
	return nil
}

// awaitTopicsGone waits until none of the named topics is fully available in the metadata, for a bounded number of refreshes.
func (m *Manager) awaitTopicsGone(ctx context.Context, names []string) {
	const rounds = 20
	for range rounds {
		m.AwaitRefresh(ctx, m.Meta)
		meta := m.Meta.Newest.Load()
		if meta == nil || ctx.Err() != nil {
			return
		}

		if !slices.ContainsFunc(names, func(name string) bool { return isAvailable(meta.Topics[name]) }) {
			break
		}
	}
	m.AwaitRefresh(ctx, m.Ends)
}
