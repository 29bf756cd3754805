package features

// copySuite copies many records to backups, tables and other clusters.
func copySuite() suite {
	filled, backup := fill("$NAME", "orders.json"), sh("brolga backup create $NAME")
	copied := holds("$NAME", each)
	source := all(sh("brolga topic create $NAME -b $SOURCE"), sh("brolga produce $NAME -b $SOURCE < orders.json"),
		write("mirrors/$NAME.properties", "bootstrap.servers=$SOURCE\nmirror.topics=$NAME\nmirror.groups=$NAME\n"))
	mirror := all(sh("brolga mirror create $NAME --yes"), eventually(copied))

	return suite{unit: "records to copy", small: 3000,
		settings: []string{"storage.url=file://$HOME/store", "tables.url=file://$HOME/tables", "tables.listener=none",
			"mirror.config.dir=$HOME/mirrors"},
		setup: all(writeOrders("orders.json", 0), fill("orders", "orders.json"), sh("brolga backup create first"), startSource),
		rows: []row{
			{"backup-verify", command, nil, sh("brolga backup verify first"), mentions("first")},
			{"backup-copy", command, sh("mkdir offsite"), sh("brolga backup copy first --to file://$HOME/offsite"),
				sh("brolga backup verify first --from file://$HOME/offsite")},
			{"backup-create", command, filled, backup, sh("brolga backup verify $NAME")},
			{"restore-topic", command, nil, all(sh("brolga restore topic orders --at first --as $NAME"), sh("brolga consume $NAME")),
				prints(orderMark, each)},
			{"table", command, filled, sh("brolga table create $NAME"),
				all(discardOutput, sh("brolga table describe $NAME --json"), mentions(`"rows": $N,`))},
			{"table", duckDB, nil, sh("$READERS_PYTHON peers.py to_parquet orders.json orders.parquet"), mentions("$N rows")},
			{"mirror-create", command, source, mirror, copied},
			{"mirror-verify", command, all(source, mirror), sh("brolga mirror verify mirrors/$NAME.properties --topics $NAME"),
				mentions("No differences")},
			{"mirror-failover", command, all(source, mirror), sh("brolga mirror failover $NAME --yes"), sh("brolga produce $NAME --value new")},
		},
	}
}
