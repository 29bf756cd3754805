package features

// schemaSuite has many subjects, and one subject with as many versions.
func schemaSuite() suite {
	// Each $NAME and $I has its own schema, which is compatible with the others.
	const schema = `{\"type\":\"record\",\"name\":\"R\",\"fields\":[{\"name\":\"f$NAME$I\",\"type\":\"int\",\"default\":0}]}`
	register := func(subject string) step {
		return forEach(post("$REGISTRY/subjects/"+subject+"/versions", `{"schema":"`+schema+`"}`))
	}
	everySubject := prints("event-", each)
	registered := all(discardOutput, get("$REGISTRY/subjects"), prints("$NAME-", each))

	return suite{unit: "schemas", small: 10,
		setup: all(register("event-$I"), register("history")),
		rows: []row{
			{"schema-list", command, nil, sh("brolga schema list"), everySubject},
			{"schema-list", registry, nil, get("$REGISTRY/schemas?latestOnly=true"), everySubject},
			{"schema-list", console, nil, get("$CONSOLE/subjects?q=event-&limit=50"), prints(`"name":"event-`, upTo(50))},
			{"schema-versions", command, nil, sh("brolga schema list history --json"), prints(`"version"`, each)},
			{"schema-versions", console, nil, get("$CONSOLE/subjects/history"), prints(`"version"`, each)},
			{"schema-get", registry, nil, forEach(get("$REGISTRY/subjects/event-$I/versions/latest")), everySubject},
			{"schema-check", registry, nil, post("$REGISTRY/compatibility/subjects/history/versions", `{"schema":"`+schema+`"}`),
				mentions(`"is_compatible":true`)},
			{"schema-export", command, nil, sh("brolga schema export"), everySubject},
			{"export-schemas", command, nil, sh("brolga export --only schemas"), everySubject},
			{"schema-import", command, all(sh("brolga schema export > all.json"), sh("sed -i s/event-/$NAME-/ all.json")),
				sh("brolga schema import all.json"), registered},
			{"schema-register", registry, nil, register("$NAME-$I"), registered},
			{"schema-register", console, nil, forEach(post("$CONSOLE/subjects/$NAME-$I/versions", `{"type":"AVRO","schema":"`+schema+`"}`)),
				registered},
			{"schema-evolve", registry, nil, register("$NAME"),
				all(discardOutput, get("$REGISTRY/subjects/$NAME/versions/latest"), mentions(`"version":$N,`))},
			{"apply-schemas", command, writeEach("schemas.yaml", "schemas:", `  - {subject: $NAME-$I, type: avro, schema: "`+schema+`"}`),
				sh("brolga apply schemas.yaml"), registered},
		},
	}
}
