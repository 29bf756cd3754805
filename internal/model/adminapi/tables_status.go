package adminapi

import (
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/model/health"
)

// TableStatusOperation takes a TableQuery and returns a TableStatus. It covers the topics that the caller may DESCRIBE, and Columns,
// Splits, View, LastError and the Omissions that name fields require READ.
const TableStatusOperation = "tables.status"

// MaxTables limits each list in a TableStatus.
const MaxTables = 10_000

// TableGroup is the group without members to which table writers copy their offsets.
const TableGroup = "brolga-tables"

// TableLoss explains TableContents.Lost in a clause.
const TableLoss = "the writer did not find the topic's earlier table and began a new one, which lacks the rows of any expired records"

// TableQuery selects the table of a topic, which need not exist, or all tables if Topic is empty.
type TableQuery struct {
	Topic string `json:"topic,omitempty"`
	// Stored makes the broker read the store, for up to ten seconds. That adds the stopped tables and, with Topic, the columns.
	Stored bool `json:"stored,omitempty"`
}

// TableStatus is what one broker knows about tables.
type TableStatus struct {
	// Tables has the enabled tables of the topics whose partition 0 this broker leads. Others has the rest, if the query is Stored.
	Tables    []Table `json:"tables,omitempty"`
	Others    []Table `json:"others,omitempty"`
	Truncated bool    `json:"truncated,omitempty"`
	// Leader is set if this broker leads partition 0 of the query's topic.
	Leader bool `json:"leader,omitempty"`
	TableNotes
}

// TableNotes is what a broker says about a query apart from the tables.
type TableNotes struct {
	// Refusal says why the topic, or without one any topic, cannot be exported, and what to do. It is "" if it can.
	Refusal string `json:"refusal,omitempty"`
	// StoreError says why the result may lack what is only in the store.
	StoreError string `json:"storeError,omitempty"`
	// Settings is empty unless the query has a topic and tables.url is set.
	Settings TableSettings `json:"settings"`
}

// TableSettings tells a client where the tables are. It has no secrets.
type TableSettings struct {
	// Configs has tables.url, tables.namespace and, if they are set, the addresses of the store and of an external catalog.
	Configs map[string]string `json:"configs,omitempty"`
	// CatalogURL is the address of the external or built-in catalog, or "" if there is neither.
	CatalogURL string `json:"catalogUrl,omitempty"`
	// AnyHost is set if the catalog listens on all interfaces. The localhost in CatalogURL then stands for the broker's host.
	AnyHost bool `json:"anyHost,omitempty"`
	// Login is set if the built-in catalog requires one. It accepts user:password as a bearer token.
	Login bool `json:"login,omitempty"`
	// Warning describes a risk of this configuration.
	Warning string `json:"warning,omitempty"`
}

// Problems returns the table's input for the health model. A failed round is none until the table is behind.
func (t *Table) Problems() (all []health.TableProblem) {
	add := func(name health.Name, detail string) {
		all = append(all, health.TableProblem{Name: name, Topic: t.Topic, Detail: wording.Clip(detail, 1000)})
	}

	switch {
	case t.State == TableBlocked:
		add(health.TableBlocked, t.Problem)
	case t.Behind && t.Problem != "":
		add(health.TableBehind, t.Problem)
	case t.Behind:
		add(health.TableBehind, "the writer has not caught up for "+wording.FormatDuration(time.Duration(t.StaleMs)*time.Millisecond))
	}

	if t.Lost {
		add(health.TableLost, TableLoss)
	}
	if len(t.Gaps) > 0 {
		add(health.TableGaps, t.Gaps[len(t.Gaps)-1].String())
	}
	if t.MaintenanceProblem != "" {
		add(health.TableMaintenanceFailing, t.MaintenanceProblem)
	}
	return all
}

// String describes the gap in a clause.
func (g TableGap) String() string {
	return fmt.Sprintf("offsets %d to %d of partition %d were deleted before they were copied", g.From, g.To-1, g.Partition)
}

// OtherClustersTable returns the Problem of a table whose offsets belong to another cluster.
func OtherClustersTable(topic, clusterID string) string {
	return fmt.Sprintf("The table belongs to another cluster, %s. If that is still in use, give this one its own tables.url or "+
		"tables.namespace. Otherwise, take the table over with brolga table reset %[2]s --to earliest (or --to current after a restore "+
		"or a failover), or remove it with brolga table delete %[2]s --force; the rows of expired records will not return.", clusterID, topic)
}
