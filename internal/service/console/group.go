package console

import (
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
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func (c *call) group() (manage.Group, error) {
	k := c.k
	s, e, err := c.FindGroup(c.pathValue("group"))
	if err != nil {
		return manage.Group{}, err
	}

	v := manage.Group{GroupRow: k.GroupRow(s, e), Assignor: s.Assignor, Epoch: s.Epoch,
		Out: s.Out(), AsOf: jsontype.Millis(s.At.UnixMilli())}
	v.Offsets = c.groupOffsets(k, s, e)
	v.MemberList = manage.Members(s, e)

	oldest := jsontype.Millis(-1)
	for _, o := range v.Offsets {
		v.In += o.In
		if o.TimeBehind != nil {
			oldest = max(oldest, *o.TimeBehind)
		}
	}
	if oldest >= 0 {
		v.TimeBehind = &oldest
	}

	v.History = c.groupCharts(k, time.Hour, s.Name)[s.Name].Lag
	markGroup(k.Freshness(), s, &v)
	v.Why = explainLag(k, s, e, manage.BlockingTransactions(c.Cluster, s), &v)
	return v, nil
}

// maxTimedPartitions is the maximum number of a group's partitions for which the age of the
// next record is determined.
const maxTimedPartitions = 200

// groupOffsets is manage.OffsetRows with the age of the next record in each partition.
func (c *call) groupOffsets(k *cluster, s *sampler.Group, e *sampler.Ends) []manage.GroupOffset {
	rows := manage.OffsetRows(s, e)
	want := map[clusterinfo.TopicPartition]int64{}
	for _, r := range rows {
		if r.Lag != nil && *r.Lag > 0 && len(want) < maxTimedPartitions {
			want[clusterinfo.TopicPartition{Topic: r.Topic, Partition: r.Partition}] = int64(max(*r.Committed, r.Start))
		}
	}

	ages := k.RecordAges(c, want)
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
	k := c.k
	s, _, err := c.FindGroup(c.pathValue("group"))
	if err != nil {
		return jsontype.Done{}, err
	}

	done := jsontype.Done{DryRun: c.DryRun, Command: k.BrolgaCommand("group", "delete").On(s.Name).Add("--yes").String(),
		Message: fmt.Sprintf("Group %s was deleted.", s.Name)}
	if s.MemberCount() != 0 {
		return jsontype.Done{}, manage.NonEmptyGroup(s)
	}

	if c.DryRun {
		done.Message = fmt.Sprintf("Group %s and its %s will be deleted.", s.Name, wording.Count(len(s.Commits), "committed offset"))
		return done, nil
	}

	r, err := k.Admin.DeleteGroup(c, s.Name)
	if err == nil {
		err = failure.WithMessage(r.Err, r.ErrMessage)
	}
	if err != nil {
		return jsontype.Done{}, err
	}

	c.LogObservedChange(history.GroupDeleted, done.Message, s.Name)
	k.AwaitRefresh(c, k.Groups)
	return done, nil
}

// maxQueuePartitions is the maximum number of partitions for which a share group's state is requested.
const maxQueuePartitions = 200

// waitingRecords returns the number of a share group's records that wait for a retry backoff or a delivery delay.
func waitingRecords(s *sampler.Group) (n int64) {
	for _, c := range s.Commits {
		if c.Queue != nil {
			n += c.Queue.Retrying + c.Queue.Delayed
		}
	}
	return n
}

// queue returns the number of records in each delivery state, for each partition of a share group.
func (c *call) queue(q view.QueueQuery) (view.Queue, error) {
	k := c.k
	s, _, err := c.FindGroup(c.pathValue("group"))
	if err != nil {
		return view.Queue{}, err
	}
	if s.Kind != sampler.KindShare {
		return view.Queue{}, failure.Invalid("group", "The group is not a share group.")
	}

	partitions := slices.SortedFunc(maps.Keys(s.Commits), clusterinfo.ComparePartitions)
	partitions = partitions[:min(len(partitions), maxQueuePartitions)]

	var v view.Queue
	var returned map[clusterinfo.TopicPartition]int64
	// Brokers log every denial, so a request that was recently denied is not repeated.
	key := sampler.DenialKey{Request: "ReadShareGroupState"}
	if err = k.Denials.Recent(key, k.Now()); err == nil {
		returned, err = k.Returned(c, s.Name, partitions)
		k.Denials.Record(key, k.Now(), err)
	}
	if errors.Is(err, kerr.ClusterAuthorizationFailed) {
		v.Problem = "You need CLUSTER_ACTION on the cluster to see released records."
	} else if err != nil {
		f, _ := failure.Explain(err)
		v.Problem = "Failed to count released records: " + f.Message
	}

	for _, p := range partitions {
		row := manage.QueueRow(p, s.Commits[p])
		if n, ok := returned[p]; ok {
			row.Again = new(jsontype.Int64(n))
		}
		v.Partitions = append(v.Partitions, row)
	}

	configs, err := k.DescribeConfigs(c, kmsg.ConfigResourceTypeGroupConfig, []string{s.Name}, []string{resources.DeadLetterTopicKey})
	if all := configs[s.Name]; err == nil && len(all) == 1 && all[0].Value != nil {
		v.DeadLetters = *all[0].Value
	}
	if q.Check {
		v.Warning = k.Resources().DeadLetterWarning(c, v.DeadLetters, nil, nil)
	}
	return v, nil
}
