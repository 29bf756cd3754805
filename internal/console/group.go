package console

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/clusterinfo"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/monitor/history"
	"github.com/brolga-io/brolga/internal/monitor/sampler"
	"github.com/brolga-io/brolga/internal/wording"
)

// findGroup returns the current state of a group, and the offsets needed to compute its lag.
func (c *operation) findGroup(name string) (*sampler.Group, *sampler.Ends, error) {
	g, e, err := c.latestGroups()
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

func (c *call) group() (view.Group, error) {
	k := c.k
	s, e, err := c.findGroup(c.pathValue("group"))
	if err != nil {
		return view.Group{}, err
	}
	v := view.Group{GroupRow: k.groupRow(s, e), Assignor: s.Assignor, Epoch: s.Epoch,
		Out: s.Out(), AsOf: jsontype.Millis(s.At.UnixMilli())}
	v.Offsets = c.groupOffsets(k, s, e)
	v.MemberList = memberViews(s, e)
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
	if drain := s.Progress.CatchUp; v.Lag > 0 && drain > 0 {
		v.DrainMs = new(jsontype.Millis(drain.Milliseconds()))
	}
	v.History = c.groupCharts(k, time.Hour, s.Name)[s.Name].Lag
	markGroup(k.Freshness(), s, &v)
	v.Why = explainLag(k, s, e, blockingTransactions(c.Cluster, s), &v)
	return v, nil
}

// maxTimedPartitions is the maximum number of a group's partitions for which the age of the
// next record is determined.
const maxTimedPartitions = 200

// offsetRows returns a row for each partition that is assigned to a member or has a
// committed offset.
func offsetRows(s *sampler.Group, e *sampler.Ends) []view.GroupOffset {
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
	stuck := map[clusterinfo.TopicPartition]bool{}
	for _, p := range s.Progress.Problems.Stuck {
		stuck[clusterinfo.TopicPartition{Topic: p.Topic, Partition: p.Partition}] = true
	}
	var first, rows []view.GroupOffset
	for _, p := range all {
		ends := e.Get(p.Topic, p.Partition)
		row := view.GroupOffset{Topic: p.Topic, Partition: p.Partition, Start: jsontype.Int64(ends.Start), End: jsontype.Int64(ends.End), In: ends.In}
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
		if row.Stuck = stuck[p]; row.Stuck {
			first = append(first, row)
		} else {
			rows = append(rows, row)
		}
	}
	return append(first, rows...)
}

// groupOffsets is offsetRows with the age of the next record in each partition.
func (c *call) groupOffsets(k *cluster, s *sampler.Group, e *sampler.Ends) []view.GroupOffset {
	rows := offsetRows(s, e)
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

func memberViews(s *sampler.Group, e *sampler.Ends) []view.Member {
	var all []view.Member
	for _, m := range s.Members {
		v := view.Member{ID: m.ID, InstanceID: m.Instance, ClientID: m.ClientID, Host: m.Host, Rack: m.Rack, Partitions: len(m.Assigned),
			Epoch: m.Epoch, Subscribed: m.Subscribed, WaitsFor: waitingViews(s, m)}
		for _, p := range m.Assigned {
			if n := len(v.Assignment); n == 0 || v.Assignment[n-1].Topic != p.Topic {
				v.Assignment = append(v.Assignment, view.TopicPartitions{Topic: p.Topic})
			}
			last := &v.Assignment[len(v.Assignment)-1]
			last.Partitions = append(last.Partitions, p.Partition)
			if commit, ok := s.Commits[p]; ok {
				lag, _ := commit.Lag(e.Get(p.Topic, p.Partition))
				v.Lag += jsontype.Int64(lag)
			}
		}
		all = append(all, v)
	}
	return all
}

func (c *call) deleteGroup() (jsontype.Done, error) {
	k := c.k
	s, _, err := c.findGroup(c.pathValue("group"))
	if err != nil {
		return jsontype.Done{}, err
	}
	done := jsontype.Done{DryRun: c.dryRun, Command: k.brolgaCommand("group", "delete").on(s.Name).add("--yes").String(),
		Message: fmt.Sprintf("Group %s was deleted.", s.Name)}
	if len(s.Members) > 0 {
		return jsontype.Done{}, nonEmptyGroup(s)
	}
	if c.dryRun {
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
	c.logObservedChange(history.GroupDeleted, done.Message, s.Name)
	k.AwaitRefresh(c, k.Groups)
	return done, nil
}

// nonEmptyGroup returns the error for an operation that requires a group without active members.
func nonEmptyGroup(s *sampler.Group) error {
	return &failure.Error{Status: 409, Code: kerr.NonEmptyGroup.Message,
		Message: fmt.Sprintf("Group %s has %s.", s.Name, wording.Count(len(s.Members), "member")),
		Hint:    "Stop the consumers first. Their next commit would overwrite the change."}
}

func (c *operation) deleteGroupOffsets(group string, in view.DeleteOffsets) (view.DeletedOffsets, error) {
	k := c.Cluster
	s, _, err := c.findGroup(group)
	if err != nil {
		return view.DeletedOffsets{}, err
	}
	if s.Kind == sampler.KindShare && len(in.Partitions) > 0 {
		return view.DeletedOffsets{}, failure.Invalid("partitions", "The offsets of a share group can only be deleted for a whole topic.")
	}
	set := kadm.TopicsSet{}
	for p := range s.Commits {
		if p.Topic == in.Topic && (len(in.Partitions) == 0 || slices.Contains(in.Partitions, p.Partition)) {
			set.Add(p.Topic, p.Partition)
		}
	}
	if len(set) == 0 {
		return view.DeletedOffsets{}, failure.Invalid("topic", "The group has no committed offsets for these partitions.")
	}
	result := view.DeletedOffsets{Done: jsontype.Done{DryRun: c.dryRun,
		Command: k.brolgaCommand("group", "delete-offsets").on(s.Name).add("--topic", topicScope(in.Topic, in.Partitions), "--yes").String()}}
	if c.dryRun {
		result.Message = fmt.Sprintf("%s will be removed.", wording.Count(len(set[in.Topic]), "committed offset"))
		for _, p := range slices.Sorted(maps.Keys(set[in.Topic])) {
			result.Partitions = append(result.Partitions, view.PartitionResult{Topic: in.Topic, Partition: p, OK: true})
		}
		return result, nil
	}
	responses, err := k.deleteOffsets(c, s, in.Topic, set)
	if err != nil {
		return view.DeletedOffsets{}, err
	}
	removed := 0
	for _, p := range slices.Sorted(maps.Keys(set[in.Topic])) {
		row := view.PartitionResult{Topic: in.Topic, Partition: p, OK: true}
		if err := responses[p]; err != nil {
			f, _ := failure.Explain(err)
			row.OK, row.Problem = false, f.Message
		} else {
			removed++
		}
		result.Partitions = append(result.Partitions, row)
	}
	result.Message = fmt.Sprintf("%s of %s removed.", wording.Count(removed, "committed offset"), s.Name)
	c.logChange(history.Event{Group: s.Name, Topic: in.Topic, Sentence: result.Message})
	k.AwaitRefresh(c, k.Groups)
	return result, nil
}
