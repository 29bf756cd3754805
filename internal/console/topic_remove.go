package console

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/clusterinfo"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/manage"
	"github.com/brolga-io/brolga/internal/manage/resources"
	"github.com/brolga-io/brolga/internal/records"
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
	done := jsontype.Done{Command: k.BrolgaCommand("topic", "delete").On(t.Name).Add("--yes").String(), DryRun: c.DryRun,
		Message: fmt.Sprintf("Topic %s was deleted.", t.Name)}
	done.Warnings = records.SchemasWarning(manage.LosesSchemas, t.Name)
	if t.IsInternal() && t.Name != records.SchemasTopic {
		done.Warnings = append(done.Warnings, "This is an internal topic that stores committed offsets or transaction state.")
	}
	if c.DryRun {
		done.Message = fmt.Sprintf("Topic %s and all its records will be permanently deleted.", t.Name)
		done.Risks = manage.RiskSentences(resources.RiskTopicDeletion)
		return done, nil
	}
	problems := map[string]error{}
	err = c.RemoveTopics([]string{t.Name}, problems)
	return done, cmp.Or(err, problems[t.Name])
}

// purgeTopic deletes all records in a topic.
func (c *call) purgeTopic() (manage.DeletedRecords, error) {
	return c.DeleteRecords(c.pathValue("topic"), manage.DeleteRecords{All: true})
}

// bulkTopics applies an action to several topics in sequence, continuing after errors.
func (c *call) bulkTopics(in view.BulkTopics) (manage.BulkResult, error) {
	const maxTopics = 1000
	switch {
	case len(in.Topics) == 0:
		return manage.BulkResult{}, failure.Invalid("topics", "Select at least one topic.")
	case len(in.Topics) > maxTopics:
		return manage.BulkResult{}, failure.Invalid("topics", fmt.Sprintf("At most %d topics can be selected.", maxTopics))
	case !slices.Contains(in.Action.Values(), string(in.Action)):
		return manage.BulkResult{}, failure.Invalid("action", "The action must be delete, purge or config.")
	}
	if in.Action == view.ActionDelete {
		return c.DeleteTopics(in.Topics)
	}
	var result manage.BulkResult
	result.DryRun = c.DryRun
	failed := 0
	for _, name := range in.Topics {
		done, err := c.bulkOne(in, name)
		result.Warnings = append(result.Warnings, done.Warnings...)
		result.Risks = slices.Compact(slices.Sorted(slices.Values(append(result.Risks, done.Risks...))))
		item := manage.ItemResult{Name: name, OK: err == nil}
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
	result.Message = manage.BulkMessage(c.DryRun, "topic", verb, len(in.Topics), failed)
	return result, nil
}

func (c *call) bulkOne(in view.BulkTopics, name string) (jsontype.Done, error) {
	if in.Action == view.ActionPurge {
		done, err := c.DeleteRecords(name, manage.DeleteRecords{All: true})
		return done.Done, err
	}
	return c.ChangeTopicConfigs(name, manage.ConfigChange{Set: in.Set, Unset: in.Unset})
}
