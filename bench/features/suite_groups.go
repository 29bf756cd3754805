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

// queueSuite has share groups with many jobs. Each row has its own topic and group, both named $NAME.
func queueSuite() suite {
	const consumer = "brolga kafka-console-share-consumer --topic $NAME --group $NAME --max-messages $N" + bootstrap
	// Such a consumer waits at each broker that has no job, so the guide to share groups advises a short wait.
	const onePerPoll = " --command-property share.acquire.mode=record_limit --command-property max.poll.records=1" +
		" --command-property fetch.max.wait.ms=10"
	const worker = "brolga work $NAME $NAME --post $HANDLER --workers 8"
	configure := func(flags string) step { return sh("brolga group alter $NAME " + flags) }
	queueOf := func(file string) step {
		return all(fill("$NAME", file), configure("--set share.auto.offset.reset=earliest"))
	}
	queue, keyOrder := queueOf("orders.json"), configure("--set share.delivery.order=key")
	deadLetters := func(copies string) step {
		return all(queue, configure("--dead-letter-topic dlq.$NAME"), configure("--set errors.deadletterqueue.copy.record.enable="+copies),
			sh(consumer+" --reject"), eventually(holds("dlq.$NAME", each)))
	}
	everyJob, redriven := prints(orderMark, each), holds("$NAME", twice)

	return suite{unit: "jobs", small: 10,
		// The first share group creates the topic of the share coordinators.
		setup: all(writeOrders("orders.json", 0), writeOrders("large.json", 20_000), func(t *trial) error {
			t.variables["NAME"] = "first"
			return all(queue, sh(consumer))(t)
		}),
		rows: []row{
			{"queue-consume", tool, queue, sh(consumer), everyJob},
			{"queue-one-per-poll", tool, queue, sh(consumer + onePerPoll), everyJob},
			{"queue-large", tool, queueOf("large.json"), sh(consumer), everyJob},
			{"queue-large-key-order", tool, all(queueOf("large.json"), keyOrder), sh(consumer), everyJob},
			{"queue-reject", tool, all(queue, configure("--dead-letter-topic dlq.$NAME")),
				all(sh(consumer+" --reject"), eventually(holds("dlq.$NAME", each))), holds("dlq.$NAME", each)},
			{"work", command, queue, handleJobs(worker), everyJob},
			{"work-key-order", command, all(queue, keyOrder), handleJobs(worker), everyJob},
			{"dead-letters", console, deadLetters("false"), get("$CONSOLE/topics/dlq.$NAME/dead-letters?limit=20"), mentions(`"total":"$N"`)},
			{"redrive-copies", command, deadLetters("true"), sh("brolga redrive dlq.$NAME --yes"), redriven},
			{"redrive-references", command, deadLetters("false"), sh("brolga redrive dlq.$NAME --yes"), redriven},
			{"redrive-references", console, deadLetters("false"), post("$CONSOLE/topics/dlq.$NAME/redrive", "{}"), redriven},
		},
	}
}
