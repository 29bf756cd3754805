package manage

import (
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
	LosesSchemas = "Records that use a lost schema can no longer be decoded. Save the schemas first with brolga schema export."
	risksSchemas = "Unless cleanup.policy is compact, the registry rejects changes and retention deletes schemas. Unclean leader " +
		"elections can also lose schemas."
	splitsSchemas = "With more than one partition, the registry rejects all changes, and partitions cannot be removed."
)

// TopicID formats a topic ID as the Kafka tools do. It returns "" for the zero ID.
func TopicID(id [16]byte) string {
	if id == [16]byte{} {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(id[:])
}

// NewPartition describes a partition. e and d may be nil.
func NewPartition(t *clusterinfo.Topic, number int32, e *sampler.Ends, d *sampler.LogDirs) Partition {
	p := t.Partitions[number]
	ends := e.Get(t.Name, number)
	v := Partition{
		Partition: number, Leader: p.Leader, LeaderEpoch: p.Epoch, Preferred: len(p.Replicas) > 0 && p.Leader == p.Replicas[0],
		Start: jsontype.Int64(ends.Start), End: jsontype.Int64(ends.End), Records: -1, In: ends.In,
		Bytes: jsontype.Int64(d.Replica(clusterinfo.TopicPartition{Topic: t.Name, Partition: number}, p.Leader).Bytes),
	}
	if ends.Start >= 0 && ends.End >= 0 {
		v.Records = jsontype.Int64(max(0, ends.End-ends.Start))
	}

	switch {
	case p.Leader < 0:
		v.Problem = "The partition has no leader and is unavailable for reads and writes."
	case ends.Err != nil:
		f, _ := failure.Explain(ends.Err)
		v.Problem = f.Message
	}

	for _, id := range p.Replicas {
		size := d.Replica(clusterinfo.TopicPartition{Topic: t.Name, Partition: number}, id)
		v.Replicas = append(v.Replicas, Replica{Broker: id, InSync: slices.Contains(p.ISR, id), Offline: slices.Contains(p.Offline, id),
			Bytes: jsontype.Int64(size.Bytes), Lag: jsontype.Int64(size.Lag)})
	}
	return v
}

// TopicConfigs returns the effective configs of a topic.
func (c *Operation) TopicConfigs(topic string) (ConfigList, error) {
	_, t, err := c.Cluster.FindTopic(c, topic)
	if err != nil {
		return ConfigList{}, err
	}
	return c.Cluster.ResourceConfigs(c, kmsg.ConfigResourceTypeTopic, t.Name)
}

// ChangeTopicConfigs sets and removes configs of a topic atomically.
func (c *Operation) ChangeTopicConfigs(topic string, in ConfigChange) (jsontype.Done, error) {
	k := c.Cluster
	_, t, err := k.FindTopic(c, topic)
	if err != nil {
		return jsontype.Done{}, err
	}
	if err := CheckConfigChange(in); err != nil {
		return jsontype.Done{}, err
	}

	risks, err := k.AlterConfigs(c, kmsg.ConfigResourceTypeTopic, t.Name, in, c.DryRun)
	if err != nil {
		return jsontype.Done{}, err
	}

	line := k.BrolgaCommand("topic", "alter").On(t.Name).addMap("--set", in.Set)
	line.AddIf(len(in.Unset) > 0, "--unset", strings.Join(in.Unset, ","))
	done := jsontype.Done{Command: line.Add("--yes").String(), DryRun: c.DryRun,
		Message: fmt.Sprintf("%s of %s will be changed.", wording.Count(len(in.Set)+len(in.Unset), "config"), t.Name), Risks: risks}
	done.Warnings = records.SchemasWarning(risksSchemas, t.Name)

	if !c.DryRun {
		done.Message = fmt.Sprintf("%s of %s changed.", wording.Count(len(in.Set)+len(in.Unset), "config"), t.Name)
		c.LogChange(history.Event{Topic: t.Name, Sentence: done.Message})
		k.TopicConfigs.Invalidate(t.Name)
	}
	return done, nil
}

// AddPartitions increases a topic's partition count, which changes the mapping of keys to partitions.
func (c *Operation) AddPartitions(topic string, in AddPartitions) (jsontype.Done, error) {
	k := c.Cluster
	_, t, err := k.FindTopic(c, topic)
	if err != nil {
		return jsontype.Done{}, err
	}
	if in.Total <= len(t.Partitions) {
		return jsontype.Done{}, failure.Invalid("total",
			fmt.Sprintf("Topic %s already has %s. The partition count can only be "+
				"increased.", t.Name, wording.Count(len(t.Partitions), "partition")))
	}

	if err := k.Resources().AddPartitions(c, t.Name, int32(min(in.Total, math.MaxInt32)), c.DryRun); err != nil {
		return jsontype.Done{}, err
	}

	line := k.BrolgaCommand("topic", "add-partitions").On(t.Name).Add("--total", strconv.Itoa(in.Total), "--yes")
	done := jsontype.Done{Command: line.String(),
		DryRun: c.DryRun, Message: fmt.Sprintf("Topic %s will have %s.", t.Name, wording.Count(in.Total, "partition")),
		Warnings: []string{"Keys may map to different partitions after this change. Existing records are not moved."}}
	done.Warnings = append(records.SchemasWarning(splitsSchemas, t.Name), done.Warnings...)

	if !c.DryRun {
		done.Message = fmt.Sprintf("Topic %s now has %s.", t.Name, wording.Count(in.Total, "partition"))
		c.LogObservedChange(history.PartitionsAdded, done.Message, t.Name)
		k.AwaitRefresh(c, k.Meta)
		k.AwaitRefresh(c, k.Ends)
	}
	return done, nil
}

// TopicReaders lists the groups that have committed offsets in a topic.
type TopicReaders struct {
	Names []string
	Lag   int64 // largest lag of any of the groups
}

// NewTopicRow summarizes a topic. e, d and readers may be nil.
func NewTopicRow(t *clusterinfo.Topic, e *sampler.Ends, d *sampler.LogDirs, readers map[string]*TopicReaders) TopicRow {
	row := TopicRow{
		Name: t.Name, Internal: t.IsInternal(), Partitions: len(t.Partitions), ReplicationFactor: t.ReplicationFactor,
		UnderReplicated: t.UnderReplicated, Offline: t.Offline, Bytes: jsontype.Int64(d.TopicBytes(t.Name, len(t.Partitions))), Lag: -1,
	}
	records, in, ok := e.Records(t.Name, len(t.Partitions))
	row.Records, row.In = jsontype.Int64(records), in
	if !ok {
		row.Records = -1
	}
	if r := readers[t.Name]; r != nil {
		row.Groups, row.Lag = len(r.Names), jsontype.Int64(r.Lag)
	}
	return row
}

// topicName matches valid topic names (Kafka's class Topic).
var topicName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[a-zA-Z0-9._-]+$`) })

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
	case !topicName().MatchString(name):
		return failure.Invalid("name", "The name may contain only letters, digits, periods, underscores and hyphens.")
	}
	return nil
}

// CreateTopic creates a topic. In a dry run, the controller only validates it.
func (c *Operation) CreateTopic(in resources.NewTopic) (jsontype.Done, error) {
	k := c.Cluster
	if err := checkNewTopic(in); err != nil {
		return jsontype.Done{}, err
	}

	k.Collecting().Meta.Fresh(c, k.Now, sampler.LiveAge) // the collector must see the cluster without the topic first
	made, err := k.Resources().CreateTopic(c, in, c.DryRun)
	if err != nil {
		return jsontype.Done{}, withConfigField(err, ConfigChange{Set: in.Configs})
	}

	line := k.BrolgaCommand("topic", "create").On(in.Name).AddIf(in.Partitions > 0, "--partitions", fmt.Sprint(in.Partitions))
	line.AddIf(in.ReplicationFactor > 0, "--replication-factor", fmt.Sprint(in.ReplicationFactor))
	done := jsontype.Done{Command: line.addMap("--config", in.Configs).String(), DryRun: c.DryRun, Warnings: topicWarnings(in)}
	if c.DryRun {
		done.Message = fmt.Sprintf("Topic %s will be created.", in.Name)
		return done, nil
	}

	done.Message = fmt.Sprintf("Topic %s was created.", in.Name)
	if made.NumPartitions > 0 { // the response may omit the effective settings
		replicas := wording.Count(int(made.ReplicationFactor), "replica")
		if made.NumPartitions > 1 {
			replicas += " each"
		}
		done.Message = fmt.Sprintf("Topic %s was created with %s and %s.", in.Name, wording.Count(int(made.NumPartitions), "partition"), replicas)
	}

	c.LogObservedChange(history.TopicCreated, done.Message, in.Name)
	k.awaitTopic(c, in.Name)
	return done, nil
}

func checkNewTopic(in resources.NewTopic) error {
	if err := CheckTopicName(in.Name); err != nil {
		return err
	}
	const maxPartitionCount = 100_000
	switch {
	case in.Partitions < -1 || in.Partitions > maxPartitionCount:
		return failure.Invalid("partitions", fmt.Sprintf("The partition count must be between 1 and %d, or -1 for the broker "+
			"default.", maxPartitionCount))
	case in.ReplicationFactor < -1:
		return failure.Invalid("replicationFactor", "The replication factor must be at least 1, or -1 for the broker default.")
	}

	for _, name := range slices.Sorted(maps.Keys(in.Configs)) {
		d, ok := config.Topic(name)
		if !ok {
			continue // the broker validates unknown configs
		}
		if _, err := d.Parse(in.Configs[name]); err != nil {
			return failure.Invalid("configs."+name, err.Error())
		}
	}
	return nil
}

// topicWarnings returns warnings about valid settings that may cause problems later.
func topicWarnings(in resources.NewTopic) []string {
	var all []string
	if strings.Contains(in.Name, ".") || strings.Contains(in.Name, "_") {
		all = append(all, "Periods and underscores can collide in metric names. Use one or the other in topic names, but not both.")
	}
	if isr, err := strconv.Atoi(in.Configs["min.insync.replicas"]); err == nil && in.ReplicationFactor > 0 && isr > int(in.ReplicationFactor) {
		all = append(all, fmt.Sprintf("min.insync.replicas is %d but the replication factor is %d, so writes with acks=all would fail.",
			isr, in.ReplicationFactor))
	}
	return all
}

// awaitTopic waits until a new topic appears in the metadata with all its partitions online, for a bounded number of
// refreshes.
func (k *Manager) awaitTopic(ctx context.Context, name string) {
	const rounds = 20
	backoff := sched.Backoff{Min: 5 * time.Millisecond, Max: 100 * time.Millisecond}
	for range rounds {
		k.AwaitRefresh(ctx, k.Meta)
		m := k.Meta.Newest.Load()
		if m == nil || ctx.Err() != nil {
			return
		}

		if t := m.Topics[name]; t != nil && ((t.Problem == nil && t.Offline == 0) || failure.Denied(t.Problem)) {
			break
		}
		if sched.Sleep(ctx, backoff.Next()) != nil {
			return
		}
	}
	k.AwaitRefresh(ctx, k.Ends)
}

// DeleteTopics deletes several topics with one request. A failure for one topic does not affect the others.
func (c *Operation) DeleteTopics(topics []string) (BulkResult, error) {
	k := c.Cluster
	m, err := k.Metadata(c)
	if err != nil {
		return BulkResult{}, err
	}

	names := slices.Compact(slices.Sorted(slices.Values(topics)))
	problems := map[string]error{}
	var there []string
	internal := 0
	for _, name := range names {
		t, err := m.Topic(name)
		if err != nil {
			problems[name] = err
			continue
		}
		there = append(there, name)
		if t.IsInternal() && name != records.SchemasTopic {
			internal++
		}
	}

	// DeleteTopics has no validate-only mode, so a dry run checks the permission instead.
	if c.DryRun && len(there) > 0 {
		for name, authorized := range k.TopicOperations(c, there...) {
			if authorized.Denies(auth.Delete) {
				problems[name] = failure.NeedOnTopic("DELETE", name)
			}
		}
	}
	if !c.DryRun && len(there) > 0 {
		if err := c.RemoveTopics(there, problems); err != nil {
			return BulkResult{}, err
		}
	}

	result := BulkResult{
		Done: jsontype.Done{DryRun: c.DryRun, Command: k.BrolgaCommand("topic", "delete").On(names...).Add("--if-exists", "--yes").String()},
	}
	result.Warnings = records.SchemasWarning(LosesSchemas, there...)
	if c.DryRun && len(problems) < len(names) {
		result.Risks = RiskSentences(resources.RiskTopicDeletion)
	}
	if internal > 0 && c.DryRun {
		result.Warnings = append(result.Warnings,
			fmt.Sprintf("The selection includes %s used internally for committed offsets or transaction "+
				"state.", wording.Count(internal, "topic")))
	}

	for _, name := range names {
		item := ItemResult{Name: name, OK: problems[name] == nil}
		if !item.OK {
			item.Problem = c.itemProblem(name, problems[name])
		}
		result.Results = append(result.Results, item)
	}
	result.Message = BulkMessage(c.DryRun, "topic", "deleted", len(names), len(problems))
	return result, nil
}

// RemoveTopics deletes topics, waits for them to disappear from the metadata, and records the failures in problems.
func (c *Operation) RemoveTopics(names []string, problems map[string]error) error {
	k := c.Cluster
	results, err := k.Resources().DeleteTopics(c, names, nil)
	if err != nil {
		return err
	}

	var gone []string
	for _, name := range names {
		if results[name] != nil {
			problems[name] = results[name]
			continue
		}
		gone = append(gone, name)
		k.TopicConfigs.Invalidate(name)
	}

	if len(gone) == 0 {
		return nil
	}
	c.LogObservedChange(history.TopicDeleted, deletedSentence("Topic", gone), gone...)
	k.awaitTopicsGone(c, gone)
	return nil
}

// awaitTopicsGone waits until none of the named topics is fully available in the metadata, for a bounded number of refreshes.
func (k *Manager) awaitTopicsGone(ctx context.Context, names []string) {
	const rounds = 20
	for range rounds {
		k.AwaitRefresh(ctx, k.Meta)
		m := k.Meta.Newest.Load()
		if m == nil || ctx.Err() != nil {
			return
		}

		if !slices.ContainsFunc(names, func(n string) bool { t := m.Topics[n]; return t != nil && t.Problem == nil && t.Offline == 0 }) {
			break
		}
	}
	k.AwaitRefresh(ctx, k.Ends)
}
