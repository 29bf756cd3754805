package manage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/monitor/history"
	"github.com/brolga-io/brolga/internal/wording"
)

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
		case len(s.Members) > 0:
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
