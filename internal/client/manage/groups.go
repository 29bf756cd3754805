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
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/health"
)

// FindGroup returns the current state of a group, and the offsets needed to compute its lag.
func (c *Operation) FindGroup(name string) (*sampler.Group, *sampler.Ends, error) {
	g, e, err := c.LatestGroups()
	if err != nil {
		return nil, nil, err
	}

	s := c.Cluster.CurrentGroups(c, g, name).Get(name)
	if s == nil {
		message := "Group not found: " + wording.Clip(name, 200) + "."
		return nil, nil, &failure.Error{Status: 404, Code: kerr.GroupIDNotFound.Message, Message: message}
	}
	return s, e, nil
}

// OffsetRows returns a row for each partition that is assigned to a member or has a
// committed offset. The late partitions come first.
func OffsetRows(s *sampler.Group, e *sampler.Ends) []GroupOffset {
	owner := map[clusterinfo.TopicPartition]sampler.Member{}
	partitions := map[clusterinfo.TopicPartition]bool{}
	for _, m := range s.Members {
		const maxRepeated = 300 // a client chooses these IDs, and each of its rows has them
		m.ID, m.ClientID = wording.Clip(m.ID, maxRepeated), wording.Clip(m.ClientID, maxRepeated)
		for _, p := range m.Assigned {
			owner[p] = m
			partitions[p] = true
		}
	}

	for p := range s.Commits {
		partitions[p] = true
	}
	all := make([]clusterinfo.TopicPartition, 0, len(partitions))
	for p := range partitions {
		all = append(all, p)
	}
	slices.SortFunc(all, clusterinfo.ComparePartitions)

	waits := map[clusterinfo.TopicPartition]health.Wait{}
	for _, w := range s.Progress.Report.Waits {
		if !w.Unconfirmed {
			waits[clusterinfo.TopicPartition{Topic: w.Topic, Partition: w.Partition}] = w
		}
	}

	var first, rows []GroupOffset
	for _, p := range all {
		ends := e.Get(p.Topic, p.Partition)
		row := GroupOffset{Topic: p.Topic, Partition: p.Partition, Start: jsontype.Int64(ends.Start), End: jsontype.Int64(ends.End), In: ends.In}
		if m, ok := owner[p]; ok {
			row.Member, row.ClientID, row.Host = m.ID, m.ClientID, m.Host
		}

		if commit, ok := s.Commits[p]; ok {
			at := jsontype.Int64(commit.Offset)
			row.Committed, row.Metadata, row.Out = &at, wording.Clip(commit.Metadata, 200), commit.Out
			if lag, ok := commit.Lag(ends); ok {
				v := jsontype.Int64(lag)
				row.Lag = &v
			}
			if commit.Out > 0 && ends.End >= 0 && e.SampledBefore(s.At) { // a group that keeps up commits past the sampled end
				ends.End = max(ends.End, commit.Offset)
				row.End = jsontype.Int64(ends.End)
			}
			row.Problem = offsetProblem(ends, commit.Offset)
		}

		row.Wait, row.Late = waitMillis(waits[p].Duration), s.Progress.Report.Exceeds(waits[p])
		row.Stopped = waits[p].Stopped > 0
		if row.Late {
			first = append(first, row)
		} else {
			rows = append(rows, row)
		}
	}
	return append(first, rows...)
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
func offsetProblem(e sampler.PartitionEnds, committed int64) string {
	switch {
	case e.Start >= 0 && committed < e.Start:
		return fmt.Sprintf("The committed offset is below the log start offset: %s deleted before being consumed.",
			wording.Count(int(e.Start-committed), "record"))
	case e.End >= 0 && committed > e.End:
		return "The committed offset is beyond the log end offset. The topic was recreated, or the leader lost records."
	}
	return ""
}

// Members returns the members of a group, with their assignments and lag.
func Members(s *sampler.Group, e *sampler.Ends) []Member {
	var all []Member
	for _, m := range s.Members {
		v := Member{ID: m.ID, InstanceID: m.Instance, ClientID: m.ClientID, Host: m.Host, Rack: m.Rack, Partitions: len(m.Assigned),
			Epoch: m.Epoch, Subscribed: m.Subscribed, WaitsFor: waitingViews(s, m), Lag: -1}
		for _, p := range m.Assigned {
			if n := len(v.Assignment); n == 0 || v.Assignment[n-1].Topic != p.Topic {
				v.Assignment = append(v.Assignment, TopicPartitions{Topic: p.Topic})
			}

			last := &v.Assignment[len(v.Assignment)-1]
			last.Partitions = append(last.Partitions, p.Partition)
			if commit, ok := s.Commits[p]; ok {
				if lag, known := commit.Lag(e.Get(p.Topic, p.Partition)); known {
					v.Lag = max(v.Lag, 0) + jsontype.Int64(lag) // the first known lag replaces the -1
				}
			}
		}
		all = append(all, v)
	}
	return all
}

// ChangeGroupConfigs sets and removes configs of a group atomically. The group does not have to exist.
func (c *Operation) ChangeGroupConfigs(group string, in ConfigChange) (jsontype.Done, error) {
	if err := CheckConfigChange(in); err != nil {
		return jsontype.Done{}, err
	}
	if _, err := c.Cluster.AlterConfigs(c, kmsg.ConfigResourceTypeGroupConfig, group, in, c.DryRun); err != nil {
		return jsontype.Done{}, err
	}

	line := c.Cluster.BrolgaCommand("group", "alter").On(group).addMap("--set", in.Set)
	line.AddIf(len(in.Unset) > 0, "--unset", strings.Join(in.Unset, ","))
	done := jsontype.Done{DryRun: c.DryRun, Command: line.String(), Message: "The configs of group " + group + " will be changed."}
	if !c.DryRun {
		done.Message = "The configs of group " + group + " were changed."
		c.LogChange(history.Event{Group: group, Sentence: done.Message})
	}
	return done, nil
}

// NonEmptyGroup returns the error for an operation that requires a group without active members.
func NonEmptyGroup(s *sampler.Group) error {
	members := "members" // their number may be hidden
	if s.MemberCount() > 0 {
		members = wording.Count(s.MemberCount(), "member")
	}
	return &failure.Error{Status: 409, Code: kerr.NonEmptyGroup.Message,
		Message: fmt.Sprintf("Group %s has %s.", s.Name, members),
		Hint:    "Stop the consumers first. Their next commit would overwrite the change."}
}

// DeleteGroupOffsets deletes a group's committed offsets in one topic. Partitions can fail individually.
func (c *Operation) DeleteGroupOffsets(group string, in DeleteOffsets) (DeletedOffsets, error) {
	k := c.Cluster
	s, _, err := c.FindGroup(group)
	if err != nil {
		return DeletedOffsets{}, err
	}

	if s.Kind == sampler.KindShare && len(in.Partitions) > 0 {
		return DeletedOffsets{}, failure.Invalid("partitions", "The offsets of a share group can only be deleted for a whole topic.")
	}

	set := kadm.TopicsSet{}
	for p := range s.Commits {
		if p.Topic == in.Topic && (len(in.Partitions) == 0 || slices.Contains(in.Partitions, p.Partition)) {
			set.Add(p.Topic, p.Partition)
		}
	}
	if len(set) == 0 {
		return DeletedOffsets{}, failure.Invalid("topic", "The group has no committed offsets for these partitions.")
	}

	result := DeletedOffsets{Done: jsontype.Done{DryRun: c.DryRun,
		Command: k.BrolgaCommand("group", "delete-offsets").On(s.Name).Add("--topic", topicScope(in.Topic, in.Partitions), "--yes").String()}}
	if c.DryRun {
		result.Message = fmt.Sprintf("%s will be removed.", wording.Count(len(set[in.Topic]), "committed offset"))
		for _, p := range slices.Sorted(maps.Keys(set[in.Topic])) {
			result.Partitions = append(result.Partitions, PartitionResult{Topic: in.Topic, Partition: p, OK: true})
		}
		return result, nil
	}

	responses, err := k.deleteOffsets(c, s, in.Topic, set)
	if err != nil {
		return DeletedOffsets{}, err
	}

	removed := 0
	for _, p := range slices.Sorted(maps.Keys(set[in.Topic])) {
		row := PartitionResult{Topic: in.Topic, Partition: p, OK: true}
		if err := responses[p]; err != nil {
			f, _ := failure.Explain(err)
			row.OK, row.Problem = false, f.Message
		} else {
			removed++
		}
		result.Partitions = append(result.Partitions, row)
	}

	result.Message = fmt.Sprintf("%s of %s removed.", wording.Count(removed, "committed offset"), s.Name)
	c.LogChange(history.Event{Group: s.Name, Topic: in.Topic, Sentence: result.Message})
	k.AwaitRefresh(c, k.Groups)
	return result, nil
}

// waitingViews returns the partitions that a member is waiting for, and their current owners.
func waitingViews(s *sampler.Group, m sampler.Member) []Waiting {
	var all []Waiting
	for _, w := range s.WaitsFor(m) {
		all = append(all, Waiting{Topic: w.Topic, Partition: w.Partition, Holder: w.Holder})
	}
	return all
}

// setOffsets sets the committed offsets of an empty group, or the start offsets of an empty share group. It returns the
// per-partition errors.
func (k *Manager) setOffsets(ctx context.Context, s *sampler.Group, offsets kadm.Offsets) (map[clusterinfo.TopicPartition]error, error) {
	failed := map[clusterinfo.TopicPartition]error{}
	if s.Kind == sampler.KindShare {
		responses, err := k.Admin.AlterShareGroupOffsets(ctx, s.Name, offsets)
		for topic, partitions := range responses {
			for partition, o := range partitions {
				if o != nil {
					failed[clusterinfo.TopicPartition{Topic: topic, Partition: partition}] = o
				}
			}
		}
		return failed, err
	}

	responses, err := k.Admin.CommitOffsets(ctx, s.Name, offsets)
	responses.EachError(func(o kadm.OffsetResponse) {
		failed[clusterinfo.TopicPartition{Topic: o.Topic, Partition: o.Partition}] = o.Err
	})
	return failed, err
}

// deleteOffsets deletes a group's offsets for some partitions of a topic. For a share group, it deletes the offsets of
// the whole topic, because the protocol offers nothing finer.
func (k *Manager) deleteOffsets(ctx context.Context, s *sampler.Group, topic string, set kadm.TopicsSet) (map[int32]error, error) {
	if s.Kind == sampler.KindShare {
		responses, err := k.Admin.DeleteShareGroupOffsets(ctx, s.Name, topic)
		failed := map[int32]error{}
		for partition := range set[topic] {
			failed[partition] = responses[topic]
		}
		return failed, err
	}
	responses, err := k.Admin.DeleteOffsets(ctx, s.Name, set)
	return responses[topic], err
}

// LatestGroups returns the groups, and the offsets needed to compute their lag.
func (c *Operation) LatestGroups() (*sampler.Groups, *sampler.Ends, error) {
	k := c.Cluster
	k.AwaitSamples(c)
	g := k.Groups.Fresh(c, k.Now, sampler.LiveAge)
	if g == nil {
		if err := k.Groups.Problem(); err != nil {
			return nil, nil, err
		}
		return nil, nil, c.NoResponseYet()
	}
	return g, k.Ends.Newest.Load(), nil
}

// NoResponseYet returns the error used until the cluster has responded for the first time.
func (c *Operation) NoResponseYet() error {
	return &failure.Error{Status: 503, Code: failure.CodeOffline, Message: "The cluster has not responded " +
		"yet.", Hint: "Try again in a moment."}
}

// GroupRow summarizes a group, with its lag behind the end offsets e.
func (k *Manager) GroupRow(s *sampler.Group, e *sampler.Ends) GroupRow {
	return GroupRow{Name: s.Name, Type: s.Kind, State: s.State, Protocol: s.ProtocolType, Coordinator: s.Coordinator,
		Members: s.MemberCount(), Topics: len(s.Topics()), Lag: jsontype.Int64(s.Lag(e, "")), Trend: s.Trend(""),
		Wait: waitMillis(s.Wait("")), Finding: k.GroupFinding(s, "")}
}

// GroupFinding returns the phrase for a group's warning in one topic, or in all topics if topic is empty.
func (k *Manager) GroupFinding(s *sampler.Group, topic string) string {
	name, phrase := s.Progress.Report.Restrict(func(t string) bool { return topic == "" || t == topic }).Problem()
	if name != "" && name.Severity() == health.Notice {
		phrase = ""
	}

	if s.Kind == sampler.KindShare && s.Dropping(topic) {
		phrase = cmp.Or(phrase, health.DroppedPhrase)
	}

	// A transaction names its partitions as topic-partition, and the topic may contain hyphens too.
	inTopic := func(partition string) bool {
		return topic == "" || partition[:strings.LastIndexByte(partition, '-')] == topic
	}
	for _, b := range BlockingTransactions(k, s) {
		if slices.ContainsFunc(b.Partitions, inTopic) {
			return cmp.Or(phrase, health.BlockedPhrase)
		}
	}
	return phrase
}

// BlockingTransactions returns the transactions that block a group.
func BlockingTransactions(k *Manager, s *sampler.Group) []health.BlockedGroup {
	all := k.Blocked.Newest.Load()
	if all == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(all.Groups), func(b health.BlockedGroup) bool { return b.Group != s.Name })
}

// QueueRow returns the counts that the leader of a share partition has reported.
func QueueRow(p clusterinfo.TopicPartition, c sampler.Commit) QueuePartition {
	row := QueuePartition{Topic: p.Topic, Partition: p.Partition}
	if q := c.Queue; q != nil {
		row.Ready, row.Held = new(jsontype.Int64(q.Ready)), new(jsontype.Int64(q.InFlight))
		row.Waiting, row.Estimated = new(jsontype.Int64(q.Retrying+q.Delayed)), q.Estimated
		row.DeadLettered, row.Dropped = (*jsontype.Int64)(q.DeadLettered), (*jsontype.Int64)(q.Dropped)
	}
	return row
}

// DeleteGroups deletes several groups and continues past those that cannot be deleted. A dry run reports which
// deletions would fail.
func (c *Operation) DeleteGroups(in DeleteGroups) (BulkResult, error) {
	k := c.Cluster
	const maxGroups = 5000
	names := slices.Compact(slices.Sorted(slices.Values(in.Groups)))
	if len(names) == 0 || len(names) > maxGroups {
		return BulkResult{}, failure.Invalid("groups", fmt.Sprintf("Select between 1 and %d groups.", maxGroups))
	}

	g, _, err := c.LatestGroups()
	if err != nil {
		return BulkResult{}, err
	}
	g = k.CurrentGroups(c, g, names...)

	problems := map[string]error{}
	var free []string
	for _, name := range names {
		switch s := g.Get(name); {
		case s == nil:
			problems[name] = failure.NotFound("Group not found.")
		case s.MemberCount() != 0:
			problems[name] = NonEmptyGroup(s)
		default:
			free = append(free, name)
		}
	}

	if !c.DryRun && len(free) > 0 {
		if err := c.removeGroups(free, problems); err != nil {
			return BulkResult{}, err
		}
	}

	result := BulkResult{Done: jsontype.Done{DryRun: c.DryRun}}
	if len(free) > 0 { // the command deletes nothing if one group has members
		result.Command = k.BrolgaCommand("group", "delete").On(free...).Add("--yes").String()
	}
	for _, name := range names {
		item := ItemResult{Name: name, OK: problems[name] == nil}
		if !item.OK {
			item.Problem = c.itemProblem(name, problems[name])
		}
		result.Results = append(result.Results, item)
	}
	result.Message = BulkMessage(c.DryRun, "group", "deleted", len(names), len(problems))
	return result, nil
}

// removeGroups deletes groups with one request per coordinator and records the failures in problems.
func (c *Operation) removeGroups(names []string, problems map[string]error) error {
	k := c.Cluster
	responses, err := k.Admin.DeleteGroups(c, names...)
	if err != nil && len(responses) == 0 {
		return err
	}

	var removed []string
	for _, name := range names {
		switch r, ok := responses[name]; {
		case !ok && err != nil:
			problems[name] = err
		case !ok:
			problems[name] = failure.NotFound("The cluster returned no result for this group.")
		case r.Err != nil:
			problems[name] = failure.WithMessage(r.Err, r.ErrMessage)
		default:
			removed = append(removed, name)
		}
	}

	if len(removed) > 0 {
		c.LogObservedChange(history.GroupDeleted, deletedSentence("Group", removed), removed...)
		k.AwaitRefresh(c, k.Groups)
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
func BulkMessage(dryRun bool, thing, verb string, all, failed int) string {
	done := all - failed
	word, rest := "were", "failed"
	if done == 1 {
		word = "was"
	}
	if dryRun {
		word, rest = "will be", "will be skipped"
	}

	text := fmt.Sprintf("%s %s %s.", wording.Count(done, thing), word, verb)
	if failed > 0 {
		text += fmt.Sprintf(" %s %s.", wording.Count(failed, thing), rest)
	}
	return text
}
