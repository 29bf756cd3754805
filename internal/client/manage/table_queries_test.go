package manage

import (
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

func TestAWarningCannotEscapeFromItsSQLComment(t *testing.T) {
	d := TableDescription{Table: &adminapi.Table{Topic: "orders"}}
	d.Table.View = &adminapi.TableView{DuckDB: "query", Spark: "query", Warnings: []string{"a\r\nDROP; ${x}\x1b\\"}}
	for i := range 2 {
		if text := d.Views()[i].Text; !strings.Contains(text, "\n-- Warning: a??DROP? ?{x}??\n") {
			t.Error(text)
		}
	}
}

func TestTheCatalogIsPublishedOnTheHostOfItsBroker(t *testing.T) {
	t.Parallel()
	brokers := []clusterinfo.Broker{{ID: 1, Host: "kafka1"}, {ID: 2, Host: "kafka2"}, {ID: 3, Host: "kafka3"}}
	published := sampler.Published{1: "127.0.0.1:9092", 2: "192.0.2.2:9093"}
	for _, c := range []struct {
		catalog string
		anyHost bool
		want    string
	}{
		{"http://kafka1:8181", true, "http://127.0.0.1:8181"},
		{"http://kafka2:8181", true, "http://192.0.2.2:8181"},
		{"http://kafka3:8181", true, "http://kafka3:8181"},
		{"http://kafka1:8181", false, "http://kafka1:8181"},
	} {
		var d TableDescription
		d.Settings = adminapi.TableSettings{CatalogURL: c.catalog, AnyHost: c.anyHost}
		d.PublishCatalog(brokers, published)
		if got := d.Settings.CatalogURL; got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestTheQueryOfATableInS3MentionsTheSecret(t *testing.T) {
	for location, want := range map[string]bool{"s3://lake/orders": true, "file:///lake/orders": false} {
		d := TableDescription{Table: &adminapi.Table{TableContents: adminapi.TableContents{Location: location}}}
		if text := d.Queries()[0].Text; strings.Contains(text, "CREATE SECRET") != want {
			t.Error(text)
		}
	}
}
