package metrics

// Table describes a table that this process writes. The fields are those of adminapi.Table.
type Table struct {
	Topic        string
	Lag, StaleMs int64
	// Loaded is set if the remaining fields are known.
	Loaded                                       bool
	Rows, Files, Bytes, ErrorRows, MissedOffsets int64
}

func collectTables(out *emitter, source *Source[[]Table]) {
	tables, _ := source.call()
	rows := out.desc("brolga_table_rows", "Number of rows in a table.", "topic")
	files := out.desc("brolga_table_files", "Number of data files in a table.", "topic")
	bytes := out.desc("brolga_table_bytes", "Size of the data files of a table.", "topic")
	errorRows := out.desc("brolga_table_error_rows", "Number of rows with a kafka_error that were ever added to a table.", "topic")
	missed := out.desc("brolga_table_missed_offsets", "Number of offsets that were deleted before they were copied to a table.", "topic")
	lag := out.desc("brolga_table_lag", "Number of offsets that the last round did not copy to a table.", "topic")
	stale := out.desc("brolga_table_stale_seconds", "Time since a table was last known to have all committed records.", "topic")

	for _, table := range tables {
		out.value(stale, float64(table.StaleMs)/1000, table.Topic)
		if table.Lag >= 0 {
			out.value(lag, float64(table.Lag), table.Topic)
		}
		if table.Loaded {
			out.value(rows, float64(table.Rows), table.Topic)
			out.value(files, float64(table.Files), table.Topic)
			out.value(bytes, float64(table.Bytes), table.Topic)
			out.value(errorRows, float64(table.ErrorRows), table.Topic)
			out.value(missed, float64(table.MissedOffsets), table.Topic)
		}
	}
}
