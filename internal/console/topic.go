package console

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/clusterinfo"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/monitor/history"
	"github.com/brolga-io/brolga/internal/monitor/sampler"
	"github.com/brolga-io/brolga/internal/records"
	"github.com/brolga-io/brolga/internal/wording"
)

// topic returns a topic with the current state of its partitions.
func (c *call) topic() (view.Topic, error) {
	k, m, t, err := c.findTopic()
	if err != nil {
		return view.Topic{}, err
	}
	k.AwaitSamples(c)
	e, d, g := k.Ends.Fresh(c, k.Now, sampler.LiveAge), k.LogDirs.Newest.Load(), k.Groups.Newest.Load()
	if e.Get(t.Name, 0).End < 0 && len(t.Partitions) > 0 && t.Offline == 0 {
		k.AwaitRefresh(c, k.Ends) // the topic is newer than the cached offsets
		e = k.Ends.Newest.Load()
	}
	readers := readersByTopic(g, e)
	if r := readers[t.Name]; r != nil && len(r.names) <= pageSize {
		readers = readersByTopic(k.CurrentGroups(c, g, r.names...), e)
	}
	v := view.Topic{TopicRow: topicRow(t, e, d, readers), ID: topicID(t.ID), AsOf: jsontype.Millis(m.At.UnixMilli())}
	if r := readers[t.Name]; r != nil {
		v.GroupNames = r.names
	}
	for p := range t.Partitions {
		v.PartitionList = append(v.PartitionList, partitionView(t, int32(p), e, d))
	}
	markTopic(k.Freshness(), t, &v)
	c.addTopicConfigs(k, &v)
	c.addReassignments(k, t, &v)
	v.DeletionDisabled = k.NoDeletion.Load()
	return v, nil
}

// addReassignments marks replicas that are being added or removed. If all replicas are in sync, none
// is being added.
func (c *call) addReassignments(k *cluster, t *clusterinfo.Topic, v *view.Topic) {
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
func (c *call) addTopicConfigs(k *cluster, v *view.Topic) {
	row := []view.TopicRow{v.TopicRow}
	k.addPolicies(c, row)
	v.TopicRow = row[0]
	configs := k.TopicConfigs.Get(c, k.Now(), []string{v.Name})[v.Name]
	v.MinISR, v.Tiered = configs.MinISR, configs.Tiered
}

// topicID formats a topic ID as the Kafka tools do. It returns "" for the zero ID.
func topicID(id [16]byte) string {
	if id == [16]byte{} {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(id[:])
}

func partitionView(t *clusterinfo.Topic, number int32, e *sampler.Ends, d *sampler.LogDirs) view.Partition {
	p := t.Partitions[number]
	ends := e.Get(t.Name, number)
	v := view.Partition{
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
		v.Replicas = append(v.Replicas, view.Replica{Broker: id, InSync: slices.Contains(p.ISR, id), Offline: slices.Contains(p.Offline, id),
			Bytes: jsontype.Int64(size.Bytes), Lag: jsontype.Int64(size.Lag)})
	}
	return v
}

func (c *operation) topicConfigs(topic string) (view.ConfigList, error) {
	_, t, err := c.Cluster.FindTopic(c, topic)
	if err != nil {
		return view.ConfigList{}, err
	}
	return c.Cluster.resourceConfigs(c, kmsg.ConfigResourceTypeTopic, t.Name)
}

func (c *operation) changeTopicConfigs(topic string, in view.ConfigChange) (jsontype.Done, error) {
	k := c.Cluster
	_, t, err := k.FindTopic(c, topic)
	if err != nil {
		return jsontype.Done{}, err
	}
	if err := checkConfigChange(in); err != nil {
		return jsontype.Done{}, err
	}
	risks, err := k.alterConfigs(c, kmsg.ConfigResourceTypeTopic, t.Name, in, c.dryRun)
	if err != nil {
		return jsontype.Done{}, err
	}
	line := k.brolgaCommand("topic", "alter").on(t.Name).addMap("--set", in.Set)
	line.addIf(len(in.Unset) > 0, "--unset", strings.Join(in.Unset, ","))
	done := jsontype.Done{Command: line.add("--yes").String(), DryRun: c.dryRun,
		Message: fmt.Sprintf("%s of %s will be changed.", wording.Count(len(in.Set)+len(in.Unset), "config"), t.Name), Risks: risks}
	done.Warnings = records.SchemasWarning(risksSchemas, t.Name)
	if !c.dryRun {
		done.Message = fmt.Sprintf("%s of %s changed.", wording.Count(len(in.Set)+len(in.Unset), "config"), t.Name)
		c.logChange(history.Event{Topic: t.Name, Sentence: done.Message})
		k.TopicConfigs.Invalidate(t.Name)
	}
	return done, nil
}

// addPartitions increases a topic's partition count, which changes the mapping of keys to partitions.
func (c *operation) addPartitions(topic string, in view.AddPartitions) (jsontype.Done, error) {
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
	if err := k.manager().AddPartitions(c, t.Name, int32(min(in.Total, math.MaxInt32)), c.dryRun); err != nil {
		return jsontype.Done{}, err
	}
	done := jsontype.Done{Command: k.brolgaCommand("topic", "add-partitions").on(t.Name).add("--total", strconv.Itoa(in.Total), "--yes").String(),
		DryRun: c.dryRun, Message: fmt.Sprintf("Topic %s will have %s.", t.Name, wording.Count(in.Total, "partition")),
		Warnings: []string{"Keys may map to different partitions after this change. Existing records are not moved."}}
	done.Warnings = append(records.SchemasWarning(splitsSchemas, t.Name), done.Warnings...)
	if !c.dryRun {
		done.Message = fmt.Sprintf("Topic %s now has %s.", t.Name, wording.Count(in.Total, "partition"))
		c.logObservedChange(history.PartitionsAdded, done.Message, t.Name)
		k.AwaitRefresh(c, k.Meta)
		k.AwaitRefresh(c, k.Ends)
	}
	return done, nil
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
	result := view.Elected{Done: jsontype.Done{DryRun: c.dryRun}}
	if in.Unclean {
		how, word = kadm.ElectLiveReplica, "unclean"
		result.Warnings = append(result.Warnings, "Records that exist only on the offline replicas will be permanently lost.")
		result.Warnings = append(result.Warnings, records.SchemasWarning(losesSchemas, t.Name)...)
	}
	var elections []string
	for _, p := range partitions {
		elections = append(elections, fmt.Sprintf(`{"topic":%q,"partition":%d}`, t.Name, p))
	}
	line := k.command("kafka-leader-election", "--election-type", word, "--path-to-json-file", "/dev/stdin")
	result.Command = line.reading(`{"partitions":[` + strings.Join(elections, ",") + "]}")
	if c.dryRun {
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
		row := view.PartitionResult{Topic: t.Name, Partition: p, OK: true}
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
	c.logChange(history.Event{Topic: t.Name, Sentence: result.Message})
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
