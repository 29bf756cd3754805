package manage

import (
	"context"
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/manage/resources"
	"github.com/brolga-io/brolga/internal/monitor/history"
	"github.com/brolga-io/brolga/internal/records"
	"github.com/brolga-io/brolga/internal/wording"
)

// DeleteTopics deletes several topics with one request. A failure for one topic does not affect the others.
func (c *Operation) DeleteTopics(topics []string) (BulkResult, error) {
	k := c.Cluster
	m, err := k.Metadata(c)
	if err != nil {
		return BulkResult{}, err
	}
	names := slices.Compact(slices.Sorted(slices.Values(topics)))
	problems := map[string]error{}
	var there []string
	internal := 0
	for _, name := range names {
		t, err := m.Topic(name)
		if err != nil {
			problems[name] = err
			continue
		}
		there = append(there, name)
		if t.IsInternal() && name != records.SchemasTopic {
			internal++
		}
	}
	if c.DryRun && len(there) > 0 {
		for name, authorized := range k.TopicOperations(c, there...) {
			if authorized.Denies(auth.Delete) {
				problems[name] = failure.NeedOnTopic("DELETE", name)
			}
		}
	}
	if !c.DryRun && len(there) > 0 {
		if err := c.RemoveTopics(there, problems); err != nil {
			return BulkResult{}, err
		}
	}
	result := BulkResult{
		Done: jsontype.Done{DryRun: c.DryRun, Command: k.BrolgaCommand("topic", "delete").On(names...).Add("--if-exists", "--yes").String()},
	}
	result.Warnings = records.SchemasWarning(LosesSchemas, there...)
	if c.DryRun && len(problems) < len(names) {
		result.Risks = RiskSentences(resources.RiskTopicDeletion)
	}
	if internal > 0 && c.DryRun {
		result.Warnings = append(result.Warnings,
			fmt.Sprintf("The selection includes %s used internally for committed offsets or transaction "+
				"state.", wording.Count(internal, "topic")))
	}
	for _, name := range names {
		item := ItemResult{Name: name, OK: problems[name] == nil}
		if !item.OK {
			item.Problem = c.itemProblem(name, problems[name])
		}
		result.Results = append(result.Results, item)
	}
	result.Message = BulkMessage(c.DryRun, "topic", "deleted", len(names), len(problems))
	return result, nil
}

// RemoveTopics deletes topics, waits for them to disappear from the metadata, and records the failures in problems.
func (c *Operation) RemoveTopics(names []string, problems map[string]error) error {
	k := c.Cluster
	results, err := k.Resources().DeleteTopics(c, names, nil)
	if err != nil {
		return err
	}
	var gone []string
	for _, name := range names {
		if results[name] != nil {
			problems[name] = results[name]
			continue
		}
		gone = append(gone, name)
		k.TopicConfigs.Invalidate(name)
	}
	if len(gone) == 0 {
		return nil
	}
	c.LogObservedChange(history.TopicDeleted, deletedSentence("Topic", gone), gone...)
	k.awaitTopicsGone(c, gone)
	return nil
}

// awaitTopicsGone waits until the named topics disappear from the metadata, for a bounded number of refreshes.
func (k *Cluster) awaitTopicsGone(ctx context.Context, names []string) {
	const rounds = 20
	for range rounds {
		k.AwaitRefresh(ctx, k.Meta)
		m := k.Meta.Newest.Load()
		if m == nil || ctx.Err() != nil {
			return
		}
		if !slices.ContainsFunc(names, func(n string) bool { t := m.Topics[n]; return t != nil && t.Problem == nil && t.Offline == 0 }) {
			break
		}
	}
	k.AwaitRefresh(ctx, k.Ends)
}
