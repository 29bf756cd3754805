package console

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/planner"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// listReassignments returns the ongoing reassignments of the given topics, or of all topics if none is given.
func (k *cluster) listReassignments(ctx context.Context, topics ...string) ([]kadm.ListPartitionReassignmentsResponse, error) {
	key := failure.DenialKey{Request: "ListPartitionReassignments"}
	if err := k.Denials.Recent(key, k.Now()); err != nil {
		return nil, err
	}

	set := kadm.TopicsSet{}
	meta := k.Meta.Newest.Load()
	if len(topics) == 0 && meta != nil {
		// kadm sends no request for an empty set. A reassignment lasts until its new replicas are in sync.
		topics = slices.DeleteFunc(slices.Clone(meta.Names), func(name string) bool { return meta.Topics[name].UnderReplicated == 0 })
	}
	for _, name := range topics {
		if meta != nil && meta.Topics[name] != nil {
			for p := range meta.Topics[name].Partitions {
				set.Add(name, int32(p))
			}
		}
	}

	responses, err := k.Admin.ListPartitionReassignments(ctx, set)
	if err != nil {
		k.Denials.Record(key, k.Now(), err)
		return nil, err
	}
	return responses.Sorted(), nil
}

func (c *call) reassignments() (view.Reassignments, error) {
	cluster := c.cluster
	moves, err := cluster.listReassignments(c)
	if err != nil {
		return view.Reassignments{}, err
	}

	d := cluster.LogDirs.Newest.Load()
	v := view.Reassignments{AsOf: jsontype.Millis(c.server.now().UnixMilli())}
	for _, m := range moves {
		v.Moves = append(v.Moves, reassignmentView(m, d, cluster.Meta.Newest.Load()))
	}
	if len(v.Moves) > 0 {
		cluster.LogDirs.PollNow() // progress is derived from the replica sizes
	}
	return v, nil
}

// reassignmentView estimates the progress of a reassignment: by bytes or, if these are
// unknown, by the number of replicas that are in sync.
func reassignmentView(move kadm.ListPartitionReassignmentsResponse, dirs *sampler.LogDirs, meta *clusterinfo.Metadata) view.Move {
	result := view.Move{
		Topic: move.Topic, Partition: move.Partition, Replicas: move.Replicas, Adding: move.AddingReplicas, Removing: move.RemovingReplicas,
		Bytes: -1, Copied: -1,
	}

	p := clusterinfo.TopicPartition{Topic: move.Topic, Partition: move.Partition}
	if size := dirs.Largest(p); size >= 0 {
		result.Bytes, result.Copied = jsontype.Int64(size), jsontype.Int64(size)
		for _, id := range move.AddingReplicas {
			result.Copied = min(result.Copied, jsontype.Int64(max(0, dirs.Replica(p, id).Bytes)))
		}
		if size > 0 {
			result.Done = float64(result.Copied) / float64(size)
		}
	}

	if result.Bytes > 0 || len(move.AddingReplicas) == 0 || meta == nil {
		return result
	}
	if topic := meta.Topics[move.Topic]; topic != nil && int(move.Partition) < len(topic.Partitions) {
		left := without(move.AddingReplicas, topic.Partitions[move.Partition].ISR)
		result.Done = 1 - float64(len(left))/float64(len(move.AddingReplicas))
	}
	return result
}

// planReassignment proposes the moves that spread topics evenly across brokers and racks. Topics that are spread evenly
// already do not move. Unlike planBalancing, it works with any Kafka cluster.
func (c *call) planReassignment(in view.PlanQuery) (view.Plan, error) {
	meta, err := c.cluster.MetadataFor(c, in.Topics...)
	if err != nil {
		return view.Plan{}, err
	}
	if len(in.Topics) == 0 {
		return view.Plan{}, failure.Invalid("topics", "Select at least one topic.")
	}

	const sizesAge = 5 * time.Second
	dirs := c.cluster.LogDirs.Fresh(c, c.cluster.Now, sizesAge)
	var input planner.Input
	if input.Brokers, err = chooseBrokers(meta, dirs, in.Brokers); err != nil {
		return view.Plan{}, err
	}
	chosen, listed := len(input.Brokers), map[int32]bool{}
	for _, b := range input.Brokers {
		listed[b.ID] = true
	}

	var partitions []clusterinfo.TopicPartition
	for _, name := range slices.Compact(slices.Sorted(slices.Values(in.Topics))) {
		topic, err := meta.Topic(name)
		if err != nil {
			return view.Plan{}, err
		}
		factor := cmp.Or(in.ReplicationFactor, topic.ReplicationFactor)
		if factor < 1 || factor > chosen {
			return view.Plan{}, failure.Invalid("replicationFactor",
				fmt.Sprintf("The replication factor must be between 1 and %d, the number of selected brokers.", chosen))
		}
		for number, p := range topic.Partitions {
			at := clusterinfo.TopicPartition{Topic: name, Partition: int32(number)}
			partitions = append(partitions, at)
			input.Partitions = append(input.Partitions, planner.Partition{
				Replicas: p.Replicas, Bytes: max(dirs.Largest(at), 0), ReplicationFactor: factor,
			})

			// The planner must also know the brokers that have replicas but were not chosen, in order to move those away.
			for _, id := range p.Replicas {
				if b, _ := meta.Broker(id); !listed[id] {
					input.Brokers = append(input.Brokers, planner.Broker{ID: id, Rack: b.Rack, State: planner.Draining})
					listed[id] = true
				}
			}
		}
	}

	result := planner.Plan(input)
	if len(result.Failures) > 0 {
		at := partitions[result.Failures[0].Partition]
		return view.Plan{}, failure.Invalid("brokers", fmt.Sprintf("Cannot place %s-%d: %v.", at.Topic, at.Partition, result.Failures[0].Err))
	}

	proposal, plan := view.Plan{MovedBytes: jsontype.Int64(result.MovedBytes)}, view.Reassign{}
	for _, move := range result.Moves {
		at, before := partitions[move.Partition], input.Partitions[move.Partition].Replicas
		proposal.Partitions = append(proposal.Partitions,
			view.PlannedMove{Topic: at.Topic, Partition: at.Partition, Before: before, After: move.Replicas})
		plan.Partitions = append(plan.Partitions, view.NewReplicas{Topic: at.Topic, Partition: at.Partition, Replicas: move.Replicas})
		// The total is unknown if a partition of unknown size gets a new replica.
		if dirs.Largest(at) < 0 && len(without(move.Replicas, before)) > 0 {
			proposal.MovedBytes = -1
		}
	}

	proposal.JSON = reassignmentJSON(plan)
	return proposal, nil
}

// chooseBrokers describes the chosen brokers, or all that are online. dirs may be nil.
func chooseBrokers(meta *clusterinfo.Metadata, dirs *sampler.LogDirs, chosen []int32) ([]planner.Broker, error) {
	var brokers []planner.Broker
	for _, b := range meta.Brokers {
		if b.Online && (len(chosen) == 0 || slices.Contains(chosen, b.ID)) {
			row := view.BrokerRow{FreeBytes: -1}
			if dirs != nil {
				addDirs(&row, dirs.Brokers[b.ID])
			}
			brokers = append(brokers, planner.Broker{ID: b.ID, Rack: b.Rack, FreeBytes: int64(row.FreeBytes)})
		}
	}

	if len(chosen) > 0 && len(brokers) < len(chosen) {
		return nil, failure.Invalid("brokers", "Some of the selected brokers are offline.")
	}
	if len(brokers) == 0 {
		return nil, failure.Invalid("brokers", "No brokers are online.")
	}
	return brokers, nil
}

// reassign starts reassignments, or cancels those in progress.
func (c *call) reassign(in view.Reassign) (view.Reassigned, error) {
	cluster := c.cluster
	var topics []string
	for _, p := range in.Partitions {
		topics = append(topics, p.Topic)
	}

	meta, err := cluster.MetadataFor(c, topics...)
	if err != nil {
		return view.Reassigned{}, err
	}
	if err := checkReassign(meta, in); err != nil {
		return view.Reassigned{}, err
	}

	result := view.Reassigned{Done: jsontype.Done{DryRun: c.DryRun, Command: reassignCommand(cluster, in),
		Message: fmt.Sprintf("%s will be reassigned.", wording.Count(len(in.Partitions), "partition"))}}
	if c.DryRun {
		result.Warnings = c.minISRWarnings(meta, in)
		return result, nil
	}

	if in.Throttle > 0 {
		if err := cluster.setThrottle(c, meta, in); err != nil {
			return view.Reassigned{}, err
		}
	}

	req := kadm.AlterPartitionAssignmentsReq{}
	for _, p := range in.Partitions {
		if len(p.Replicas) == 0 {
			req.CancelAssign(p.Topic, p.Partition)
		} else {
			req.Assign(p.Topic, p.Partition, p.Replicas)
		}
	}
	responses, err := cluster.Admin.AlterPartitionAssignments(c, req)
	if err != nil {
		return view.Reassigned{}, err
	}

	started := 0
	for _, a := range responses.Sorted() {
		row := manage.PartitionResult{Topic: a.Topic, Partition: a.Partition, OK: a.Err == nil}
		if a.Err != nil {
			f, _ := failure.Explain(failure.WithMessage(a.Err, a.ErrMessage))
			row.Problem = f.Message
		} else {
			started++
		}
		result.Partitions = append(result.Partitions, row)
	}

	result.Message = fmt.Sprintf("Reassignment of %s started.", wording.Count(started, "partition"))
	// A request that both starts and cancels reassignments is described by what it does to its first partition.
	if len(in.Partitions[0].Replicas) == 0 {
		result.Message = fmt.Sprintf("Reassignment of %s canceled.", wording.Count(started, "partition"))
	}

	c.LogChange(history.Event{Topic: in.Partitions[0].Topic, Sentence: result.Message})
	cluster.AwaitRefresh(c, cluster.Meta)
	return result, nil
}

// minISRWarnings names the topics that a reassignment shrinks to fewer replicas than their min.insync.replicas.
func (c *call) minISRWarnings(meta *clusterinfo.Metadata, in view.Reassign) (warnings []string) {
	shrunk := map[string]int{}
	for _, p := range in.Partitions {
		if n := len(p.Replicas); n > 0 && n < len(meta.Topics[p.Topic].Partitions[p.Partition].Replicas) {
			shrunk[p.Topic] = n
		}
	}

	topics := slices.Sorted(maps.Keys(shrunk))
	configs := c.cluster.TopicConfigs.Get(c, c.server.now(), topics)
	for _, topic := range topics {
		if minISR := configs[topic].MinISR; shrunk[topic] < minISR {
			warnings = append(warnings, fmt.Sprintf("Topic %s would have %s, but its min.insync.replicas is %d. Writes with acks=all will "+
				"have fewer copies than that, or fail on older versions of Kafka.", topic, wording.Count(shrunk[topic], "replica"), minISR))
		}
	}
	return warnings
}

func checkReassign(meta *clusterinfo.Metadata, in view.Reassign) error {
	if in.Throttle < 0 {
		return failure.Invalid("throttle", "The throttle must not be negative. Use 0 for no throttle.")
	}
	const maxPartitions = 10_000
	if len(in.Partitions) == 0 || len(in.Partitions) > maxPartitions {
		return failure.Invalid("partitions", fmt.Sprintf("Select between 1 and %d partitions.", maxPartitions))
	}

	for i, partition := range in.Partitions {
		topic, err := meta.Topic(partition.Topic)
		if err != nil {
			return err
		}
		field := fmt.Sprintf("partitions.%d.replicas", i)
		if partition.Partition < 0 || int(partition.Partition) >= len(topic.Partitions) {
			return failure.Invalid("partitions", fmt.Sprintf("Topic %s has no partition %d.", topic.Name, partition.Partition))
		}

		sorted := slices.Sorted(slices.Values(partition.Replicas))
		if len(slices.Compact(sorted)) != len(partition.Replicas) {
			return failure.Invalid(field, "The replica list contains a duplicate broker.")
		}
		for _, id := range partition.Replicas {
			if b, ok := meta.Broker(id); !ok || !b.Online {
				return failure.Invalid(field, fmt.Sprintf("Broker %d is not online.", id))
			}
		}
	}
	return nil
}

// reassignmentJSON returns the file for kafka-reassign-partitions.
func reassignmentJSON(in view.Reassign) string {
	type partition struct {
		Topic     string  `json:"topic"`
		Partition int32   `json:"partition"`
		Replicas  []int32 `json:"replicas"`
	}
	plan := struct {
		Version    int         `json:"version"`
		Partitions []partition `json:"partitions"`
	}{Version: 1, Partitions: []partition{}}

	for _, p := range in.Partitions {
		plan.Partitions = append(plan.Partitions, partition{p.Topic, p.Partition, p.Replicas})
	}
	slices.SortFunc(plan.Partitions, func(a, b partition) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})

	b, err := json.Marshal(plan)
	if err != nil {
		panic("BUG: " + err.Error()) // numbers and strings always encode successfully
	}
	return string(b)
}

func reassignCommand(cluster *cluster, in view.Reassign) string {
	verb := "--execute"
	if len(in.Partitions[0].Replicas) == 0 {
		verb = "--cancel"
	}
	line := cluster.ToolCommand("kafka-reassign-partitions", "--reassignment-json-file", "/dev/stdin", verb)
	return line.AddIf(in.Throttle > 0, "--throttle", text(in.Throttle)).Reading(reassignmentJSON(in))
}

// without returns the elements of a that are not in b.
func without(a, b []int32) []int32 {
	var rest []int32
	for _, v := range a {
		if !slices.Contains(b, v) {
			rest = append(rest, v)
		}
	}
	return rest
}
