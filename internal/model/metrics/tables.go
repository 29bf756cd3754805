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

	for _, t := range tables {
		out.value(stale, float64(t.StaleMs)/1000, t.Topic)
		if t.Lag >= 0 {
			out.value(lag, float64(t.Lag), t.Topic)
		}
		if t.Loaded {
			out.value(rows, float64(t.Rows), t.Topic)
			out.value(files, float64(t.Files), t.Topic)
			out.value(bytes, float64(t.Bytes), t.Topic)
			out.value(errorRows, float64(t.ErrorRows), t.Topic)
			out.value(missed, float64(t.MissedOffsets), t.Topic)
		}
	}
}
