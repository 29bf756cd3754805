package manage

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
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
}

// loadGroups loads the named groups, and fails if the state of one of them is unknown.
func (cl *Client) loadGroups(c *Operation, names ...string) (*sampler.Groups, error) {
	g, err := cl.k.LoadGroups(c, names...)
	if err != nil {
		return nil, err
	}
	for _, name := range g.Names {
		if err := cl.groupProblem(g.Groups[name]); err != nil {
			return nil, err
		}
	}
	return g, nil
}

// groupProblem returns the reason why the state of a group is unknown, worded for a terminal, or nil.
func (cl *Client) groupProblem(s *sampler.Group) error {
	return cl.operation(Target{Name: "getGroup", group: s.Name}).commandError(s.Problem())
}

// Groups returns the groups that the user may list, sorted by name. missing is "" or a clause that says which groups could not be listed.
func (cl *Client) Groups() (all []GroupState, missing string, err error) {
	all, err = invoke(cl, Target{Name: "listGroups"}, func(c *Operation) ([]GroupState, error) {
		g, err := cl.k.LoadGroups(c)
		if err != nil {
			return nil, err
		}

		switch {
		case len(g.Unanswered) == 1:
			missing = "the groups of broker " + wording.IDs(g.Unanswered) + " are missing"
		case len(g.Unanswered) > 1:
			missing = "the groups of brokers " + wording.IDs(g.Unanswered) + " are missing"
		case g.Incomplete:
			missing = "the groups of an unavailable coordinator are missing"
		}
		return cl.groupStates(c, g)
	})
	return all, missing, err
}

// Group returns one group.
func (cl *Client) Group(name string) (GroupState, error) {
	return invoke(cl, Target{Name: "getGroup", group: name}, func(c *Operation) (GroupState, error) {
		if _, _, err := c.FindGroup(name); err != nil {
			return GroupState{}, err
		}
		all, err := cl.groupStates(c, cl.k.Groups.Newest.Load())
		if err != nil {
			return GroupState{}, err
		}
		return all[0], nil
	})
}

// groupStates describes groups with their lag. It requests the end offsets after the committed ones, so that no group appears to be
// ahead of a log.
func (cl *Client) groupStates(c *Operation, g *sampler.Groups) (all []GroupState, _ error) {
	reported := cl.k.ReportedWaits(c, g)

	var topics []string
	for _, s := range g.Groups {
		topics = append(topics, s.Topics()...)
	}
	slices.Sort(topics)
	e, err := cl.k.LoadEnds(c, slices.Compact(topics)...)
	if err != nil {
		return nil, err
	}

	for _, name := range g.Names {
		s := g.Groups[name]
		s.Progress.Report = reported.Groups[name]
		state := GroupState{Problem: cl.groupProblem(s), Report: s.Progress.Report, Group: Group{
			GroupRow: cl.k.GroupRow(s, e), Assignor: s.Assignor, Offsets: OffsetRows(s, e), MemberList: Members(s, e),
		}}

		for i, row := range state.Offsets {
			p := clusterinfo.TopicPartition{Topic: row.Topic, Partition: row.Partition}
			if s.Commits[p].Queue != nil {
				state.Queue = append(state.Queue, QueueRow(p, s.Commits[p]))
			}
			if row.Committed != nil && row.Lag == nil {
				state.Offsets[i].Problem, state.LagUnknown = "The partition is unavailable.", true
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
func (cl *Client) GroupConfigs(group string) (map[string]string, error) {
	return invoke(cl, Target{Name: "getGroupConfigs", group: group}, func(c *Operation) (map[string]string, error) {
		all, err := cl.k.Resources().Configs(c, kmsg.ConfigResourceTypeGroupConfig, group)
		return all[group].Dynamic, err
	})
}

// ChangeGroupConfigs sets and removes configs of a group atomically. The group does not have to exist.
func (cl *Client) ChangeGroupConfigs(group string, in ConfigChange) (jsontype.Done, error) {
	t := Target{Name: "changeGroupConfigs", group: group, topic: in.Set[resources.DeadLetterTopicKey]}
	return invoke(cl, t, func(c *Operation) (jsontype.Done, error) {
		return c.ChangeGroupConfigs(group, in)
	})
}

// DeadLetterWarning is resources.Admin.DeadLetterWarning with the timeout for each request.
func (cl *Client) DeadLetterWarning(topic string, newTopic map[string]string) string {
	return resources.Admin{Kafka: cl.k.Client, Timeout: cl.timeout}.DeadLetterWarning(cl.ctx, topic, nil, newTopic)
}

// PrepareDeadLetterTopic creates a topic that accepts dead letters, or makes an existing one accept them. It fails without a change if
// that would not be enough. The message is empty if there is nothing to do.
func (cl *Client) PrepareDeadLetterTopic(topic string) (jsontype.Done, error) {
	configs := map[string]string{resources.DeadLetterEnableKey: "true"}
	// The first check is of the topic as it is, and the second of the topic as it would be after the change.
	if cl.DeadLetterWarning(topic, nil) == "" {
		return jsontype.Done{}, nil
	}

	if warning := cl.DeadLetterWarning(topic, configs); warning != "" {
		return jsontype.Done{}, &CommandError{Code: failure.CodeInvalid, Message: warning + " Nothing was changed."}
	}

	if _, err := cl.Topic(topic); err == nil {
		return cl.ChangeTopicConfigs(topic, ConfigChange{Set: configs})
	}
	configs["cleanup.policy"] = "delete" // the brokers' default may be compaction
	return cl.CreateTopic(resources.NewTopic{Name: topic, Configs: configs})
}

// ResetGroup changes the offsets of a group without members. Partitions can fail individually.
func (cl *Client) ResetGroup(group string, in Reset) (ResetResult, error) {
	return invoke(cl, Target{Name: "resetGroup", group: group}, func(c *Operation) (ResetResult, error) {
		if in.FromGroup != "" {
			g, err := cl.loadGroups(c, group, in.FromGroup)
			if err != nil {
				return ResetResult{}, err
			}
			// Without a scope, the reset covers the partitions of the source group, except those of its repartition topics.
			if source := g.Get(in.FromGroup); source != nil && len(in.Scope) == 0 {
				for p := range source.Commits {
					if !source.Topology.Repartitions(p.Topic) {
						in.Scope = append(in.Scope, TopicPartitions{Topic: p.Topic, Partitions: []int32{p.Partition}})
					}
				}
			}
		}

		isNew := cl.k.Groups.Newest.Load().Get(group) == nil
		if isNew && in.Skip == nil && len(in.Scope)+len(in.Offsets) == 0 {
			return ResetResult{}, failure.NotFound("Group " + group + " does not exist. To create it, select its topics.")
		}

		result, err := c.ResetGroup(group, in)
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
func (cl *Client) DeleteGroupOffsets(group string, in DeleteOffsets) (DeletedOffsets, error) {
	t := Target{Name: "deleteGroupOffsets", group: group, topic: in.Topic}
	return invoke(cl, t, func(c *Operation) (DeletedOffsets, error) { return c.DeleteGroupOffsets(group, in) })
}

// DeleteGroups deletes groups, which can fail individually. If ifExists is set, missing ones are left out.
func (cl *Client) DeleteGroups(names []string, ifExists bool) (BulkResult, error) {
	return invoke(cl, Target{Name: "deleteGroups"}, func(c *Operation) (BulkResult, error) {
		g, err := cl.loadGroups(c, names...)
		if err != nil {
			return BulkResult{}, err
		}

		names := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return ifExists && g.Get(name) == nil })
		if len(names) == 0 {
			return BulkResult{}, nil
		}
		return c.DeleteGroups(DeleteGroups{Groups: names})
	})
}
