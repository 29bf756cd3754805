package health

// TableProblem is a problem of a topic's table, as its writer sees it.
type TableProblem struct {
	// Name is one of the findings that start with Table.
	Name   Name   `json:"name"`
	Topic  string `json:"topic"`
	Detail string `json:"detail"`
}

// checkTables adds one finding for each kind of problem. The names of the affected tables complete its summary.
func (e *evaluation) checkTables(reported []TableProblem) {
	for _, finding := range []Finding{
		{
			Name:    TableBlocked,
			Summary: "copying is blocked for ",
			Remedy:  "Records wait in the topic until the cause is removed. If the table is not needed, run brolga table stop TOPIC.",
		},
		{
			Name:    TableBehind,
			Summary: "copying is behind for ",
			Remedy: "Run brolga table describe TOPIC, and check the store, the catalog and the schema registry. " +
				"The topic's retention does not wait for its table, so raise it if records could expire first.",
		},
		{
			Name:    TableGaps,
			Summary: "records are missing from ",
			Remedy:  "Raise the topic's retention to prevent more gaps. To accept these, run brolga table reset TOPIC --to current.",
		},
		{
			Name:    TableLost,
			Summary: "copying has started over for ",
			Remedy:  "Check tables.url and its volume or catalog. To accept the new table, run brolga table reset TOPIC --to current.",
		},
		{
			Name:    TableMaintenanceFailing,
			Summary: "maintenance is failing for ",
			Remedy:  "Rows are still added, but files pile up. Check that the writer may list, read and delete objects in tables.url.",
		},
	} {
		var causes errorSet
		for _, p := range reported {
			if p.Name == finding.Name {
				causes.add("topic", p.Topic, noBroker, p.Detail)
			}
		}

		if causes.count > 0 {
			causes.fillIn(&finding)
			finding.Summary += pluralize(len(finding.Topics), "table ", "tables ") + shortList(finding.Topics)
			e.add(finding)
		}
	}
}
