package manage

import (
	"fmt"
	"strings"

	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// TableQuery is a program that shows the first rows of a table.
type TableQuery struct {
	Engine string `json:"engine" doc:"DuckDB, Python or Spark."`
	Text   string `json:"text"`
}

// The programs for a catalog, and for a table's directory.
const (
	duckDBCatalog = `ATTACH '{warehouse}' AS lake (TYPE iceberg, ENDPOINT '{catalog}', {duckdb});
SELECT * FROM lake."{namespace}"."{topic}" LIMIT 10;`
	pythonCatalog = `from pyiceberg.catalog import load_catalog
lake = load_catalog("lake", uri="{catalog}"{python})
print(lake.load_table(("{namespace}", "{topic}")).scan(limit=10).to_arrow())`
	sparkCatalog = `spark-sql --packages org.apache.iceberg:iceberg-spark-runtime-4.0_2.13:1.10.1 \
  --conf spark.sql.catalog.lake=org.apache.iceberg.spark.SparkCatalog \
  --conf spark.sql.catalog.lake.type=rest --conf spark.sql.catalog.lake.uri={catalog}{spark} \
  -e 'SELECT * FROM lake.` + "`{namespace}`.`{topic}`" + ` LIMIT 10'`

	duckDBDirectory = `SELECT * FROM iceberg_scan('%s') LIMIT 10;`
	pythonDirectory = `from pyiceberg.table import StaticTable
print(StaticTable.from_metadata(%q).scan(limit=10).to_arrow())`
)

// Queries returns a query for each engine, starting with DuckDB, or none if the table does not exist yet. They have a placeholder
// for the catalog's token, and no credentials for the store.
func (d TableDescription) Queries() []TableQuery {
	if d.Table == nil || d.Table.Location == "" {
		return nil
	}
	s := d.Settings
	if s.CatalogURL == "" {
		return []TableQuery{
			{"DuckDB", fmt.Sprintf(duckDBDirectory, strings.ReplaceAll(d.Table.Location, "'", "''"))},
			{"Python", fmt.Sprintf(pythonDirectory, d.Table.Location)},
		}
	}
	duckDB, python, spark := "AUTHORIZATION_TYPE 'none'", "", ""
	set := func(option, value string) {
		python += fmt.Sprintf(", %s=%q", option, value)
		spark += " " + CommandLine("--conf", "spark.sql.catalog.lake."+option+"="+value)
	}
	warehouse := s.Configs["tables.catalog.warehouse"]
	if warehouse != "" {
		set("warehouse", warehouse)
	}
	if external := s.Configs["tables.catalog.url"] != ""; s.Login || external {
		token := "USER:PASSWORD"
		if external {
			token = "YOUR_TOKEN"
		}
		duckDB = "TOKEN '" + token + "'"
		set("token", token)
	}
	fill := strings.NewReplacer("{catalog}", s.CatalogURL, "{warehouse}", warehouse, "{namespace}", s.Configs["tables.namespace"],
		"{topic}", d.Table.Topic, "{duckdb}", duckDB, "{python}", python, "{spark}", spark).Replace
	return []TableQuery{{"DuckDB", fill(duckDBCatalog)}, {"Python", fill(pythonCatalog)}, {"Spark", fill(sparkCatalog)}}
}

// Warnings returns everything that is wrong with the table, or that may make its description incomplete.
func (d TableDescription) Warnings() (all []string) {
	add := func(prefix, text string) {
		if text != "" {
			all = append(all, prefix+text)
		}
	}
	add("The description may be incomplete: ", d.StoreError)
	add("", d.Settings.Warning)
	if t := d.Table; t != nil {
		add("This cluster cannot copy all records: ", t.Problem)
		add("Maintenance is failing: ", t.MaintenanceProblem)
		if t.Lost {
			add("The table was lost: ", adminapi.TableLoss+". To accept that, run brolga table reset "+t.Topic+" --to current.")
		}
		for _, gap := range t.Gaps {
			add("The table has a gap: ", gap.String())
		}
	}
	return all
}
