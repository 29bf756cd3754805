package adminapi

import "strings"

// TableState says whether records are being copied to a table.
type TableState string

// The states of a table.
const (
	TableStarting TableState = "starting" // the writer has not finished its first round
	TableCopying  TableState = "copying"  // the last round ended before the end of the topic
	TableCurrent  TableState = "current"  // the last round reached the end of the topic
	TableFailing  TableState = "failing"  // the last round failed, and the writer keeps trying
	TableBlocked  TableState = "blocked"  // the table needs `brolga table reset`, or its writer needs more memory
	TableStopped  TableState = "stopped"  // the table exists, but is not enabled
)

// Table is the status of a topic's Iceberg table. Times are Unix milliseconds, or 0 if unknown.
type Table struct {
	Topic string `json:"topic"`
	// TopicDeleted is set for a stopped table whose topic does not exist.
	TopicDeleted bool `json:"topicDeleted,omitempty"`
	TableContents
	TableProgress
}

// TableContents is what a table's metadata says. It is empty until the table has been loaded.
type TableContents struct {
	UUID      string `json:"uuid,omitempty"`
	ClusterID string `json:"clusterId,omitempty"`
	Location  string `json:"location,omitempty"`
	Rows      int64  `json:"rows"`
	Files     int64  `json:"files"`
	Bytes     int64  `json:"bytes"`
	Snapshots int    `json:"snapshots"`
	// AppendedMs is when rows were last added.
	AppendedMs int64 `json:"appendedMs"`
	// ErrorRows counts the rows with a kafka_error that were ever added. LastError is the latest, and may quote a record.
	ErrorRows int64  `json:"errorRows"`
	LastError string `json:"lastError,omitempty"`
	// MissedOffsets counts the offsets that were ever deleted before they were copied. Gaps has the latest 20 ranges of them
	// since the last reset.
	MissedOffsets int64      `json:"missedOffsets"`
	Gaps          []TableGap `json:"gaps,omitempty"`
	// Lost is set, until a reset, if the table replaces one that has vanished.
	Lost bool `json:"lost,omitempty"`
	// Retention is set in a description if the table has table.retention.ms, or if that has ever dropped rows.
	Retention bool `json:"retention,omitempty"`
	// Omissions says, in a description, why columns may lack values that the records have. It may name fields.
	Omissions []string `json:"omissions,omitempty"`
	// GeneralOmissions has those of the Omissions that reveal nothing about fields, for OmitColumns.
	GeneralOmissions []string `json:"-"`
	// Columns, Splits and View are set only in the description of a single table.
	Columns []TableColumn `json:"columns,omitempty"`
	Splits  []TableSplit  `json:"splits,omitempty"`
	View    *TableView    `json:"view,omitempty"`
}

// OmitColumns removes the columns and everything that is derived from them.
func (c *TableContents) OmitColumns() {
	c.Columns, c.Splits, c.View = nil, nil, nil
	c.Omissions = c.GeneralOmissions
}

// TableProgress is what only a table's writer knows.
type TableProgress struct {
	State TableState `json:"state"`
	// Problem is the cause of TableFailing or TableBlocked, with its remedy if one is known.
	Problem string `json:"problem,omitempty"`
	// MaintenanceProblem says why files cannot be merged or removed. Rows are still added.
	MaintenanceProblem string `json:"maintenanceProblem,omitempty"`
	// Lag is the number of committed offsets that the last round left uncopied, or -1 if it is unknown.
	Lag int64 `json:"lag"`
	// CurrentAsOfMs is the latest time up to which this writer has seen all committed records copied.
	CurrentAsOfMs int64 `json:"currentAsOfMs"`
	// StaleMs is the time since CurrentAsOfMs or, if that is unknown, since the writer took over the table.
	StaleMs int64 `json:"staleMs"`
	// Behind is set if StaleMs exceeds the interval between rounds by five minutes.
	Behind bool `json:"behind"`
}

// TableGap is a range of offsets that were deleted before they were copied.
type TableGap struct {
	Partition int32 `json:"partition"`
	From      int64 `json:"from"`
	To        int64 `json:"to"` // exclusive
}

// TableColumn is a top-level column.
type TableColumn struct {
	Name string `json:"name"`
	Type string `json:"type"` // such as long or list<struct<sku: string>>
	// Kafka is set for the columns that every table has, such as kafka_offset.
	Kafka bool `json:"kafka,omitempty"`
}

// TableSplit is a field whose values are in several columns, because its type has changed.
type TableSplit struct {
	// Columns has paths such as after.total or items[].price.
	Columns []string `json:"columns"`
	// Expression joins them in DuckDB, or is "" if no type holds them all exactly. "element.N" belongs to the Nth list or map.
	Expression string `json:"expression,omitempty"`
}

// String describes the split and its remedy.
func (s TableSplit) String() string {
	text := "A field changed its type, and is split into the columns " + strings.Join(s.Columns, " and ") + ". "
	if s.Expression == "" {
		return text + "No type holds all values exactly, so query each column."
	}
	return text + "Join them in DuckDB with " + s.Expression
}

// TableView selects the latest row of each key.
type TableView struct {
	// DuckDB and Spark are the rest of a query that starts with "WITH records AS (…),". If they are empty, the first warning says why.
	DuckDB string `json:"duckdb"`
	Spark  string `json:"spark"`
	// Warnings has the reasons in the table's metadata why the result may be wrong.
	Warnings []string `json:"warnings,omitempty"`
}
