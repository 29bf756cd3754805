package console

import (
	"errors"
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/filter"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// checkFilter compiles a filter and, if the request includes a sample record, evaluates the filter against it.
func (c *call) checkFilter(in view.FilterCheck) (view.FilterVerdict, error) {
	isFilter := filter.IsExpression(in.Filter)
	program, err := filter.Compile(in.Filter)
	var invalid *filter.Error
	if errors.As(err, &invalid) {
		return view.FilterVerdict{Problem: invalid.Text, Position: invalid.Pos, Length: invalid.Len, IsFilter: isFilter}, nil
	}
	if err != nil {
		return view.FilterVerdict{}, err
	}

	result := view.FilterVerdict{OK: true, Meaning: program.String(), IsFilter: isFilter}
	record, err := c.sampleRecord(in)
	if err != nil || record == nil {
		return result, err
	}

	result.Tried = true
	if result.Matches, err = program.Match(record); err != nil {
		result.Problem = err.Error()
	}
	return result, nil
}

// sampleRecord returns the record to test a filter against, or nil if the request has none.
func (c *call) sampleRecord(in view.FilterCheck) (*filter.Record, error) {
	var record filter.Record
	if s := in.Sample; s != nil {
		if s.Key != nil {
			record.Key = []byte(*s.Key)
		}
		if s.Value != nil {
			record.Value = []byte(*s.Value)
		}
		for _, name := range slices.Sorted(maps.Keys(s.Headers)) {
			record.Headers = append(record.Headers, filter.Header{Name: name, Value: []byte(s.Headers[name])})
		}
		return &record, nil
	}

	if in.Offset == nil || in.Topic == "" {
		return nil, nil
	}

	cluster, err := c.findCluster(in.Cluster)
	if err != nil {
		return nil, err
	}
	_, t, err := cluster.FindTopic(c, in.Topic)
	if err != nil {
		return nil, err
	}
	r, err := cluster.Records.ReadRecord(c, t, in.Partition, int64(*in.Offset))
	if err != nil {
		return nil, err
	}

	decoder, err := records.NewDecoder(c, cluster.Records, t.Name, in.Deserializers)
	if err != nil {
		return nil, err
	}
	return decoder.Decode(r).ForFilter(), nil
}
