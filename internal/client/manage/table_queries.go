package manage

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// TableQuery is a program that reads a table.
type TableQuery struct {
	Engine string `json:"engine" doc:"DuckDB, Python or Spark."`
	Text   string `json:"text"`
}

// The programs for a catalog, and for a table's directory.
const (
	pythonCatalog = `from pyiceberg.catalog import load_catalog
lake = load_catalog("lake", uri="{catalog}"{python})
print(lake.load_table(("{namespace}", "{topic}")).scan(limit=10).to_arrow())`
	sparkCatalog = `spark-sql --packages org.apache.iceberg:iceberg-spark-runtime-4.0_2.13:1.10.1 \
  --conf spark.sql.catalog.lake=org.apache.iceberg.spark.SparkCatalog \
  --conf spark.sql.catalog.lake.type=rest --conf spark.sql.catalog.lake.uri={catalog}{spark} \
  -e 'SELECT * FROM lake.` + "`{namespace}`.`{topic}`" + ` LIMIT 10'`

	pythonDirectory = `from pyiceberg.table import StaticTable
print(StaticTable.from_metadata(%q).scan(limit=10).to_arrow())`
)

// Queries returns a query for each engine, starting with DuckDB, or none if the table does not exist yet. They have a placeholder
// for the catalog's token, and no credentials for the store.
func (d TableDescription) Queries() []TableQuery {
	if d.Table == nil || d.Table.Location == "" {
		return nil
	}

	settings := d.Settings
	setup, source := d.duckDBSource("ATTACH")
	duckDB := TableQuery{"DuckDB", setup + "SELECT * FROM " + source + " LIMIT 10;"}
	if settings.CatalogURL == "" {
		return []TableQuery{duckDB, {"Python", fmt.Sprintf(pythonDirectory, d.Table.Location)}}
	}

	var python, spark string
	set := func(option, value string) {
		python += fmt.Sprintf(", %s=%q", option, value)
		spark += " " + CommandLine("--conf", "spark.sql.catalog.lake."+option+"="+value)
	}
	if warehouse := settings.Configs["tables.catalog.warehouse"]; warehouse != "" {
		set("warehouse", warehouse)
	}
	if token := d.tokenPlaceholder(); token != "" {
		set("token", token)
	}

	fill := strings.NewReplacer("{catalog}", settings.CatalogURL, "{namespace}", settings.Configs["tables.namespace"],
		"{topic}", d.Table.Topic, "{python}", python, "{spark}", spark).Replace
	return []TableQuery{duckDB, {"Python", fill(pythonCatalog)}, {"Spark", fill(sparkCatalog)}}
}

// tokenPlaceholder returns the text that stands for the catalog's token in a query, or "" if the catalog needs no token.
func (d TableDescription) tokenPlaceholder() string {
	switch {
	case d.Settings.Configs["tables.catalog.url"] != "":
		return "YOUR_TOKEN"
	case d.Settings.Login:
		return "USER:PASSWORD"
	}
	return ""
}

// duckDBSource returns the lines that connect DuckDB to the table, and the table's name in a query. attach is the form of that statement.
func (d TableDescription) duckDBSource(attach string) (setup, source string) {
	settings := d.Settings
	literal := func(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }
	if strings.HasPrefix(d.Table.Location, "s3:") { // a comment, because the reader has other credentials and may need another address
		setup = "-- First give DuckDB access to the files. Only a store other than Amazon S3 needs the last three options.\n" +
			"-- CREATE SECRET (TYPE s3, KEY_ID 'YOUR_KEY', SECRET 'YOUR_SECRET', ENDPOINT 'HOST:PORT', URL_STYLE 'path', USE_SSL " +
			fmt.Sprint(!strings.HasPrefix(settings.Configs["storage.s3.endpoint"], "http:")) + ");\n"
	}

	if settings.CatalogURL == "" {
		return setup, "iceberg_scan(" + literal(d.Table.Location) + ")"
	}

	login := "AUTHORIZATION_TYPE 'none'"
	if token := d.tokenPlaceholder(); token != "" {
		login = "TOKEN " + literal(token)
	}
	setup += fmt.Sprintf("%s %s AS lake (TYPE iceberg, ENDPOINT %s, %s);\n",
		attach, literal(settings.Configs["tables.catalog.warehouse"]), literal(settings.CatalogURL), login)
	return setup, fmt.Sprintf("lake.%q.%q", settings.Configs["tables.namespace"], d.Table.Topic)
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
	if table := d.Table; table != nil {
		add("This cluster cannot copy all records: ", table.Problem)
		add("Maintenance is failing: ", table.MaintenanceProblem)
		if table.Lost {
			add("The table was lost: ", adminapi.TableLoss+". To accept that, run brolga table reset "+table.Topic+" --to current.")
		}
		for _, gap := range table.Gaps {
			add("The table has a gap: ", gap.String())
		}
		all = append(all, table.Omissions...)
		for _, split := range table.Splits {
			add("", split.String())
		}
	}
	return all
}

const viewHeader = `-- The latest row of each key, without deleted keys. Rows without a key are left out.
-- Print this view again when the columns of the table change.
`

// Views returns the SQL that creates the view of the table's current state in DuckDB and in Spark, with ViewWarnings as comments. It
// returns none if the description has no view, as for a user who may not read the topic.
func (d TableDescription) Views() []TableQuery {
	table := d.Table
	if table == nil || table.View == nil || table.View.DuckDB == "" {
		return nil
	}

	var header strings.Builder
	header.WriteString(viewHeader)
	for _, warning := range d.ViewWarnings() {
		header.WriteString(sqlComment("Warning: " + warning))
	}

	name := strings.NewReplacer(".", "_", "-", "_").Replace(table.Topic) + "_current"
	setup, source := d.duckDBSource("ATTACH IF NOT EXISTS")
	return []TableQuery{
		{"DuckDB", fmt.Sprintf("%s%sCREATE OR REPLACE VIEW \"%s\" AS\nWITH records AS (SELECT * FROM %s),\n%s;",
			&header, setup, name, source, table.View.DuckDB)},
		{"Spark", fmt.Sprintf("%s-- The session needs the Iceberg catalog of the table under the name lake.\n"+
			"CREATE OR REPLACE TEMPORARY VIEW `%s` AS\nWITH records AS (SELECT * FROM lake.`%s`.`%s`),\n%s;",
			&header, name, d.Settings.Configs["tables.namespace"], table.Topic, table.View.Spark)},
	}
}

// ViewWarnings returns the reasons why the view may differ from the current state of the topic's keys. The table must have a view.
func (d TableDescription) ViewWarnings() []string {
	table := d.Table
	all := slices.Concat(table.View.Warnings, table.Omissions)
	if table.Retention {
		all = append(all, "table.retention.ms drops or has dropped old rows, so keys that have not changed since are missing.")
	}
	if table.Behind || table.Problem != "" || table.State == adminapi.TableStopped {
		all = append(all, "The brokers are not keeping the table current, so it may lack recent changes.")
	}
	for _, split := range table.Splits {
		if split.Expression == "" {
			all = append(all, split.String())
		}
	}
	return all
}

// sqlComment returns a line in which untrusted text cannot end the comment or the statement, or name one of Spark's variables.
func sqlComment(text string) string {
	return "-- " + strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) || strings.ContainsRune(`;$\`, r) {
			return '?'
		}
		return r
	}, text) + "\n"
}
