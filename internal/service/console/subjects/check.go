package subjects

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// maxCheckedIDs limits the lookups of one check. Binary data without a schema can have a different ID in each record.
const maxCheckedIDs = 200

// ErrTooManyIDs is returned by Check.Add if the records have more than maxCheckedIDs different schema IDs.
var ErrTooManyIDs = errors.New("too many different schema IDs")

// Check finds the records that a schema could not read. It is not safe for concurrent use.
type Check struct {
	checker schemaclient.Checker
	ids     map[schema.ID]bool // those that the records so far have had
}

// NewCheck parses a schema, which need not be registered, for checking keys or values.
func (r Admin) NewCheck(ctx context.Context, in view.SchemaText, key bool) (*Check, error) {
	d, err := definitionOf(in)
	if err != nil {
		return nil, err
	}
	reader, err := r.Client.Parse(ctx, d)
	if err != nil {
		return nil, codec.Explain(err)
	}

	return &Check{checker: schemaclient.Checker{Client: r.Client, Reader: reader, Key: key}, ids: map[schema.ID]bool{}}, nil
}

// Add checks one record. After an error, the record is not counted.
func (c *Check) Add(ctx context.Context, r *kgo.Record) error {
	data := schemaclient.DataOf(r, c.checker.Key)
	if id, _, ok := schema.Unframe(data.Bytes, data.Header); ok {
		c.ids[id] = true
		if len(c.ids) > maxCheckedIDs {
			return ErrTooManyIDs
		}
	}

	return codec.Explain(c.checker.Add(ctx, r))
}

// Checked returns the number of records that were checked.
func (c *Check) Checked() int { return c.checker.Report.Checked }

// Result returns the counts and problems so far.
func (c *Check) Result() view.SchemaCheckResult {
	report := c.checker.Report
	result := view.SchemaCheckResult{Checked: report.Checked, Null: report.Null, Unreadable: report.Unreadable}
	for _, p := range report.Problems {
		problem := view.SchemaProblem{Reason: codec.Sentence(p.Reason), SchemaID: p.SchemaID, Count: p.Count}
		for _, e := range p.Examples {
			at := records.RecordRef{Partition: e.Partition, Offset: jsontype.Int64(e.Offset)}
			problem.Examples = append(problem.Examples, view.UnreadableRecord{RecordRef: at, Data: e.Data})
		}
		result.Problems = append(result.Problems, problem)
	}

	slices.SortStableFunc(result.Problems, func(a, b view.SchemaProblem) int { return cmp.Compare(b.Count, a.Count) })
	return result
}
