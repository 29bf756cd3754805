package adminapi

import (
	"fmt"
	"testing"
)

func TestTableProblems(t *testing.T) {
	for want, table := range map[string]Table{
		"[]":                      {TableProgress: TableProgress{State: TableFailing, Problem: "one timeout"}},
		"[{table_behind t why}]":  {TableProgress: TableProgress{State: TableFailing, Problem: "why", Behind: true}},
		"[{table_blocked t why}]": {TableProgress: TableProgress{State: TableBlocked, Problem: "why", Behind: true}},

		"[{table_maintenance_failing t why}]": {TableProgress: TableProgress{MaintenanceProblem: "why"}},
		"[{table_gaps t offsets 2 to 4 of partition 1 were deleted before they were copied}]": {
			TableContents: TableContents{Gaps: []TableGap{{Partition: 1, From: 2, To: 5}}},
		},
	} {
		table.Topic = "t"
		if got := fmt.Sprint(table.Problems()); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
