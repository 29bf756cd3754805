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
	program, err := filter.Compile(in.Filter)
	var wrong *filter.Error
	if errors.As(err, &wrong) {
		return view.FilterVerdict{Problem: wrong.Text, Position: wrong.Pos, Length: wrong.Len}, nil
	}
	if err != nil {
		return view.FilterVerdict{}, err
	}

	v := view.FilterVerdict{OK: true, Meaning: program.String()}
	record, err := c.sampleRecord(in)
	if err != nil || record == nil {
		return v, err
	}

	v.Tried = true
	if v.Matches, err = program.Match(record); err != nil {
		v.Problem = err.Error()
	}
	return v, nil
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

	k, err := c.findCluster(in.Cluster)
	if err != nil {
		return nil, err
	}
	_, t, err := k.FindTopic(c, in.Topic)
	if err != nil {
		return nil, err
	}
	r, err := k.Records.ReadRecord(c, t, in.Partition, int64(*in.Offset))
	if err != nil {
		return nil, err
	}

	decoder, err := records.NewDecoder(c, k.Records, t.Name, in.Deserializers)
	if err != nil {
		return nil, err
	}
	return decoder.Decode(r).ForFilter(), nil
}
