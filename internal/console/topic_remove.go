package console

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/clusterinfo"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/manage/resources"
	"github.com/brolga-io/brolga/internal/monitor/history"
	"github.com/brolga-io/brolga/internal/records"
	"github.com/brolga-io/brolga/internal/wording"
)

// findTopic looks up the topic named in the request path.
func (c *call) findTopic() (*cluster, *clusterinfo.Metadata, *clusterinfo.Topic, error) {
	m, t, err := c.k.FindTopic(c, c.pathValue("topic"))
	return c.k, m, t, err
}

func (c *call) deleteTopic() (jsontype.Done, error) {
	k, _, t, err := c.findTopic()
	if err != nil {
		return jsontype.Done{}, err
	}
	done := jsontype.Done{Command: k.brolgaCommand("topic", "delete").on(t.Name).add("--yes").String(), DryRun: c.dryRun,
		Message: fmt.Sprintf("Topic %s was deleted.", t.Name)}
	done.Warnings = records.SchemasWarning(losesSchemas, t.Name)
	if t.IsInternal() && t.Name != records.SchemasTopic {
		done.Warnings = append(done.Warnings, "This is an internal topic that stores committed offsets or transaction state.")
	}
	if c.dryRun {
		done.Message = fmt.Sprintf("Topic %s and all its records will be permanently deleted.", t.Name)
		done.Risks = riskSentences(resources.RiskTopicDeletion)
		return done, nil
	}
	problems := map[string]error{}
	err = c.removeTopics([]string{t.Name}, problems)
	return done, cmp.Or(err, problems[t.Name])
}

// purgeTopic deletes all records in a topic.
func (c *call) purgeTopic() (view.DeletedRecords, error) {
	return c.deleteRecords(c.pathValue("topic"), view.DeleteRecords{All: true})
}

// bulkTopics applies an action to several topics in sequence, continuing after errors.
func (c *call) bulkTopics(in view.BulkTopics) (view.BulkResult, error) {
	const maxTopics = 1000
	switch {
	case len(in.Topics) == 0:
		return view.BulkResult{}, failure.Invalid("topics", "Select at least one topic.")
	case len(in.Topics) > maxTopics:
		return view.BulkResult{}, failure.Invalid("topics", fmt.Sprintf("At most %d topics can be selected.", maxTopics))
	case !slices.Contains(in.Action.Values(), string(in.Action)):
		return view.BulkResult{}, failure.Invalid("action", "The action must be delete, purge or config.")
	}
	if in.Action == view.ActionDelete {
		return c.deleteTopics(in.Topics)
	}
	var result view.BulkResult
	result.DryRun = c.dryRun
	failed := 0
	for _, name := range in.Topics {
		done, err := c.bulkOne(in, name)
		result.Warnings = append(result.Warnings, done.Warnings...)
		result.Risks = slices.Compact(slices.Sorted(slices.Values(append(result.Risks, done.Risks...))))
		item := view.ItemResult{Name: name, OK: err == nil}
		if err != nil {
			failed++
			_, p := c.explainError(err)
			item.Problem = p.Message
		}
		if done.Command != "" {
			if result.Command != "" {
				result.Command += "\n"
			}
			result.Command += done.Command
		}
		result.Results = append(result.Results, item)
	}
	verb := map[view.TopicAction]string{view.ActionPurge: "purged", view.ActionConfig: "changed"}[in.Action]
	result.Message = bulkMessage(c.dryRun, "topic", verb, len(in.Topics), failed)
	return result, nil
}

func (c *call) bulkOne(in view.BulkTopics, name string) (jsontype.Done, error) {
	if in.Action == view.ActionPurge {
		done, err := c.deleteRecords(name, view.DeleteRecords{All: true})
		return done.Done, err
	}
	return c.changeTopicConfigs(name, view.ConfigChange{Set: in.Set, Unset: in.Unset})
}

// deleteRecords advances the log start offsets of a topic's partitions.
func (c *operation) deleteRecords(topic string, in view.DeleteRecords) (view.DeletedRecords, error) {
	k := c.Cluster
	_, t, err := k.FindTopic(c, topic)
	if err != nil {
		return view.DeletedRecords{}, err
	}
	if err := k.CheckTopic(c, auth.Delete, t.Name); err != nil {
		return view.DeletedRecords{}, err
	}
	targets, from, err := c.deleteTargets(t, in)
	if err != nil {
		return view.DeletedRecords{}, err
	}
	result := view.DeletedRecords{Done: jsontype.Done{DryRun: c.dryRun, Command: deleteRecordsCommand(k, t.Name, in, targets)}}
	result.Warnings = records.SchemasWarning(losesSchemas, t.Name)
	var responses kadm.DeleteRecordsResponses
	if !c.dryRun {
		offsets := kadm.Offsets{}
		for p, at := range targets {
			offsets.AddOffset(t.Name, p, at, -1)
		}
		if responses, err = k.Admin.DeleteRecords(c, offsets); err != nil && len(responses) == 0 {
			return view.DeletedRecords{}, err
		}
	}
	records := int64(0)
	for _, p := range slices.Sorted(maps.Keys(targets)) {
		row := view.DeletedRange{Partition: p, From: jsontype.Int64(from[p]), To: jsontype.Int64(targets[p])}
		if r, ok := responses.Lookup(t.Name, p); ok && r.Err != nil {
			row.Problem = c.itemProblem(t.Name, r.Err)
		} else if !c.dryRun && !ok {
			row.Problem = kerr.LeaderNotAvailable.Description
		}
		if row.Problem == "" {
			records += max(0, targets[p]-from[p])
		}
		result.Partitions = append(result.Partitions, row)
	}
	if c.dryRun {
		result.Message = fmt.Sprintf("%s will be permanently deleted.", wording.Count(int(records), "record"))
		return result, nil
	}
	result.Message = fmt.Sprintf("%s deleted from %s.", wording.Count(int(records), "record"), t.Name)
	c.logChange(history.Event{Topic: t.Name, Sentence: result.Message})
	k.RefreshStarts()
	k.AwaitRefresh(c, k.Ends)
	return result, nil
}
