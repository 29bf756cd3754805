package manage

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/health"
)

// FindGroup returns the current state of a group, and the offsets needed to compute its lag.
func (op *Operation) FindGroup(name string) (*sampler.Group, *sampler.Ends, error) {
	groups, ends, err := op.LatestGroups()
	if err != nil {
		return nil, nil, err
	}

	group := op.Manager.CurrentGroups(op, groups, name).Get(name)
	if group == nil {
		return nil, nil, groupNotFound(name)
	}
	return group, ends, nil
}

func groupNotFound(name string) error {
	return &failure.Error{Status: 404, Code: kerr.GroupIDNotFound.Message, Message: "Group not found: " + wording.Clip(name, 200) + "."}
}

// OffsetRows returns a row for each partition that is assigned to a member or has a
// committed offset. The late partitions come first.
func OffsetRows(group *sampler.Group, ends *sampler.Ends) []GroupOffset {
	owner := map[clusterinfo.TopicPartition]sampler.Member{}
	partitions := map[clusterinfo.TopicPartition]bool{}
	for _, member := range group.Members {
		const maxRepeated = 300 // a client chooses these IDs, and each of its rows has them
		member.ID, member.ClientID = wording.Clip(member.ID, maxRepeated), wording.Clip(member.ClientID, maxRepeated)
		for _, p := range member.Assigned {
			owner[p] = member
			partitions[p] = true
		}
	}

	for p := range group.Commits {
		partitions[p] = true
	}

	waits := map[clusterinfo.TopicPartition]health.Wait{}
	for _, w := range group.Progress.Report.Waits {
		if !w.Unconfirmed {
			waits[clusterinfo.TopicPartition{Topic: w.Topic, Partition: w.Partition}] = w
		}
	}

	var late, rows []GroupOffset
	for _, p := range clusterinfo.SortedPartitions(partitions) {
		offsets := ends.Get(p.Topic, p.Partition)
		row := GroupOffset{
			Topic: p.Topic, Partition: p.Partition, Start: jsontype.Int64(offsets.Start), End: jsontype.Int64(offsets.End), In: offsets.In,
		}
		if member, ok := owner[p]; ok {
			row.Member, row.ClientID, row.Host = member.ID, member.ClientID, member.Host
		}

		if commit, ok := group.Commits[p]; ok {
			row.Committed = new(jsontype.Int64(commit.Offset))
			row.Metadata = wording.Clip(commit.Metadata, 200)
			row.Out = commit.Out
			if lag, ok := commit.Lag(offsets); ok {
				row.Lag = new(jsontype.Int64(lag))
			}
			if commit.Out > 0 && offsets.End >= 0 && ends.SampledBefore(group.At) { // a group that keeps up commits past the sampled end
				offsets.End = max(offsets.End, commit.Offset)
				row.End = jsontype.Int64(offsets.End)
			}
			row.Problem = offsetProblem(offsets, commit.Offset)
		}

		row.Wait = waitMillis(waits[p].Duration)
		row.Late = group.Progress.Report.Exceeds(waits[p])
		row.Stopped = waits[p].Stopped > 0
		if row.Late {
			late = append(late, row)
		} else {
			rows = append(rows, row)
		}
	}
	return append(late, rows...)
}

// waitMillis returns nil for no wait.
func waitMillis(d time.Duration) *jsontype.Millis {
	if d == 0 {
		return nil
	}
	return new(jsontype.Millis(d.Milliseconds()))
}

// OvertakenRemedy returns health.OvertakenRemedy if one of a group's committed offsets is below the log start offset, and otherwise "".
func OvertakenRemedy(g GroupRow, offsets []GroupOffset) string {
	overtaken := func(o GroupOffset) bool { return o.Committed != nil && *o.Committed < o.Start }
	if g.Type == sampler.KindShare || !slices.ContainsFunc(offsets, overtaken) {
		return ""
	}
	return health.OvertakenRemedy(g.Name)
}

// offsetProblem explains a committed offset that is outside the log, and otherwise returns "".
func offsetProblem(ends sampler.PartitionEnds, committed int64) string {
	switch {
	case ends.Start >= 0 && committed < ends.Start:
		return fmt.Sprintf("The committed offset is below the log start offset: %s deleted before being consumed.",
			wording.Count(int(ends.Start-committed), "record"))
	case ends.End >= 0 && committed > ends.End:
		return "The committed offset is beyond the log end offset. The topic was recreated, or the leader lost records."
	}
	return ""
}

// Members returns the members of a group, with their assignments and lag.
func Members(group *sampler.Group, ends *sampler.Ends) []Member {
	var all []Member
	for _, member := range group.Members {
		view := Member{
			ID: member.ID, InstanceID: member.Instance, ClientID: member.ClientID, Host: member.Host, Rack: member.Rack,
			Partitions: len(member.Assigned), Epoch: member.Epoch, Subscribed: member.Subscribed, WaitsFor: waitingViews(group, member), Lag: -1,
		}
		for _, p := range member.Assigned {
			if n := len(view.Assignment); n == 0 || view.Assignment[n-1].Topic != p.Topic {
				view.Assignment = append(view.Assignment, TopicPartitions{Topic: p.Topic})
			}
			last := &view.Assignment[len(view.Assignment)-1]
			last.Partitions = append(last.Partitions, p.Partition)

			if commit, ok := group.Commits[p]; ok {
				if lag, known := commit.Lag(ends.Get(p.Topic, p.Partition)); known {
					view.Lag = max(view.Lag, 0) + jsontype.Int64(lag) // the first known lag replaces the -1
				}
			}
		}
		all = append(all, view)
	}
	return all
}

// NonEmptyGroup returns the error for an operation that requires a group without active members.
func NonEmptyGroup(group *sampler.Group) error {
	members := "members" // their number may be hidden
	if group.MemberCount() > 0 {
		members = wording.Count(group.MemberCount(), "member")
	}
	return &failure.Error{Status: 409, Code: kerr.NonEmptyGroup.Message,
		Message: fmt.Sprintf("Group %s has %s.", group.Name, members),
		Hint:    "Stop the consumers first. Their next commit would overwrite the change."}
}

// DeleteGroupOffsets deletes a group's committed offsets in one topic. Partitions can fail individually.
func (op *Operation) DeleteGroupOffsets(name string, req DeleteOffsets) (DeletedOffsets, error) {
	manager := op.Manager
	manager.AwaitRefresh(op, manager.Groups)
	group, _, err := op.FindGroup(name)
	if err != nil {
		return DeletedOffsets{}, err
	}

	if group.Kind == sampler.KindShare && len(req.Partitions) > 0 {
		return DeletedOffsets{}, failure.Invalid("partitions", "The offsets of a share group can only be deleted for a whole topic.")
	}

	set := kadm.TopicsSet{}
	for p := range group.Commits {
		if p.Topic == req.Topic && (len(req.Partitions) == 0 || slices.Contains(req.Partitions, p.Partition)) {
			set.Add(p.Topic, p.Partition)
		}
	}
	if len(set) == 0 {
		return DeletedOffsets{}, failure.Invalid("topic", "The group has no committed offsets for these partitions.")
	}

	line := manager.BrolgaCommand("group", "delete-offsets").On(group.Name).Add("--topic", topicScope(req.Topic, req.Partitions), "--yes")
	result := DeletedOffsets{Done: jsontype.Done{DryRun: op.DryRun, Command: line.String()}}
	if op.DryRun {
		problem, removable := "", len(set[req.Topic])
		if slices.ContainsFunc(group.Members, func(m sampler.Member) bool { return slices.Contains(m.Subscribed, req.Topic) }) {
			problem, removable = op.itemProblem(group.Name, kerr.GroupSubscribedToTopic), 0
		}
		result.Message = fmt.Sprintf("%s will be removed.", wording.Count(removable, "committed offset"))
		for _, p := range slices.Sorted(maps.Keys(set[req.Topic])) {
			result.Partitions = append(result.Partitions, PartitionResult{Topic: req.Topic, Partition: p, OK: problem == "", Problem: problem})
		}
		return result, nil
	}

	responses, err := manager.deleteOffsets(op, group, req.Topic, set)
	if err != nil {
		return DeletedOffsets{}, err
	}

	removed := 0
	for _, p := range slices.Sorted(maps.Keys(set[req.Topic])) {
		row := PartitionResult{Topic: req.Topic, Partition: p, OK: true}
		if err := responses[p]; err != nil {
			f, _ := failure.Explain(err)
			row.OK, row.Problem = false, f.Message
		} else {
			removed++
		}
		result.Partitions = append(result.Partitions, row)
	}

	result.Message = fmt.Sprintf("%s of %s removed.", wording.Count(removed, "committed offset"), group.Name)
	op.LogChange(history.Event{Group: group.Name, Topic: req.Topic, Sentence: result.Message})
	manager.AwaitRefresh(op, manager.Groups)
	return result, nil
}

// waitingViews returns the partitions that a member is waiting for, and their current owners.
func waitingViews(group *sampler.Group, member sampler.Member) []Waiting {
	var all []Waiting
	for _, w := range group.WaitsFor(member) {
		all = append(all, Waiting{Topic: w.Topic, Partition: w.Partition, Holder: w.Holder})
	}
	return all
}

// setOffsets sets the committed offsets of an empty group, or the start offsets of an empty share group. It returns the
// per-partition errors.
func (m *Manager) setOffsets(
	ctx context.Context, group *sampler.Group, offsets kadm.Offsets,
) (map[clusterinfo.TopicPartition]error, error) {
	failed := map[clusterinfo.TopicPartition]error{}
	if group.Kind == sampler.KindShare {
		responses, err := m.Admin.AlterShareGroupOffsets(ctx, group.Name, offsets)
		for topic, partitions := range responses {
			for partition, problem := range partitions {
				if problem != nil {
					failed[clusterinfo.TopicPartition{Topic: topic, Partition: partition}] = problem
				}
			}
		}
		return failed, err
	}

	responses, err := m.Admin.CommitOffsets(ctx, group.Name, offsets)
	responses.EachError(func(o kadm.OffsetResponse) {
		failed[clusterinfo.TopicPartition{Topic: o.Topic, Partition: o.Partition}] = o.Err
	})
	return failed, err
}

// deleteOffsets deletes a group's offsets for some partitions of a topic. For a share group, it deletes the offsets of
// the whole topic, because the protocol offers nothing finer.
func (m *Manager) deleteOffsets(ctx context.Context, group *sampler.Group, topic string, set kadm.TopicsSet) (map[int32]error, error) {
	if group.Kind == sampler.KindShare {
		responses, err := m.Admin.DeleteShareGroupOffsets(ctx, group.Name, topic)
		failed := map[int32]error{}
		for partition := range set[topic] {
			failed[partition] = responses[topic]
		}
		return failed, err
	}
	responses, err := m.Admin.DeleteOffsets(ctx, group.Name, set)
	return responses[topic], err
}

// LatestGroups returns the groups, and the offsets needed to compute their lag.
func (op *Operation) LatestGroups() (*sampler.Groups, *sampler.Ends, error) {
	manager := op.Manager
	manager.AwaitSamples(op)
	groups := manager.Groups.Fresh(op, manager.Now, sampler.LiveAge)
	if groups == nil {
		if err := manager.Groups.Problem(); err != nil {
			return nil, nil, err
		}
		return nil, nil, op.NoResponseYet()
	}
	return groups, manager.Ends.Newest.Load(), nil
}

// NoResponseYet returns the error used until the cluster has responded for the first time.
func (op *Operation) NoResponseYet() error {
	return &failure.Error{
		Status: 503, Code: failure.CodeOffline, Message: "The cluster has not responded yet.", Hint: "Try again in a moment.",
	}
}

// GroupRow summarizes a group, with its lag behind the given end offsets.
func (m *Manager) GroupRow(group *sampler.Group, ends *sampler.Ends) GroupRow {
	return GroupRow{
		Name: group.Name, Type: group.Kind, State: group.State, Protocol: group.ProtocolType, Coordinator: group.Coordinator,
		Members: group.MemberCount(), Topics: len(group.Topics()), Lag: jsontype.Int64(group.Lag(ends, sampler.AllTopics)),
		Trend: group.Trend(sampler.AllTopics), Wait: waitMillis(group.Wait(sampler.AllTopics)),
		Finding: m.GroupFinding(group, sampler.AllTopics),
	}
}

// GroupFinding returns the phrase for a group's warning in the selected topics.
func (m *Manager) GroupFinding(group *sampler.Group, scope sampler.Scope) string {
	name, phrase := group.Progress.Report.Restrict(scope.Has).Problem()
	if name != "" && name.Severity() == health.Notice {
		phrase = ""
	}

	if group.Kind == sampler.KindShare && group.Dropping(scope) {
		phrase = cmp.Or(phrase, health.DroppedPhrase)
	}
	if group.Failing(scope) {
		phrase = cmp.Or(phrase, health.FailingPhrase)
	}

	// A transaction names its partitions as topic-partition, and the topic may contain hyphens too.
	inTopic := func(partition string) bool {
		return scope.All || partition[:strings.LastIndexByte(partition, '-')] == scope.Topic
	}
	for _, blocked := range BlockingTransactions(m, group) {
		if slices.ContainsFunc(blocked.Partitions, inTopic) {
			return cmp.Or(phrase, health.BlockedPhrase)
		}
	}
	return phrase
}

// BlockingTransactions returns the transactions that block a group.
func BlockingTransactions(m *Manager, group *sampler.Group) []health.BlockedGroup {
	all := m.Blocked.Newest.Load()
	if all == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(all.Groups), func(b health.BlockedGroup) bool { return b.Group != group.Name })
}

// QueueRow returns the counts that the leader of a share partition has reported.
func QueueRow(p clusterinfo.TopicPartition, commit sampler.Commit) QueuePartition {
	row := QueuePartition{Topic: p.Topic, Partition: p.Partition}
	if queue := commit.Queue; queue != nil {
		row.Ready, row.Held = new(jsontype.Int64(queue.Ready)), new(jsontype.Int64(queue.InFlight))
		row.Waiting, row.Estimated = new(jsontype.Int64(queue.Retrying+queue.Delayed+queue.Uncommitted)), queue.Estimated
		row.Blocked, row.BlockingOffset = new(jsontype.Int64(queue.Blocked)), (*jsontype.Int64)(queue.BlockingOffset)
		row.Archiving = jsontype.Int64(queue.Archiving)
		row.DeadLettered, row.Dropped = (*jsontype.Int64)(queue.DeadLettered), (*jsontype.Int64)(queue.Dropped)
		row.Expired, row.Deleted = jsontype.Int64(queue.Expired), jsontype.Int64(queue.Deleted)
	}
	return row
}

// DeleteGroups deletes several groups and continues past those that cannot be deleted. A dry run reports which
// deletions would fail.
func (op *Operation) DeleteGroups(req DeleteGroups) (BulkResult, error) {
	manager := op.Manager
	const maxGroups = 5000
	names := slices.Compact(slices.Sorted(slices.Values(req.Groups)))
	if len(names) == 0 || len(names) > maxGroups {
		return BulkResult{}, failure.Invalid("groups", fmt.Sprintf("Select between 1 and %d groups.", maxGroups))
	}

	manager.AwaitRefresh(op, manager.Groups) // the last sample may lack a new group, or list a member that has left
	groups, _, err := op.LatestGroups()
	if err != nil {
		return BulkResult{}, err
	}
	groups = manager.CurrentGroups(op, groups, names...)

	problems := map[string]error{}
	var deletable []string
	for _, name := range names {
		switch group := groups.Get(name); {
		case group == nil:
			problems[name] = failure.NotFound("Group not found.")
		case group.MemberCount() != 0:
			problems[name] = NonEmptyGroup(group)
		default:
			deletable = append(deletable, name)
		}
	}

	if !op.DryRun && len(deletable) > 0 {
		if err := op.removeGroups(deletable, problems); err != nil {
			return BulkResult{}, err
		}
	}

	result := BulkResult{Done: jsontype.Done{DryRun: op.DryRun}}
	if len(deletable) > 0 { // the command deletes nothing if one group has members
		result.Command = manager.BrolgaCommand("group", "delete").On(deletable...).Add("--yes").String()
	}
	for _, name := range names {
		item := ItemResult{Name: name, OK: problems[name] == nil}
		if !item.OK {
			item.Problem = op.itemProblem(name, problems[name])
		}
		result.Results = append(result.Results, item)
	}
	result.Message = BulkMessage(op.DryRun, "group", "deleted", len(names), len(problems))
	return result, nil
}

// removeGroups deletes groups with one request per coordinator and records the failures in problems.
func (op *Operation) removeGroups(names []string, problems map[string]error) error {
	manager := op.Manager
	responses, err := manager.Admin.DeleteGroups(op, names...)
	if err != nil && len(responses) == 0 {
		return err
	}

	var removed []string
	for _, name := range names {
		switch resp, ok := responses[name]; {
		case !ok && err != nil:
			problems[name] = err
		case !ok:
			problems[name] = failure.NotFound("The cluster returned no result for this group.")
		case resp.Err != nil:
			problems[name] = failure.WithMessage(resp.Err, resp.ErrMessage)
		default:
			removed = append(removed, name)
		}
	}

	if len(removed) > 0 {
		op.LogObservedChange(history.GroupDeleted, deletedSentence("Group", removed), removed...)
		manager.AwaitRefresh(op, manager.Groups)
	}
	return nil
}

// deletedSentence describes the deletion of one or more resources of a type, such as "Topic".
func deletedSentence(resourceType string, names []string) string {
	if len(names) == 1 {
		return fmt.Sprintf("%s %s was deleted.", resourceType, names[0])
	}
	return fmt.Sprintf("%s were deleted: %s.", wording.Count(len(names), strings.ToLower(resourceType)), strings.Join(names, ", "))
}

// BulkMessage summarizes how many items of a bulk operation succeeded and failed.
func BulkMessage(dryRun bool, noun, verb string, all, failed int) string {
	done := all - failed
	auxiliary, failedOutcome := "were", "failed"
	if done == 1 {
		auxiliary = "was"
	}
	if dryRun {
		auxiliary, failedOutcome = "will be", "will be skipped"
	}

	text := fmt.Sprintf("%s %s %s.", wording.Count(done, noun), auxiliary, verb)
	if failed > 0 {
		text += fmt.Sprintf(" %s %s.", wording.Count(failed, noun), failedOutcome)
	}
	return text
}
