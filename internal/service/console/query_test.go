package console

import (
	"net/url"
	"reflect"
	"testing"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// FuzzQuery verifies that any query string is either parsed or rejected.
func FuzzQuery(f *testing.F) {
	for _, q := range []string{
		"q=a&limit=5&desc=true", "partitions=1&partitions=2&offset=9223372036854775807", "position=newest&until=-1", "limit=x", "sort=rows",
	} {
		f.Add(q)
	}
	f.Fuzz(func(t *testing.T, query string) {
		values, err := url.ParseQuery(query)
		if err != nil {
			return
		}
		for _, into := range []any{
			&view.TopicQuery{}, &records.MessageQuery{}, &view.ExportQuery{}, &view.GroupQuery{}, &history.EventQuery{},
			&view.TailQuery{}, &view.PartitionerQuery{},
		} {
			if err := fillQuery(reflect.ValueOf(into).Elem(), values); err != nil {
				if _, ok := failure.Explain(err); !ok {
					t.Fatalf("%q: %v", query, err)
				}
			}
		}
	})
}
