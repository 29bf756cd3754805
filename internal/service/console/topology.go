package console

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// maxTopologyTasks is the maximum number of tasks in a response.
const maxTopologyTasks = 10_000

// topology returns the topology of a streams group with the owner, standbys and lag of each task.
func (c *call) topology() (view.Topology, error) {
	group, ends, err := c.FindGroup(c.pathValue("group"))
	if err != nil {
		return view.Topology{}, err
	}
	if group.Kind != sampler.KindStreams {
		return view.Topology{}, failure.Invalid("group", "The group is not a streams group.")
	}

	meta := c.cluster.Meta.Newest.Load()
	if group.Topology == nil && group.Problem() != nil {
		return view.Topology{}, group.Problem()
	}
	if group.Topology == nil || meta == nil {
		return view.Topology{}, c.NoResponseYet()
	}

	v := topologyView(group, meta, ends)
	var row manage.GroupRow
	markGroupRow(c.cluster.Freshness(), group, &row)
	v.StaleSince = row.StaleSince
	return v, nil
}

func topologyView(group *sampler.Group, meta *clusterinfo.Metadata, ends *sampler.Ends) view.Topology {
	result := view.Topology{Epoch: group.Topology.Epoch}
	for _, m := range group.Members {
		result.Members = append(result.Members, view.TopologyMember{ID: m.ID, ClientID: m.ClientID, Host: m.Host, Process: m.Streams.Process})
	}

	topics := func(names []string, role view.TopicRole) (all []view.TopologyTopic) {
		for _, name := range names {
			topic := view.TopologyTopic{Name: name, Role: role}
			if t := meta.Topics[name]; t != nil {
				topic.Partitions = len(t.Partitions)
			}
			all = append(all, topic)
		}
		return all
	}

	assigned, listed := taskAssignments(group.Members), 0
	for _, sub := range group.Topology.Subtopologies {
		row := view.Subtopology{ID: sub.ID, Writes: sub.RepartitionSinks, Changelogs: topics(sub.Changelogs, view.RoleChangelog),
			Inputs: slices.Concat(topics(sub.Sources, view.RoleSource), topics(sub.RepartitionSources, view.RoleRepartition))}
		// A subtopology has a task for each partition of its widest input.
		for _, input := range row.Inputs {
			row.TaskCount = max(row.TaskCount, input.Partitions)
		}

		for partition := range int32(row.TaskCount) {
			task := assigned[sampler.Task{Subtopology: sub.ID, Partition: partition}]
			task.Partition = partition
			for _, input := range row.Inputs {
				commit, committed := group.Commits[clusterinfo.TopicPartition{Topic: input.Name, Partition: partition}]
				if lag, known := commit.Lag(ends.Get(input.Name, partition)); committed && known {
					task.Lag, row.Lag = addLag(task.Lag, lag), addLag(row.Lag, lag)
				}
			}
			// Omitted tasks still count toward the lag of the subtopology.
			if listed++; listed > maxTopologyTasks {
				result.OmittedTasks++
			} else {
				row.Tasks = append(row.Tasks, task)
			}
		}
		result.Subtopologies = append(result.Subtopologies, row)
	}
	return result
}

// addLag adds to a sum, which is nil while it has no terms.
func addLag(sum *jsontype.Int64, lag int64) *jsontype.Int64 {
	if sum == nil {
		sum = new(jsontype.Int64)
	}
	*sum += jsontype.Int64(lag)
	return sum
}

// taskAssignments returns the owner, next owner and standbys of each assigned task, as indexes into members.
func taskAssignments(members []sampler.Member) map[sampler.Task]view.StreamsTask {
	tasks := map[sampler.Task]view.StreamsTask{}
	update := func(ids []sampler.Task, change func(sampler.Task, *view.StreamsTask)) {
		for _, id := range ids {
			task := tasks[id]
			change(id, &task)
			tasks[id] = task
		}
	}

	for i, member := range members {
		standby := func(warmup bool) func(sampler.Task, *view.StreamsTask) {
			return func(id sampler.Task, t *view.StreamsTask) {
				replica := view.StandbyTask{Member: i, Warmup: warmup}
				if lag, ok := member.Streams.RestoreLag[id]; ok {
					replica.Lag = new(jsontype.Int64(lag))
				}
				t.Standbys = append(t.Standbys, replica)
			}
		}
		update(member.Streams.TargetActive, func(_ sampler.Task, t *view.StreamsTask) { t.NextOwner = &i })
		update(member.Streams.Active, func(_ sampler.Task, t *view.StreamsTask) {
			t.Owner = &i
			// A task that is already where it should be has no next owner.
			if t.NextOwner != nil && *t.NextOwner == i {
				t.NextOwner = nil
			}
		})
		update(member.Streams.Standby, standby(false))
		update(member.Streams.Warmup, standby(true))
	}
	return tasks
}

// notReadyFinding explains why the coordinator assigns no tasks in a streams group. meta may be nil.
func notReadyFinding(group *sampler.Group, meta *clusterinfo.Metadata) health.Finding {
	finding := health.Finding{Name: "not_ready", Severity: health.Warning,
		Cause:  "No tasks are assigned, because the group's topics are not ready.",
		Remedy: "Check the application's log. Joined topics must have the same number of partitions."}
	if group.Topology == nil || meta == nil {
		return finding
	}

	var sources, internal []string
	missing := func(names ...[]string) []string {
		return slices.DeleteFunc(slices.Concat(names...), func(name string) bool { return meta.Topics[name] != nil })
	}
	for _, sub := range group.Topology.Subtopologies {
		sources = append(sources, missing(sub.Sources)...)
		internal = append(internal, missing(sub.RepartitionSources, sub.Changelogs)...)
	}

	sentence := func(topics []string, kind string) string {
		return fmt.Sprintf("No tasks are assigned, because %s missing: %s.", wording.CountThat(len(topics), kind+" topic", "is", "are"),
			wording.Clip(strings.Join(topics, ", "), 200))
	}
	switch {
	case len(sources) > 0:
		finding.Cause, finding.Remedy = sentence(sources, "source"), "Create the source topics, or correct their names in the application."
	case len(internal) > 0:
		finding.Cause = sentence(internal, "internal")
		finding.Remedy = "The broker creates internal topics if the application has CREATE permission on them. If this persists, check its log."
	}
	return finding
}
