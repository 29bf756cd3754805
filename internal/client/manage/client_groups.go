package manage

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/health"
)

// GroupState is a group as the brokers have just described it. Rates and time lags are not set.
type GroupState struct {
	Group
	// Problem says why the members and the offsets are unknown.
	Problem error
	// Report has the waits that the brokers have measured.
	Report health.Group
	// WaitUnknown is set if the group has lag and may be among the late groups that the brokers have left out.
	WaitUnknown bool
	// LagUnknown is set if a partition with a committed offset is unavailable. Lag is then -1.
	LagUnknown bool
	// Queue has the partitions of a share group whose leaders report their delivery state.
	Queue []QueuePartition
	// DeadLetterTopic is that of a share group, as its leaders report it.
	DeadLetterTopic string
	// AwaitedTransactions has sentences that name the open transactions for which a share group waits. Only NamedGroups sets it.
	AwaitedTransactions []string
}

// loadGroups loads the named groups, and fails if the state of one of them is unknown.
func (c *Client) loadGroups(op *Operation, names ...string) (*sampler.Groups, error) {
	groups, err := c.manager.LoadGroups(op, names...)
	if err != nil {
		return nil, err
	}
	for _, name := range groups.Names {
		if err := c.groupProblem(groups.Groups[name]); err != nil {
			return nil, err
		}
	}
	return groups, nil
}

// groupProblem returns the reason why the state of a group is unknown, worded for a terminal, or nil.
func (c *Client) groupProblem(group *sampler.Group) error {
	return c.operation(Target{Name: "getGroup", group: group.Name}).commandError(group.Problem())
}

// Groups returns the groups that the user may list, sorted by name. missing is "" or a clause that says which groups could not be listed.
func (c *Client) Groups() (all []GroupState, missing string, err error) {
	all, err = invoke(c, Target{Name: "listGroups"}, func(op *Operation) ([]GroupState, error) {
		groups, err := c.manager.LoadGroups(op)
		if err != nil {
			return nil, err
		}

		switch {
		case len(groups.Unanswered) == 1:
			missing = "the groups of broker " + wording.IDs(groups.Unanswered) + " are missing"
		case len(groups.Unanswered) > 1:
			missing = "the groups of brokers " + wording.IDs(groups.Unanswered) + " are missing"
		case groups.Incomplete:
			missing = "the groups of an unavailable coordinator are missing"
		}
		return c.groupStates(op, groups)
	})
	return all, missing, err
}

// Group returns one group.
func (c *Client) Group(name string) (GroupState, error) {
	group := c.NamedGroups(name)[name]
	return group, group.Problem
}

// NamedGroups returns an entry for each name. The entry of a group that does not exist, or could not be loaded, has a Problem.
func (c *Client) NamedGroups(names ...string) map[string]GroupState {
	all := map[string]GroupState{}
	for chunk := range slices.Chunk(names, adminapi.MaxGroupWaits) { // the brokers would leave out the waits of further groups
		found, err := invoke(c, Target{Name: "getGroup"}, func(op *Operation) ([]GroupState, error) {
			groups, err := c.manager.LoadGroups(op, chunk...)
			if err != nil {
				return nil, err
			}

			states, err := c.groupStates(op, groups)
			for i, state := range states {
				states[i].AwaitedTransactions = c.manager.AwaitedTransactions(op, groups.Groups[state.Name])
			}
			return states, err
		})

		for _, name := range chunk {
			all[name] = GroupState{Problem: cmp.Or(err, c.operation(Target{}).commandError(groupNotFound(name)))}
		}
		for _, group := range found {
			all[group.Name] = group
		}
	}
	return all
}

// groupStates describes groups with their lag. It requests the end offsets after the committed ones, so that no group appears to be
// ahead of a log.
func (c *Client) groupStates(op *Operation, groups *sampler.Groups) (all []GroupState, _ error) {
	reported := c.manager.ReportedWaits(op, groups)

	var topics []string
	for _, group := range groups.Groups {
		topics = append(topics, group.Topics()...)
	}
	slices.Sort(topics)
	ends, err := c.manager.LoadEnds(op, slices.Compact(topics)...)
	if err != nil {
		return nil, err
	}

	for _, name := range groups.Names {
		group := groups.Groups[name]
		group.Progress.Report = reported.Groups[name]
		state := GroupState{Problem: c.groupProblem(group), Report: group.Progress.Report, Group: Group{
			GroupRow: c.manager.GroupRow(group, ends), Assignor: group.Assignor, Offsets: OffsetRows(group, ends), MemberList: Members(group, ends),
		}}

		state.DeadLetterTopic = group.DeadLetterTopic()
		for i, row := range state.Offsets {
			p := clusterinfo.TopicPartition{Topic: row.Topic, Partition: row.Partition}
			if group.Commits[p].Queue != nil {
				state.Queue = append(state.Queue, QueueRow(p, group.Commits[p]))
			}
			if row.Committed != nil && row.Lag == nil {
				state.Offsets[i].Problem = "The partition is unavailable."
				state.LagUnknown = true
			}
		}

		if state.LagUnknown || state.Problem != nil {
			state.Lag = -1
		}
		state.WaitUnknown = reported.Truncated && state.Lag > 0 && len(state.Report.Waits) == 0
		all = append(all, state)
	}
	return all, nil
}

// GroupConfigs returns the configs that are set on a group, which does not have to exist.
func (c *Client) GroupConfigs(group string) (map[string]string, error) {
	return invoke(c, Target{Name: "getGroupConfigs", group: group}, func(op *Operation) (map[string]string, error) {
		all, err := c.manager.Resources().Configs(op, kmsg.ConfigResourceTypeGroupConfig, group)
		return all[group].Dynamic, err
	})
}

// ChangeGroupConfigs sets and removes configs of a group atomically. The group does not have to exist.
func (c *Client) ChangeGroupConfigs(group string, change GroupConfigChange) (jsontype.Done, error) {
	target := Target{Name: "changeGroupConfigs", group: group, topic: change.Configs().Set[config.DeadLetterTopicKey]}
	return invoke(c, target, func(op *Operation) (jsontype.Done, error) {
		return op.ChangeGroupConfigs(group, change)
	})
}

// DeadLetterWarning says why the brokers cannot write to a dead-letter topic. It returns "" if they can, or if topic is "".
func (c *Client) DeadLetterWarning(topic string) string {
	return resources.Admin{Kafka: c.manager.Client, Timeout: c.timeout}.DeadLetterWarning(c.ctx, topic, nil, nil)
}

// ResetGroup changes the offsets of a group without members. Partitions can fail individually.
func (c *Client) ResetGroup(group string, req Reset) (ResetResult, error) {
	return invoke(c, Target{Name: "resetGroup", group: group}, func(op *Operation) (ResetResult, error) {
		if req.FromGroup != "" {
			groups, err := c.loadGroups(op, group, req.FromGroup)
			if err != nil {
				return ResetResult{}, err
			}
			// Without a scope, the reset covers the partitions of the source group, except those of its repartition topics.
			if source := groups.Get(req.FromGroup); source != nil && len(req.Scope) == 0 {
				for p := range source.Commits {
					if !source.Topology.Repartitions(p.Topic) {
						req.Scope = append(req.Scope, TopicPartitions{Topic: p.Topic, Partitions: []int32{p.Partition}})
					}
				}
			}
		}

		isNew := c.manager.Groups.Newest.Load().Get(group) == nil
		if isNew && req.Skip == nil && len(req.Scope)+len(req.Offsets) == 0 {
			return ResetResult{}, failure.NotFound("Group " + group + " does not exist. To create it, select its topics.")
		}

		result, err := op.ResetGroup(group, req)
		if slices.ContainsFunc(result.Partitions, func(p ResetRow) bool { return p.Before == nil && p.End > p.Start }) {
			result.Warnings = append(result.Warnings, "The record counts leave out the partitions that had no committed offset.")
		}
		if isNew {
			result.Warnings = append(result.Warnings, "Group "+group+" does not exist. The reset creates it as a consumer group.")
		}
		return result, err
	})
}

// DeleteGroupOffsets deletes the offsets of a group in one topic. Partitions can fail individually.
func (c *Client) DeleteGroupOffsets(group string, req DeleteOffsets) (DeletedOffsets, error) {
	target := Target{Name: "deleteGroupOffsets", group: group, topic: req.Topic}
	return invoke(c, target, func(op *Operation) (DeletedOffsets, error) { return op.DeleteGroupOffsets(group, req) })
}

// DeleteGroups deletes groups, which can fail individually. If ifExists is set, missing ones are left out.
func (c *Client) DeleteGroups(names []string, ifExists bool) (BulkResult, error) {
	return invoke(c, Target{Name: "deleteGroups"}, func(op *Operation) (BulkResult, error) {
		groups, err := c.loadGroups(op, names...)
		if err != nil {
			return BulkResult{}, err
		}

		names := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return ifExists && groups.Get(name) == nil })
		if len(names) == 0 {
			return BulkResult{}, nil
		}
		return op.DeleteGroups(DeleteGroups{Groups: names})
	})
}
