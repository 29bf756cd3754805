package console

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/monitor/history"
	"github.com/brolga-io/brolga/internal/wording"
)

// deleteGroups deletes several groups and continues past those that cannot be deleted. A dry run reports which
// deletions would fail.
func (c *operation) deleteGroups(in view.DeleteGroups) (view.BulkResult, error) {
	k := c.Cluster
	const maxGroups = 5000
	names := slices.Compact(slices.Sorted(slices.Values(in.Groups)))
	if len(names) == 0 || len(names) > maxGroups {
		return view.BulkResult{}, failure.Invalid("groups", fmt.Sprintf("Select between 1 and %d groups.", maxGroups))
	}
	g, _, err := c.latestGroups()
	if err != nil {
		return view.BulkResult{}, err
	}
	g = k.CurrentGroups(c, g, names...)
	problems := map[string]error{}
	var free []string
	for _, name := range names {
		switch s := g.Get(name); {
		case s == nil:
			problems[name] = failure.NotFound("Group not found.")
		case len(s.Members) > 0:
			problems[name] = nonEmptyGroup(s)
		default:
			free = append(free, name)
		}
	}
	if !c.dryRun && len(free) > 0 {
		if err := c.removeGroups(free, problems); err != nil {
			return view.BulkResult{}, err
		}
	}
	result := view.BulkResult{Done: jsontype.Done{DryRun: c.dryRun}}
	if len(free) > 0 { // the command deletes nothing if one group has members
		result.Command = k.brolgaCommand("group", "delete").on(free...).add("--yes").String()
	}
	for _, name := range names {
		item := view.ItemResult{Name: name, OK: problems[name] == nil}
		if !item.OK {
			item.Problem = c.itemProblem(name, problems[name])
		}
		result.Results = append(result.Results, item)
	}
	result.Message = bulkMessage(c.dryRun, "group", "deleted", len(names), len(problems))
	return result, nil
}

// removeGroups deletes groups with one request per coordinator and records the failures in problems.
func (c *operation) removeGroups(names []string, problems map[string]error) error {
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
		c.logObservedChange(history.GroupDeleted, deletedSentence("Group", removed), removed...)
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

// bulkMessage summarizes how many items of a bulk operation succeeded and failed.
func bulkMessage(dryRun bool, thing, verb string, all, failed int) string {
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
