package manage

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/client/records"
)

// ResetGroup changes the committed offsets of a group. A dry run only returns the old and
// new ones. The group does not have to exist.
func (op *Operation) ResetGroup(name string, req Reset) (ResetResult, error) {
	manager := op.Manager
	if name == "" {
		return ResetResult{}, failure.Invalid("", "Group name is required.")
	}
	if req.To == ResetSkip {
		return op.skipRecords(name, req.Skip)
	}

	manager.AwaitRefresh(op, manager.Groups, manager.Meta)
	groups, _, err := op.LatestGroups()
	if err != nil {
		return ResetResult{}, err
	}
	group := manager.CurrentGroups(op, groups, name).Get(name)
	if group == nil {
		group = &sampler.Group{Name: name, State: "Empty", Commits: map[clusterinfo.TopicPartition]sampler.Commit{}}
	}
	if err := group.Problem(); err != nil && !failure.Denied(err) {
		return ResetResult{}, err // its offsets may be out of date
	}

	partitions, err := op.resetPartitions(group, req)
	if err != nil {
		return ResetResult{}, err
	}
	r := &reset{
		op: op, manager: manager, group: group, req: req, partitions: partitions, effects: map[clusterinfo.TopicPartition]resetEffect{},
	}
	if err := r.findOffsets(); err != nil {
		return ResetResult{}, err
	}

	// A dry run also works for a group that has members, and says in Blocked why the reset would fail.
	result := r.result()
	result.Blocked = r.movedOn()
	if group.MemberCount() != 0 {
		busy := NonEmptyGroup(group).(*failure.Error)
		result.Blocked = busy.Message + " " + busy.Hint
	}
	switch {
	case op.DryRun:
		return result, nil
	case group.MemberCount() != 0:
		return ResetResult{}, NonEmptyGroup(group)
	case result.Blocked != "":
		return ResetResult{}, failure.Invalid("offsets", result.Blocked)
	}

	err = r.commit(&result)
	return result, err
}

// reset is a reset in progress.
type reset struct {
	op         *Operation
	manager    *Manager
	group      *sampler.Group
	req        Reset
	partitions []clusterinfo.TopicPartition
	bounds     map[clusterinfo.TopicPartition]clusterinfo.Bounds
	after      map[clusterinfo.TopicPartition]int64 // the new offsets; a partition without one is left unchanged
	notes      map[clusterinfo.TopicPartition]string
	effects    map[clusterinfo.TopicPartition]resetEffect
}

// resetEffect counts the records of a partition that a reset skips, and those that it makes the group consume again.
type resetEffect struct{ skipped, repeated jsontype.Int64 }

// resetPartitions returns the partitions whose offsets will change.
func (op *Operation) resetPartitions(group *sampler.Group, req Reset) ([]clusterinfo.TopicPartition, error) {
	meta, err := op.Manager.Metadata(op)
	if err != nil {
		return nil, err
	}

	scope := req.Scope
	if req.To == ResetPlan {
		scope = nil
		for _, o := range req.Offsets {
			scope = append(scope, TopicPartitions{Topic: o.Topic, Partitions: []int32{o.Partition}})
		}
		if len(scope) == 0 {
			return nil, failure.Invalid("offsets", "The plan is empty.")
		}
	}

	selected := map[clusterinfo.TopicPartition]bool{}
	if len(scope) == 0 {
		for p := range group.Commits {
			// Rewinding a repartition topic together with its source would process records twice.
			if !group.Topology.Repartitions(p.Topic) {
				selected[p] = true
			}
		}
		if len(selected) == 0 {
			return nil, failure.Invalid("scope", "The group has no committed offsets. Select the topics to reset.")
		}
	}

	for _, part := range scope {
		t, err := meta.Topic(part.Topic)
		if err != nil {
			return nil, err
		}
		chosen, err := records.ChoosePartitions(t, part.Partitions)
		if err != nil {
			return nil, err
		}
		for _, p := range chosen {
			selected[clusterinfo.TopicPartition{Topic: t.Name, Partition: p}] = true
		}
	}
	return slices.SortedFunc(maps.Keys(selected), clusterinfo.ComparePartitions), nil
}

// findOffsets determines the new offsets.
func (r *reset) findOffsets() error {
	r.after = map[clusterinfo.TopicPartition]int64{}
	r.notes = map[clusterinfo.TopicPartition]string{}
	r.bounds = map[clusterinfo.TopicPartition]clusterinfo.Bounds{}

	starts, ends := r.listOffsets(clusterinfo.AtStart), r.listOffsets(clusterinfo.AtEnd)
	for _, p := range r.partitions {
		for _, listed := range []clusterinfo.ListedOffset{starts[p], ends[p]} {
			if listed.Err != nil {
				return failure.OfPartition(p.Topic, p.Partition, listed.Err)
			}
		}
		r.bounds[p] = clusterinfo.Bounds{Start: starts[p].Offset, End: ends[p].Offset}
	}

	want, err := r.targetOffsets()
	if err != nil {
		return err
	}
	for _, p := range r.partitions {
		offset, ok := want[p]
		if !ok {
			continue
		}
		if inside := records.Clamp(offset, r.bounds[p]); inside != offset {
			r.notes[p] = fmt.Sprintf("Offset %d is out of range, so the nearest valid offset is used.", offset)
			offset = inside
		}
		r.after[p] = offset
	}
	return nil
}

// listOffsets looks up a timestamp, or clusterinfo.AtStart or AtEnd, in each partition of the reset.
func (r *reset) listOffsets(timestamp int64) map[clusterinfo.TopicPartition]clusterinfo.ListedOffset {
	want := map[clusterinfo.TopicPartition]int64{}
	for _, p := range r.partitions {
		want[p] = timestamp
	}
	return r.manager.ListOffsets(r.op, readUncommitted, want)
}

// targetOffsets returns the requested offsets, which may be outside the log.
func (r *reset) targetOffsets() (map[clusterinfo.TopicPartition]int64, error) {
	req := r.req
	switch req.To {
	case ResetEarliest:
		return r.forEach(func(p clusterinfo.TopicPartition) int64 { return r.bounds[p].Start }), nil
	case ResetLatest:
		return r.forEach(func(p clusterinfo.TopicPartition) int64 { return r.bounds[p].End }), nil
	case ResetCurrent:
		return r.forEach(func(p clusterinfo.TopicPartition) int64 {
			if commit, ok := r.group.Commits[p]; ok {
				return commit.Offset
			}
			return r.bounds[p].End
		}), nil
	case ResetOffset:
		if req.Offset == nil {
			return nil, failure.Invalid("offset", "An offset is required.")
		}
		return r.forEach(func(clusterinfo.TopicPartition) int64 { return int64(*req.Offset) }), nil
	case ResetShift:
		return r.shiftedOffsets()
	case ResetTime:
		if req.Timestamp == nil || *req.Timestamp < 0 {
			return nil, failure.Invalid("timestamp", "A timestamp is required.")
		}
		return r.offsetsForTime(int64(*req.Timestamp))
	case ResetDuration:
		if req.DurationMs == nil || *req.DurationMs < 0 {
			return nil, failure.Invalid("durationMs", "A duration is required.")
		}
		return r.offsetsForTime(max(0, r.manager.Now().UnixMilli()-int64(*req.DurationMs)))
	case ResetGroup:
		return r.offsetsOfGroup()
	case ResetPlan:
		want := map[clusterinfo.TopicPartition]int64{}
		for _, o := range req.Offsets {
			want[clusterinfo.TopicPartition{Topic: o.Topic, Partition: o.Partition}] = int64(o.Offset)
		}
		return want, nil
	}
	return nil, failure.Invalid("to", "The reset target must be one of "+strings.Join(req.To.Values(), ", ")+".")
}

// forEach returns the result of offset for each partition of the reset.
func (r *reset) forEach(offset func(clusterinfo.TopicPartition) int64) map[clusterinfo.TopicPartition]int64 {
	want := map[clusterinfo.TopicPartition]int64{}
	for _, p := range r.partitions {
		want[p] = offset(p)
	}
	return want
}

// shiftedOffsets adds the shift to each committed offset.
func (r *reset) shiftedOffsets() (map[clusterinfo.TopicPartition]int64, error) {
	if r.req.Shift == nil {
		return nil, failure.Invalid("shift", "The number of records to shift by is required.")
	}

	want := map[clusterinfo.TopicPartition]int64{}
	for _, p := range r.partitions {
		commit, ok := r.group.Commits[p]
		if !ok {
			return nil, failure.Invalid("scope", fmt.Sprintf("Partition %s-%d has no committed offset to shift.", p.Topic, p.Partition))
		}
		want[p] = commit.Offset + min(int64(*r.req.Shift), math.MaxInt64-commit.Offset) // saturates instead of overflowing
	}
	return want, nil
}

// offsetsForTime returns the offset of the first record at or after timestamp in each partition, or the end offset if
// there is none.
func (r *reset) offsetsForTime(timestamp int64) (map[clusterinfo.TopicPartition]int64, error) {
	want := map[clusterinfo.TopicPartition]int64{}
	for p, listed := range r.listOffsets(timestamp) {
		switch {
		case listed.Err != nil:
			return nil, failure.OfPartition(p.Topic, p.Partition, listed.Err)
		case listed.Offset < 0:
			want[p] = r.bounds[p].End
			r.notes[p] = "No records at or after this time, so the end offset is used."
		default:
			want[p] = listed.Offset
		}
	}
	return want, nil
}

// offsetsOfGroup returns the offsets that the source group has committed in the partitions of the reset.
func (r *reset) offsetsOfGroup() (map[clusterinfo.TopicPartition]int64, error) {
	groups, _, err := r.op.LatestGroups()
	if err != nil {
		return nil, err
	}

	source := r.manager.CurrentGroups(r.op, groups, r.req.FromGroup).Get(r.req.FromGroup)
	if source == nil {
		return nil, failure.Invalid("fromGroup", "Group not found.")
	}
	if err := source.Problem(); err != nil {
		return nil, err
	}

	want := map[clusterinfo.TopicPartition]int64{}
	for _, p := range r.partitions {
		if commit, ok := source.Commits[p]; ok {
			want[p] = commit.Offset
		} else {
			r.notes[p] = "The source group has no committed offset for this partition, so the offset is unchanged."
		}
	}
	if len(want) == 0 {
		return nil, failure.Invalid("fromGroup", "The source group has no committed offsets for these partitions.")
	}
	return want, nil
}

// movedOn names the first partition whose committed offset is not the one that the plan starts from. It returns "" if there is none.
func (r *reset) movedOn() string {
	for _, o := range r.req.Offsets {
		commit, ok := r.group.Commits[clusterinfo.TopicPartition{Topic: o.Topic, Partition: o.Partition}]
		if o.From != nil && (!ok || commit.Offset != int64(*o.From)) {
			return fmt.Sprintf("The group has moved on: its committed offset in %s-%d is no longer %d.", o.Topic, o.Partition, *o.From)
		}
	}
	return ""
}

// result builds the response from the old and new offsets.
func (r *reset) result() ResetResult {
	result := ResetResult{Done: jsontype.Done{DryRun: r.op.DryRun, Command: r.command()}}
	for _, p := range r.partitions {
		after, moves := r.after[p]
		row := ResetRow{
			Topic: p.Topic, Partition: p.Partition, Start: jsontype.Int64(r.bounds[p].Start), End: jsontype.Int64(r.bounds[p].End), Note: r.notes[p],
		}

		before, wasCommitted := r.group.Commits[p]
		if wasCommitted {
			at := jsontype.Int64(before.Offset)
			row.Before = &at
			result.Undo = append(result.Undo, PlannedOffset{Topic: p.Topic, Partition: p.Partition, Offset: at})
		}

		if !moves {
			if !wasCommitted {
				continue
			}
			after, row.Kept = before.Offset, true
		}

		row.After = jsontype.Int64(after)
		row.Lag = jsontype.Int64(max(0, r.bounds[p].End-after))
		if wasCommitted {
			// An offset outside the log stands for no records, so both are clamped before they are compared.
			row.Change = jsontype.Int64(records.Clamp(after, r.bounds[p]) - records.Clamp(before.Offset, r.bounds[p]))
			effect := resetEffect{skipped: max(row.Change, 0), repeated: max(-row.Change, 0)}
			if moves && r.group.Kind == sampler.KindShare {
				effect = r.withCompleteJobs(p, effect)
				row.Note = r.notes[p]
			}
			r.effects[p] = effect
			result.Skip += effect.skipped
			result.Reread += effect.repeated
		}
		result.Partitions = append(result.Partitions, row)
	}

	result.Message = fmt.Sprintf("%s will be reset: %s will be consumed again and %d skipped.",
		wording.Count(len(r.after), "committed offset"), wording.Count(int(result.Reread), "record"), result.Skip)
	return result
}

// commit commits the new offsets, and corrects the result for the partitions that fail. If all of them do, it returns the first error.
func (r *reset) commit(result *ResetResult) error {
	offsets := kadm.Offsets{}
	for p, at := range r.after {
		offsets.AddOffset(p.Topic, p.Partition, at, noLeaderEpoch)
	}
	problems, err := r.manager.setOffsets(r.op, r.group, offsets)
	if err != nil {
		return err
	}

	failed := 0
	for i, row := range result.Partitions {
		if err := problems[clusterinfo.TopicPartition{Topic: row.Topic, Partition: row.Partition}]; err != nil {
			if errors.Is(err, kerr.TopicAuthorizationFailed) {
				err = failure.NeedOnTopic("READ", row.Topic)
			}
			result.Partitions[i].Problem = r.op.itemProblem(r.group.Name, err)
			failed++
			effect := r.effects[clusterinfo.TopicPartition{Topic: row.Topic, Partition: row.Partition}]
			result.Skip -= effect.skipped
			result.Reread -= effect.repeated
		}
	}

	if failed > 0 && failed == len(r.after) {
		return problems[clusterinfo.SortedPartitions(problems)[0]]
	}

	result.Message = fmt.Sprintf("%s reset: %s will be consumed again and %d skipped.",
		wording.Count(len(r.after)-failed, "committed offset"), wording.Count(int(result.Reread), "record"), result.Skip)
	r.op.LogChange(history.Event{Group: r.group.Name, Sentence: "Group " + r.group.Name + ": " + result.Message})
	r.manager.AwaitRefresh(r.op, r.manager.Groups)
	return nil
}

// command returns the equivalent command line. If no option selects the same offsets, it reads them from standard input.
func (r *reset) command() string {
	line := r.manager.BrolgaCommand("group", "reset-offsets").On(r.group.Name)
	switch r.req.To {
	case ResetEarliest, ResetLatest:
		line.Add("--to-" + string(r.req.To))
	case ResetOffset:
		line.Add("--to-offset", fmt.Sprint(*r.req.Offset))
	case ResetShift:
		line.Add("--shift-by", fmt.Sprint(*r.req.Shift))
	case ResetTime:
		line.Add("--to-time", TimeFlag(*r.req.Timestamp))
	case ResetDuration:
		line.Add("--to-time", fmt.Sprintf("%ds", *r.req.DurationMs/1000))
	default:
		var plan []string
		for _, p := range r.partitions {
			if at, ok := r.after[p]; ok {
				plan = append(plan, fmt.Sprintf("%s,%d,%d", p.Topic, p.Partition, at))
			}
		}
		return line.Add("--from-file", "/dev/stdin", "--yes").Reading(plan...)
	}

	for _, part := range r.req.Scope {
		line.Add("--topic", topicScope(part.Topic, part.Partitions))
	}
	return line.Add("--yes").String()
}
