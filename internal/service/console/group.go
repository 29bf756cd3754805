package console

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func (c *call) group() (manage.Group, error) {
	cluster := c.cluster
	group, ends, err := c.FindGroup(c.pathValue("group"))
	if err != nil {
		return manage.Group{}, err
	}

	result := manage.Group{GroupRow: cluster.GroupRow(group, ends), Assignor: group.Assignor, Epoch: group.Epoch,
		Out: group.Out(), AsOf: jsontype.Millis(group.At.UnixMilli())}
	result.Offsets = c.groupOffsets(cluster, group, ends)
	result.MemberList = manage.Members(group, ends)

	oldest := jsontype.Millis(-1)
	for _, o := range result.Offsets {
		result.In += o.In
		if o.TimeBehind != nil {
			oldest = max(oldest, *o.TimeBehind)
		}
	}
	if oldest >= 0 {
		result.TimeBehind = &oldest
	}

	result.History = c.groupCharts(cluster, time.Hour, group.Name)[group.Name].Lag
	markGroup(cluster.Freshness(), group, &result)
	blocked := manage.BlockingTransactions(c.Manager, group)
	result.Why = explainLag(cluster, group, ends, blocked, &result)
	if causes := cluster.AwaitedTransactions(c, group); len(causes) > 0 && len(blocked) == 0 {
		result.Why = append(result.Why, findingView(health.Finding{Name: "open_transaction", Severity: health.Notice, Cause: causes[0]}))
	}
	return result, nil
}

// maxTimedPartitions is the maximum number of a group's partitions for which the age of the
// next record is determined.
const maxTimedPartitions = 200

// groupOffsets is manage.OffsetRows with the age of the next record in each partition, for up to maxTimedPartitions that have lag.
func (c *call) groupOffsets(cluster *cluster, s *sampler.Group, e *sampler.Ends) []manage.GroupOffset {
	rows := manage.OffsetRows(s, e)
	want := map[clusterinfo.TopicPartition]int64{}
	for _, r := range rows {
		if r.Lag != nil && *r.Lag > 0 && len(want) < maxTimedPartitions {
			want[clusterinfo.TopicPartition{Topic: r.Topic, Partition: r.Partition}] = int64(max(*r.Committed, r.Start))
		}
	}

	ages := cluster.RecordAges(c, want)
	for i, r := range rows {
		if age, ok := ages[clusterinfo.TopicPartition{Topic: r.Topic, Partition: r.Partition}]; ok {
			rows[i].TimeBehind = &age
		} else if r.Lag != nil && *r.Lag == 0 {
			zero := jsontype.Millis(0)
			rows[i].TimeBehind = &zero
		}
	}
	return rows
}

func (c *call) deleteGroup() (jsontype.Done, error) {
	cluster := c.cluster
	cluster.AwaitRefresh(c, cluster.Groups)
	group, _, err := c.FindGroup(c.pathValue("group"))
	if err != nil {
		return jsontype.Done{}, err
	}

	done := jsontype.Done{DryRun: c.DryRun, Command: cluster.BrolgaCommand("group", "delete").On(group.Name).Add("--yes").String(),
		Message: fmt.Sprintf("Group %s was deleted.", group.Name)}
	if group.MemberCount() != 0 {
		return jsontype.Done{}, manage.NonEmptyGroup(group)
	}

	if c.DryRun {
		done.Message = fmt.Sprintf("Group %s and its %s will be deleted.", group.Name, wording.Count(len(group.Commits), "committed offset"))
		return done, nil
	}

	r, err := cluster.Admin.DeleteGroup(c, group.Name)
	if err == nil {
		err = failure.WithMessage(r.Err, r.ErrMessage)
	}
	if err != nil {
		return jsontype.Done{}, err
	}

	c.LogObservedChange(history.GroupDeleted, done.Message, group.Name)
	cluster.AwaitRefresh(c, cluster.Groups)
	return done, nil
}

// maxQueuePartitions is the maximum number of partitions for which a share group's state is requested.
const maxQueuePartitions = 200

// waitingRecords returns the number of a share group's records that wait for a retry backoff or a delivery delay, and of those that
// wait for an earlier record with their key.
func waitingRecords(s *sampler.Group) (waiting, blocked int64) {
	for _, c := range s.Commits {
		if c.Queue != nil {
			waiting += c.Queue.Retrying + c.Queue.Delayed
			blocked += c.Queue.Blocked
		}
	}
	return waiting, blocked
}

// waitLimit asks a broker, because the sampler's copy may be older than a change.
func (c *call) waitLimit() (limit view.WaitLimit, _ error) {
	group := c.pathValue("group")
	configs, err := c.cluster.DescribeConfigs(c, kmsg.ConfigResourceTypeGroupConfig, []string{group}, []string{sampler.LagWarningKey})
	for _, entry := range configs[group] {
		if entry.Value != nil {
			limit = view.WaitLimit{Value: *entry.Value, Own: entry.Source == kmsg.ConfigSourceGroupConfig}
		}
	}
	return limit, err
}

// queueConfigs are the configs that the page of a share group shows. Brokers omit those that Kafka lacks unless they are named.
var queueConfigs = []string{
	config.DeliveryOrderKey, "share.delivery.count.limit", "share.retry.backoff.ms", "share.retry.backoff.max.ms",
	"share.record.lock.duration.ms", config.RetryDurationKey, config.FailedRecordsKey, config.DeadLetterTopicKey,
}

// queue returns the number of records in each delivery state, for each partition of a share group.
func (c *call) queue(query view.QueueQuery) (view.Queue, error) {
	cluster := c.cluster
	group, _, err := c.FindGroup(c.pathValue("group"))
	if err != nil {
		return view.Queue{}, err
	}
	if group.Kind != sampler.KindShare {
		return view.Queue{}, failure.Invalid("group", "The group is not a share group.")
	}

	partitions := slices.SortedFunc(maps.Keys(group.Commits), clusterinfo.ComparePartitions)
	partitions = partitions[:min(len(partitions), maxQueuePartitions)]

	result := view.Queue{Configs: map[string]string{}}
	var returned map[clusterinfo.TopicPartition]int64
	// Brokers log denials, so a request that was recently denied is not repeated.
	err = cluster.Denials.UnlessDenied(failure.DenialKey{Request: "ReadShareGroupState"}, cluster.Now, func() error {
		returned, err = cluster.Returned(c, group.Name, partitions)
		return err
	})
	if errors.Is(err, kerr.ClusterAuthorizationFailed) {
		result.Problem = "You need CLUSTER_ACTION on the cluster to see released records."
	} else if err != nil {
		result.Problem = "Failed to count released records: " + failure.ExplainFrom("A coordinator", err).Message
	}

	for _, p := range partitions {
		row := manage.QueueRow(p, group.Commits[p])
		if n, ok := returned[p]; ok {
			row.Again = new(jsontype.Int64(n))
		}
		result.Partitions = append(result.Partitions, row)
	}

	configs, _ := cluster.DescribeConfigs(c, kmsg.ConfigResourceTypeGroupConfig, []string{group.Name}, queueConfigs) // they may be hidden
	for _, entry := range configs[group.Name] {
		if entry.Value != nil {
			result.Configs[entry.Name] = *entry.Value
		}
	}

	named := result.Configs[config.DeadLetterTopicKey]
	result.DeadLetters = cmp.Or(group.DeadLetterTopic(), named)
	if meta, err := cluster.Metadata(c); err == nil {
		result.DeadLettersExist = meta.Topics[result.DeadLetters] != nil
	}
	if query.Check {
		result.Warning = cluster.Resources().DeadLetterWarning(c, named, nil, nil)
	}
	return result, nil
}
