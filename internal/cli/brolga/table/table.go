// Package table implements brolga table, which manages the Iceberg tables of topics.
package table

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/native/action"
	"github.com/brolga-io/brolga/internal/cli/native/flagtype"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// Command returns brolga table.
func Command(env *process.Env) *cobra.Command {
	return native.Family("table", "Copy topics to Iceberg tables, to query them with SQL (preview)",
		createCommand(env), listCommand(env), describeCommand(env), viewCommand(env), stopCommand(env), resetCommand(env), deleteCommand(env))
}

// topicCommand builds a command whose argument is a topic.
func topicCommand(env *process.Env, s native.Spec, run func(action.Call, string) error, checks ...func(*native.Call) error) *cobra.Command {
	s.Connect = native.Cluster
	s.Args = cobra.ExactArgs(1)
	s.Complete = []native.Names{native.Topics}
	s.Run = action.Connected(func(c action.Call, args []string) error { return explainUnsupported(run(c, args[0])) }, checks...)
	return native.New(env, s)
}

// explainUnsupported replaces the error of brokers that cannot write tables with advice.
func explainUnsupported(err error) error {
	if adminapi.IsUnsupported(err) {
		return errors.New("these brokers cannot write tables; run brolga table-writer, and pass its properties to describe, view, reset " +
			"or delete with --config")
	}
	return err
}

func errNoTable(topic string) error {
	return fmt.Errorf("topic %s has no table; create one with brolga table create, or use --config for that of a standalone writer", topic)
}

func listCommand(env *process.Env) *cobra.Command {
	return native.New(env, native.Spec{
		Use: "list", Aliases: []string{"ls"}, Short: "List tables", Connect: native.Cluster, Example: "brolga table list",
		Long: "List the tables of the topics that you may describe, including stopped tables and those of deleted topics.",
		Run:  action.Connected(list),
	})
}

func list(c action.Call, _ []string) error {
	all, err := manage.ListTables(c.Context(), c.Cluster.Kafka())
	if err != nil {
		return explainUnsupported(err)
	}
	if all.StoreError != "" {
		err = errors.New("the list may lack stopped tables: " + all.StoreError)
	}
	return errors.Join(err, c.Print(all.Tables, func() { printTables(c, all.Tables...) }))
}

func printTables(c action.Call, all ...adminapi.Table) {
	var rows [][]string
	for _, table := range all {
		row := action.Row(table.Topic, table.State, "-", "-", "-")
		if table.UUID != "" {
			row = action.Row(table.Topic, table.State, table.Rows, table.ErrorRows, wording.FormatBytes(table.Bytes))
		}

		asOf := "-"
		if table.CurrentAsOfMs > 0 {
			asOf = time.Duration(table.StaleMs*int64(time.Millisecond)).Round(time.Second).String() + " ago"
		}

		var notes []string
		note := func(applies bool, text string) {
			if applies {
				notes = append(notes, text)
			}
		}
		note(table.Behind, "behind")
		note(table.Lag > 0, fmt.Sprint("lag ", table.Lag))
		note(table.Lost, "its earlier files were lost")
		note(table.MissedOffsets > 0, fmt.Sprint("missed offsets: ", table.MissedOffsets))
		note(table.MaintenanceProblem != "", "maintenance is failing")
		note(table.State == adminapi.TableStopped && table.Problem != "", "it belongs to another cluster")
		note(table.TopicDeleted, "the topic was deleted")

		rows = append(rows, append(row, asOf, strings.Join(notes, ", ")))
	}
	c.List([]string{"TABLE", "STATE", "ROWS", "ERRORS", "SIZE", "CAUGHT UP", "NOTE"}, rows,
		"No tables were found. Create one with brolga table create.")
}

func describeCommand(env *process.Env) *cobra.Command {
	return withConfigFlag(topicCommand(env, native.Spec{
		Use: "describe TOPIC", Short: "Show the status and the columns of a table, and how to query it",
		Example: "brolga table describe orders\nbrolga table describe orders --config table-writer.properties",
	}, describe))
}

// locateExisting is like locate, but fails if there is no table.
func locateExisting(c action.Call, topic string) (manage.TableDescription, error) {
	d, _, err := locate(c, topic)
	switch {
	case err != nil || d.Table != nil:
		return d, err
	case d.StoreError != "":
		return d, errors.New(d.StoreError)
	}
	return d, errNoTable(topic)
}

func describe(c action.Call, topic string) error {
	described, err := locateExisting(c, topic)
	if err != nil {
		return err
	}
	for _, warning := range described.Warnings() {
		c.Warn(warning)
	}

	table := described.Table
	return c.Print(description{table, described.Queries(), described.Views()}, func() {
		printTables(c, *table)
		if table.Location != "" {
			c.Env.Outf("\nLocation: %s\n", table.Location)
		}
		if table.LastError != "" {
			c.Env.Outf("Last error row: %s\n", table.LastError)
		}

		var columns [][]string
		for _, column := range table.Columns {
			columns = append(columns, []string{column.Name, column.Type})
		}
		if len(columns) > 0 {
			c.Env.Outln("")
			c.Table([]string{"COLUMN", "TYPE"}, columns)
		}

		for _, q := range described.Queries() {
			printQuery(c, q)
		}
	})
}

type description struct {
	*adminapi.Table
	Queries []manage.TableQuery `json:"queries"`
	View    []manage.TableQuery `json:"view"` // replaces the fragments in Table
}

func printQuery(c action.Call, q manage.TableQuery) {
	fmt.Fprintf(c.Env.Stdout, "\nQuery it with %s:\n%s\n", q.Engine, wording.EscapeText(q.Text))
}

func viewCommand(env *process.Env) *cobra.Command {
	engine := "duckdb"
	cmd := withConfigFlag(topicCommand(env, native.Spec{
		Use: "view TOPIC", Short: "Print the SQL for a view of the latest row of each key",
		Long: "Print a CREATE VIEW statement for the latest row of each key, without deleted keys. It joins split columns and unwraps " +
			"Debezium's change events. Rows without a key are left out. Print it again when the table's columns change.",
		Example: "brolga table view orders > view.sql\nbrolga table view orders --engine spark",
	}, func(c action.Call, topic string) error { return printView(c, topic, engine) }))
	flagtype.ChoiceFlag(env, cmd, &engine, "engine", "SQL dialect", "duckdb", "spark")
	return cmd
}

func printView(c action.Call, topic, engine string) error {
	described, err := locateExisting(c, topic)
	views := described.Views()
	switch {
	case err != nil:
		return err
	case described.StoreError != "" || described.Table.UUID == "":
		return errors.New("failed to read the table: " + cmp.Or(described.StoreError, described.Table.Problem, "it is being created; try again"))
	case described.Table.View == nil:
		return errors.New("the view needs the READ permission on topic " + topic + ", and brokers that are as new as this command")
	case len(views) == 0:
		return errors.New(strings.Join(described.Table.View.Warnings, " "))
	}

	if !c.Env.StdoutIsTerminal { // nobody sees the comments
		for _, warning := range described.ViewWarnings() {
			c.Warn(warning)
		}
	}

	view := views[slices.IndexFunc(views, func(q manage.TableQuery) bool { return strings.EqualFold(q.Engine, engine) })]
	result := map[string]any{"engine": view.Engine, "text": view.Text, "warnings": described.ViewWarnings()}
	return c.Print(result, func() { fmt.Fprintln(c.Env.Stdout, wording.EscapeText(view.Text)) })
}
