package console

import (
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// maxTableReads limits the concurrent descriptions of tables. Each has its own connections, because a slow store would hold up the
// later requests on the cluster's shared ones.
const maxTableReads = 8

func (c *call) topicTable() (v view.TopicTable, _ error) {
	defer c.server.tableReads.Add(-1)
	if c.server.tableReads.Add(1) > maxTableReads {
		return v, failure.TooMany("The console is reading too many tables. Try again in a moment.")
	}

	client, err := kgo.NewClient(append(adminapi.ClientOptions(), c.cluster.ClientOptions...)...)
	if err != nil {
		return v, err
	}
	defer client.Close()

	description, err := manage.DescribeTable(c, client, c.pathValue("topic"))
	if adminapi.IsUnsupported(err) {
		return view.TopicTable{Refusal: "these brokers cannot write tables, but brolga table-writer can"}, nil
	}
	table := description.Table
	if table == nil {
		return view.TopicTable{Refusal: description.Refusal, Warnings: description.Warnings()}, err
	}

	// The user runs the queries on their own machine, where the name of a container does not resolve.
	if meta, err := c.cluster.Metadata(c); err == nil {
		c.cluster.Published.Fresh(c, c.cluster.Now, 10*time.Second)
		description.PublishCatalog(meta.Brokers, c.cluster.PublishedAddresses())
	}

	v = view.TopicTable{
		State: string(table.State), Behind: table.Behind, Refusal: description.Refusal, Warnings: description.Warnings(),
		Location: table.Location,
		Rows:     jsontype.Int64(table.Rows), Bytes: jsontype.Int64(table.Bytes), ErrorRows: jsontype.Int64(table.ErrorRows),
		LastError: table.LastError,
		Columns:   table.Columns, Queries: description.Queries(), Views: description.Views(),
	}
	if table.CurrentAsOfMs > 0 {
		v.StaleMs = new(jsontype.Int64(table.StaleMs))
	}
	return v, nil
}
