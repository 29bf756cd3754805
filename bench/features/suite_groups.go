package features

// groupSuite has many consumer groups that have read one topic.
func groupSuite() suite {
	const describeAll = bootstrap + " --describe --all-groups"
	everyGroup, everyOffset := prints("team-", each), prints("team-", func(size int) int { return 4 * size }) // the topic has 4 partitions
	page, fullPage := get("$CONSOLE/groups?q=team-&limit=50"), prints(`"name":"team-`, upTo(50))
	sampled := eventually(get("$CONSOLE/groups?q=$NAME-&limit=1"), mentions(`"matched":$N,`))
	doomed := createGroups("$NAME-$I", "bench")
	gone := all(discardOutput, sh("brolga group list"), prints("$NAME-", exactly(0)))
	return suite{unit: "groups", small: 10,
		setup: createGroups("team-$I", "bench"),
		rows: []row{
			{"group-list", command, nil, sh("brolga group list"), everyGroup},
			{"group-list", tool, nil, sh("brolga kafka-consumer-groups --list --state" + bootstrap), everyGroup},
			{"group-list", console, eventually(page, fullPage), page, fullPage},
			{"group-describe", command, nil, sh("brolga group describe 'team-*' --json"), prints(`"name": "team-`, each)},
			{"group-describe", tool, nil, sh("brolga kafka-consumer-groups" + describeAll + " 2>/dev/null"), everyOffset},
			{"group-describe", javaTool, nil, sh(java + "consumer.group.ConsumerGroupCommand" + describeAll), mentions("team-0 ")},
			{"group-reset", tool, nil, sh("brolga kafka-consumer-groups --reset-offsets --all-groups --all-topics --to-earliest --execute" +
				bootstrap), all(everyOffset, hasRead("team-0", exactly(0)))},
			{"doctor-groups", command, nil, doctor, mentions(advice)},
			{"apply-groups", command, writeEach("groups.yaml", "groups:", "  - {name: team-$I, configs: {lag.warning.ms: 7200001}}"),
				sh("brolga apply groups.yaml"), eventually(sh("brolga export --only groups"), prints("7200001", each))},
			{"group-delete", command, doomed, sh(`brolga group delete "$NAME-*" --yes`), gone},
			{"group-delete", console, all(doomed, sampled), postNames("$CONSOLE/groups/delete", `{"groups":[%s]}`, "$NAME-$I"), gone},
		},
	}
}
