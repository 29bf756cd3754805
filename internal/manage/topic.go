package manage

import (
	"encoding/base64"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/clusterinfo"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/monitor/history"
	"github.com/brolga-io/brolga/internal/monitor/sampler"
	"github.com/brolga-io/brolga/internal/records"
	"github.com/brolga-io/brolga/internal/wording"
)

// The consequences of changing schemasTopic.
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

func (c *Operation) TopicConfigs(topic string) (ConfigList, error) {
	_, t, err := c.Cluster.FindTopic(c, topic)
	if err != nil {
		return ConfigList{}, err
	}
	return c.Cluster.ResourceConfigs(c, kmsg.ConfigResourceTypeTopic, t.Name)
}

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
	done := jsontype.Done{Command: k.BrolgaCommand("topic", "add-partitions").On(t.Name).Add("--total", strconv.Itoa(in.Total), "--yes").String(),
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
