package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/service/console/subjects"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// Default and maximum number of records in a schema check, and the limits of its scan.
const (
	checkRecords    = 1000
	maxCheckRecords = 100_000
	checkTime       = 30 * time.Second
	checkBytes      = 1 << 30
)

// checkSchema reads the newest records of a topic and reports those that a schema could not read.
func (c *call) checkSchema(in view.SchemaCheck) (view.SchemaCheckResult, error) {
	var none view.SchemaCheckResult
	switch {
	case in.Part != "" && !slices.Contains(in.Part.Values(), string(in.Part)):
		return none, failure.Invalid("part", "The part must be key or value.")
	case in.Records < 0 || in.Records > maxCheckRecords:
		return none, failure.Invalid("records", fmt.Sprintf("The number of records must be between 1 and %d.", maxCheckRecords))
	}

	plan, err := c.cluster.Records.Plan(c, c.pathValue("topic"), records.MessageQuery{Position: records.PositionNewest})
	if err != nil {
		return none, err
	}

	registry, err := c.registryOf(c.cluster)
	if err != nil {
		return none, err
	}
	if slices.ContainsFunc(in.References, func(ref view.SchemaReference) bool { return !registry.visible(ref.Subject) }) {
		return none, errRegistryRestricted()
	}

	if err := c.memory.add(schemaByteCost * int64(len(in.Schema))); err != nil {
		return none, err
	}

	ctx, cancel := context.WithTimeout(c, 2*checkTime)
	defer cancel()
	check, err := registry.NewCheck(ctx, in.SchemaText, in.Part == codec.PartKey)
	if err != nil {
		return none, err
	}

	scan := plan.Scan(records.Budget{Time: checkTime, Bytes: checkBytes})
	err = scan.Run(ctx, func(r *kgo.Record) error {
		if check.Checked() == cmp.Or(in.Records, checkRecords) {
			return records.ErrStopScan
		}
		return cmp.Or(ctx.Err(), check.Add(ctx, r))
	})

	result := check.Result()
	switch {
	case errors.Is(err, subjects.ErrTooManyIDs):
		result.Warnings = append(result.Warnings, "The check stopped early because the records have too many different schema IDs.")
	case err != nil:
		return none, err
	case scan.Stopped != "" && scan.Stopped != "limit":
		result.Warnings = append(result.Warnings, "The check stopped early because it reached its limit of 30 seconds or 1 GiB.")
	}
	if scan.Progress.Warning != "" {
		result.Warnings = append(result.Warnings, scan.Progress.Warning)
	}

	if cluster, _, _, err := c.findTopic(); err == nil {
		cluster.AwaitRefresh(c, cluster.Groups) // unlike a page, the result is not updated when the next sample arrives
	}

	groups, err := c.topicGroups(view.GroupQuery{Limit: pageSize})
	if err != nil {
		f, _ := failure.Explain(err)
		result.Warnings = append(result.Warnings, "Failed to list the groups that consume the topic. "+f.Message)
	}
	result.Groups = groups.Groups
	return result, nil
}
