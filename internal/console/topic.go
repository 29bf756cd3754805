package console

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/clusterinfo"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/manage"
	"github.com/brolga-io/brolga/internal/monitor/history"
	"github.com/brolga-io/brolga/internal/monitor/sampler"
	"github.com/brolga-io/brolga/internal/records"
	"github.com/brolga-io/brolga/internal/wording"
)

// topic returns a topic with the current state of its partitions.
func (c *call) topic() (manage.Topic, error) {
	k, m, t, err := c.findTopic()
	if err != nil {
		return manage.Topic{}, err
	}
	k.AwaitSamples(c)
	e, d, g := k.Ends.Fresh(c, k.Now, sampler.LiveAge), k.LogDirs.Newest.Load(), k.Groups.Newest.Load()
	if e.Get(t.Name, 0).End < 0 && len(t.Partitions) > 0 && t.Offline == 0 {
		k.AwaitRefresh(c, k.Ends) // the topic is newer than the cached offsets
		e = k.Ends.Newest.Load()
	}
	readers := readersByTopic(g, e)
	if r := readers[t.Name]; r != nil && len(r.Names) <= pageSize {
		readers = readersByTopic(k.CurrentGroups(c, g, r.Names...), e)
	}
	v := manage.Topic{TopicRow: manage.NewTopicRow(t, e, d, readers), ID: manage.TopicID(t.ID), AsOf: jsontype.Millis(m.At.UnixMilli())}
	if r := readers[t.Name]; r != nil {
		v.GroupNames = r.Names
	}
	for p := range t.Partitions {
		v.PartitionList = append(v.PartitionList, manage.NewPartition(t, int32(p), e, d))
	}
	markTopic(k.Freshness(), t, &v)
	c.addTopicConfigs(k, &v)
	c.addReassignments(k, t, &v)
	v.DeletionDisabled = k.NoDeletion.Load()
	return v, nil
}

// addReassignments marks replicas that are being added or removed. If all replicas are in sync, none
// is being added.
func (c *call) addReassignments(k *cluster, t *clusterinfo.Topic, v *manage.Topic) {
	if t.UnderReplicated == 0 {
		return
	}
	const timeout = time.Second
	ctx, cancel := context.WithTimeout(c, timeout)
	defer cancel()
	moves, err := k.listReassignments(ctx, t.Name)
	if err != nil {
		return // the page is still useful without reassignment details
	}
	for _, m := range moves {
		if m.Topic != t.Name || int(m.Partition) >= len(v.PartitionList) {
			continue
		}
		replicas := v.PartitionList[m.Partition].Replicas
		for i, r := range replicas {
			replicas[i].Adding = slices.Contains(m.AddingReplicas, r.Broker)
			replicas[i].Removing = slices.Contains(m.RemovingReplicas, r.Broker)
		}
	}
}

// addTopicConfigs adds the configs shown in the page header. They are omitted if the user is not authorized to describe
// them.
func (c *call) addTopicConfigs(k *cluster, v *manage.Topic) {
	row := []manage.TopicRow{v.TopicRow}
	k.addPolicies(c, row)
	v.TopicRow = row[0]
	configs := k.TopicConfigs.Get(c, k.Now(), []string{v.Name})[v.Name]
	v.MinISR, v.Tiered = configs.MinISR, configs.Tiered
}

// electLeaders triggers a preferred leader election, or an unclean election if in.Unclean is set.
func (c *call) electLeaders(in view.Election) (view.Elected, error) {
	k, _, t, err := c.findTopic()
	if err != nil {
		return view.Elected{}, err
	}
	partitions, err := records.ChoosePartitions(t, in.Partitions)
	if err != nil {
		return view.Elected{}, err
	}
	how, word := kadm.ElectPreferredReplica, "preferred"
	result := view.Elected{Done: jsontype.Done{DryRun: c.DryRun}}
	if in.Unclean {
		how, word = kadm.ElectLiveReplica, "unclean"
		result.Warnings = append(result.Warnings, "Records that exist only on the offline replicas will be permanently lost.")
		result.Warnings = append(result.Warnings, records.SchemasWarning(manage.LosesSchemas, t.Name)...)
	}
	var elections []string
	for _, p := range partitions {
		elections = append(elections, fmt.Sprintf(`{"topic":%q,"partition":%d}`, t.Name, p))
	}
	line := k.ToolCommand("kafka-leader-election", "--election-type", word, "--path-to-json-file", "/dev/stdin")
	result.Command = line.Reading(`{"partitions":[` + strings.Join(elections, ",") + "]}")
	if c.DryRun {
		result.Message = fmt.Sprintf("A leader election will be triggered for %s.", wording.Count(len(partitions), "partition"))
		return result, nil
	}
	set := kadm.TopicsSet{}
	set.Add(t.Name, partitions...)
	responses, err := k.Admin.ElectLeaders(c, how, set)
	if err != nil {
		return view.Elected{}, err
	}
	moved, unchanged := 0, 0
	for _, p := range partitions {
		row := manage.PartitionResult{Topic: t.Name, Partition: p, OK: true}
		switch r := responses[t.Name][p]; {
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
	c.LogChange(history.Event{Topic: t.Name, Sentence: result.Message})
	k.AwaitRefresh(c, k.Meta)
	return result, nil
}

// topicProducers returns the active producers reported by the partition leaders.
func (c *call) topicProducers() (view.ProducerList, error) {
	k, _, t, err := c.findTopic()
	if err != nil {
		return view.ProducerList{}, err
	}
	if err := k.CheckTopic(c, auth.Read, t.Name); err != nil {
		return view.ProducerList{}, err
	}
	set := kadm.TopicsSet{}
	all, err := records.ChoosePartitions(t, nil)
	if err != nil {
		return view.ProducerList{}, err
	}
	set.Add(t.Name, all...)
	described, err := k.Admin.DescribeProducers(c, set)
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
