package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// topic returns a topic with the current state of its partitions.
func (c *call) topic() (manage.Topic, error) {
	cluster, meta, topic, err := c.findTopic()
	if err != nil {
		return manage.Topic{}, err
	}

	cluster.AwaitSamples(c)
	ends, dirs, groups := cluster.Ends.Fresh(c, cluster.Now, sampler.LiveAge), cluster.LogDirs.Newest.Load(), cluster.Groups.Newest.Load()
	if ends.Get(topic.Name, 0).End < 0 && len(topic.Partitions) > 0 && topic.Offline == 0 {
		cluster.AwaitRefresh(c, cluster.Ends) // the topic is newer than the cached offsets
		ends = cluster.Ends.Newest.Load()
	}

	readers := readersByTopic(groups, ends)
	// The group poll may have skipped some of the topic's groups.
	if r := readers[topic.Name]; r != nil && len(r.Names) <= pageSize {
		readers = readersByTopic(cluster.CurrentGroups(c, groups, r.Names...), ends)
	}

	result := manage.Topic{TopicRow: manage.NewTopicRow(topic, ends, dirs, readers), ID: manage.TopicID(topic.ID),
		AsOf: jsontype.Millis(meta.At.UnixMilli())}
	if r := readers[topic.Name]; r != nil {
		result.GroupNames = r.Names
	}
	for p := range topic.Partitions {
		result.PartitionList = append(result.PartitionList, manage.NewPartition(topic, int32(p), ends, dirs))
	}

	markTopic(cluster.Freshness(), topic, &result)
	c.addTopicConfigs(cluster, &result)
	c.addReassignments(cluster, topic, &result)
	result.DeletionDisabled, result.Protectable = cluster.NoDeletion.Load(), cluster.IsBrolga()
	return result, nil
}

// addReassignments marks replicas that are being added or removed. If all replicas are in sync, none
// is being added.
func (c *call) addReassignments(cluster *cluster, topic *clusterinfo.Topic, result *manage.Topic) {
	if topic.UnderReplicated == 0 {
		return
	}

	const timeout = time.Second
	ctx, cancel := context.WithTimeout(c, timeout)
	defer cancel()
	moves, err := cluster.listReassignments(ctx, topic.Name)
	if err != nil {
		return // the page is still useful without reassignment details
	}

	for _, move := range moves {
		if move.Topic != topic.Name || int(move.Partition) >= len(result.PartitionList) {
			continue
		}
		replicas := result.PartitionList[move.Partition].Replicas
		for i, r := range replicas {
			replicas[i].Adding = slices.Contains(move.AddingReplicas, r.Broker)
			replicas[i].Removing = slices.Contains(move.RemovingReplicas, r.Broker)
		}
	}
}

// addTopicConfigs adds the configs shown in the page header. They are omitted if the user is not authorized to describe
// them.
func (c *call) addTopicConfigs(cluster *cluster, v *manage.Topic) {
	row := []manage.TopicRow{v.TopicRow}
	cluster.addPolicies(c, row)
	v.TopicRow = row[0]
	configs := cluster.TopicConfigs.Get(c, cluster.Now(), []string{v.Name})[v.Name]
	v.MinISR, v.Tiered, v.Protected = configs.MinISR, configs.Tiered, configs.Protected
}

// electLeaders triggers a preferred leader election, or an unclean election if in.Unclean is set.
func (c *call) electLeaders(in view.Election) (view.Elected, error) {
	cluster, _, topic, err := c.findTopic()
	if err != nil {
		return view.Elected{}, err
	}
	partitions, err := records.ChoosePartitions(topic, in.Partitions)
	if err != nil {
		return view.Elected{}, err
	}

	how, electionType := kadm.ElectPreferredReplica, "preferred"
	result := view.Elected{Done: jsontype.Done{DryRun: c.DryRun}}
	if in.Unclean {
		how, electionType = kadm.ElectLiveReplica, "unclean"
		result.Warnings = append(result.Warnings, "Records that exist only on the offline replicas will be permanently lost.")
		result.Warnings = append(result.Warnings, records.SchemasWarning(manage.LosesSchemas, topic.Name)...)
	}

	var elections []string
	for _, p := range partitions {
		elections = append(elections, fmt.Sprintf(`{"topic":%q,"partition":%d}`, topic.Name, p))
	}
	line := cluster.ToolCommand("kafka-leader-election", "--election-type", electionType, "--path-to-json-file", "/dev/stdin")
	result.Command = line.Reading(`{"partitions":[` + strings.Join(elections, ",") + "]}")
	if c.DryRun {
		result.Message = fmt.Sprintf("A leader election will be triggered for %s.", wording.Count(len(partitions), "partition"))
		return result, nil
	}

	set := kadm.TopicsSet{}
	set.Add(topic.Name, partitions...)
	responses, err := cluster.Admin.ElectLeaders(c, how, set)
	if err != nil {
		return view.Elected{}, err
	}

	moved, unchanged := 0, 0
	for _, p := range partitions {
		row := manage.PartitionResult{Topic: topic.Name, Partition: p, OK: true}
		switch r := responses[topic.Name][p]; {
		case errors.Is(r.Err, kerr.ElectionNotNeeded):
			unchanged++
		case r.Err != nil:
			row.OK, row.Problem = false, electionProblem(r)
		default:
			moved++
		}
		result.Partitions = append(result.Partitions, row)
	}

	result.Message = fmt.Sprintf("Elected new leaders for %s; %d needed no election.", wording.Count(moved, "partition"), unchanged)
	c.LogChange(history.Event{Topic: topic.Name, Sentence: result.Message})
	cluster.AwaitRefresh(c, cluster.Meta)
	return result, nil
}

// topicProducers returns the active producers reported by the partition leaders.
func (c *call) topicProducers() (view.ProducerList, error) {
	cluster, _, topic, err := c.findTopic()
	if err != nil {
		return view.ProducerList{}, err
	}
	if err := cluster.CheckTopic(c, auth.Read, topic.Name); err != nil {
		return view.ProducerList{}, err
	}

	set := kadm.TopicsSet{}
	all, err := records.ChoosePartitions(topic, nil)
	if err != nil {
		return view.ProducerList{}, err
	}
	set.Add(topic.Name, all...)
	described, err := cluster.Admin.DescribeProducers(c, set)
	// The partitions that have responded are shown even if others have failed.
	if err != nil && len(described) == 0 {
		return view.ProducerList{}, err
	}

	var list view.ProducerList
	for _, p := range described.SortedProducers() {
		row := view.Producer{Partition: p.Partition, ProducerID: jsontype.Int64(p.ProducerID), Epoch: int32(p.ProducerEpoch),
			LastSequence: p.LastSequence, LastWrite: jsontype.Int64(p.LastTimestamp)}
		if p.CurrentTxnStartOffset >= 0 {
			from := jsontype.Int64(p.CurrentTxnStartOffset)
			row.OpenTxnFrom = &from
		}
		list.Producers = append(list.Producers, row)
	}
	return list, nil
}

func electionProblem(r kadm.ElectLeadersResult) string {
	f, _ := failure.Explain(failure.WithMessage(r.Err, r.ErrMessage))
	return f.Message
}

// topicDefaults sends a validate-only CreateTopics request and returns the defaults from the response.
// The brokers omit them for a user who may not describe configs. They are unknown then, because the cluster may have changed any of them.
func (c *call) topicDefaults() (view.TopicDefaults, error) {
	meta, err := c.cluster.Metadata(c)
	if err != nil {
		return view.TopicDefaults{}, err
	}
	validated, err := c.cluster.Resources().CreateTopic(c, resources.NewTopic{Name: "brolga-console-" + newToken(8)}, true)
	if err != nil {
		return view.TopicDefaults{}, err
	}

	defaults := view.TopicDefaults{Brokers: meta.Online(), Partitions: max(0, validated.NumPartitions),
		ReplicationFactor: max(0, validated.ReplicationFactor)}
	inForce := map[string]*string{}
	for _, cfg := range validated.Configs {
		inForce[cfg.Name] = cfg.Value
	}
	for _, def := range config.TopicDefs() {
		if def.Internal {
			continue
		}
		doc := manage.NewConfigDoc(def)
		value, supported := inForce[def.Name]
		if !supported && len(inForce) > 0 {
			continue
		}
		doc.Default = value
		defaults.Configs = append(defaults.Configs, doc)
	}

	slices.SortFunc(defaults.Configs, func(a, b manage.ConfigDoc) int { return cmp.Compare(a.Name, b.Name) })
	return defaults, nil
}

// cloneTopic creates a topic with the partitions, replicas and configs of another one.
func (c *call) cloneTopic(in view.CloneTopic) (jsontype.Done, error) {
	_, _, source, err := c.findTopic()
	if err != nil {
		return jsontype.Done{}, err
	}

	configs, err := c.cluster.DescribeAllConfigs(c, kmsg.ConfigResourceTypeTopic, []string{source.Name})
	if failure.Denied(err) {
		err = failure.NeedOnTopic("DESCRIBE_CONFIGS", source.Name)
	}
	if err != nil {
		return jsontype.Done{}, err
	}

	own := map[string]string{}
	for _, cfg := range configs[source.Name] {
		if cfg.Source == kmsg.ConfigSourceDynamicTopicConfig && cfg.Value != nil {
			own[cfg.Name] = *cfg.Value
		}
	}
	return c.CreateTopic(resources.NewTopic{
		Name: in.Name, Partitions: int32(len(source.Partitions)), ReplicationFactor: int16(source.ReplicationFactor), Configs: own,
	})
}

// findTopic looks up the topic named in the request path.
func (c *call) findTopic() (*cluster, *clusterinfo.Metadata, *clusterinfo.Topic, error) {
	m, t, err := c.cluster.FindTopic(c, c.pathValue("topic"))
	return c.cluster, m, t, err
}

func (c *call) deleteTopic() (jsontype.Done, error) {
	cluster, _, topic, err := c.findTopic()
	if err != nil {
		return jsontype.Done{}, err
	}

	done := jsontype.Done{Command: cluster.BrolgaCommand("topic", "delete").On(topic.Name).Add("--yes").String(), DryRun: c.DryRun,
		Message: fmt.Sprintf("Topic %s was deleted.", topic.Name)}
	done.Warnings = records.SchemasWarning(manage.LosesSchemas, topic.Name)
	if topic.IsInternal() && topic.Name != records.SchemasTopic {
		done.Warnings = append(done.Warnings, "This is an internal topic that stores committed offsets or transaction state.")
	}

	if c.DryRun {
		if err := c.ProtectedTopics(topic.Name)[topic.Name]; err != nil {
			return done, err
		}
		done.Message = fmt.Sprintf("Topic %s and all its records will be permanently deleted.", topic.Name)
		done.Risks = manage.RiskSentences(resources.RiskTopicDeletion)
		return done, nil
	}

	problems := map[string]error{}
	err = c.RemoveTopics([]string{topic.Name}, problems)
	return done, cmp.Or(err, problems[topic.Name])
}

// purgeTopic deletes all records in a topic.
func (c *call) purgeTopic() (manage.DeletedRecords, error) {
	return c.DeleteRecords(c.pathValue("topic"), manage.DeleteRecords{All: true})
}

// bulkTopics applies an action to several topics in sequence, continuing after errors.
func (c *call) bulkTopics(in view.BulkTopics) (manage.BulkResult, error) {
	const maxTopics = 1000
	switch {
	case len(in.Topics) == 0:
		return manage.BulkResult{}, failure.Invalid("topics", "Select at least one topic.")
	case len(in.Topics) > maxTopics:
		return manage.BulkResult{}, failure.Invalid("topics", fmt.Sprintf("At most %d topics can be selected.", maxTopics))
	case !slices.Contains(in.Action.Values(), string(in.Action)):
		return manage.BulkResult{}, failure.Invalid("action", "The action must be delete, purge or config.")
	}

	if in.Action == view.ActionDelete {
		return c.DeleteTopics(in.Topics)
	}

	var result manage.BulkResult
	result.DryRun = c.DryRun
	failed := 0
	for _, name := range in.Topics {
		done, err := c.applyBulkAction(in, name)
		result.Warnings = append(result.Warnings, done.Warnings...)
		result.Risks = slices.Compact(slices.Sorted(slices.Values(append(result.Risks, done.Risks...))))
		item := manage.ItemResult{Name: name, OK: err == nil}
		if err != nil {
			failed++
			_, p := c.explainError(err)
			item.Problem = p.Message
		}
		if done.Command != "" {
			if result.Command != "" {
				result.Command += "\n"
			}
			result.Command += done.Command
		}
		result.Results = append(result.Results, item)
	}

	verb := map[view.TopicAction]string{view.ActionPurge: "purged", view.ActionConfig: "changed"}[in.Action]
	result.Message = manage.BulkMessage(c.DryRun, "topic", verb, len(in.Topics), failed)
	return result, nil
}

// applyBulkAction purges or reconfigures one topic of a bulk action.
func (c *call) applyBulkAction(in view.BulkTopics, name string) (jsontype.Done, error) {
	if in.Action == view.ActionPurge {
		done, err := c.DeleteRecords(name, manage.DeleteRecords{All: true})
		for _, p := range done.Partitions {
			if p.Problem != "" {
				return done.Done, failure.Invalid("", fmt.Sprintf("Partition %d: %s", p.Partition, p.Problem))
			}
		}
		return done.Done, err
	}
	return c.ChangeTopicConfigs(name, manage.ConfigChange{Set: in.Set, Unset: in.Unset})
}
