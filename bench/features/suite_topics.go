package features

import "slices"

// topicSuite has many topics with one record each, and a group that has read them.
func topicSuite() suite {
	return suite{unit: "topics", small: 10,
		setup: all(createTopics("shop-$I"), produceEach("shop-$I"), sh("brolga consume 'shop-*' --group billing")),
		rows:  slices.Concat(readTopicRows(), clusterRows(), offsetRows(), changeTopicRows()),
	}
}

func readTopicRows() []row {
	everyTopic, everyOrder := prints("shop-", each), prints(orderMark, each)
	described := prints("PartitionCount", each)
	const describe = bootstrap + " --describe --topic 'shop-.*'"
	page, fullPage := get("$CONSOLE/topics?q=shop-&limit=50"), prints(`"name":"shop-`, upTo(50))
	pinged, onePartition := prints("ping", exactly(pings)), sh("brolga topic create $NAME --partitions 1")
	return []row{
		{"topic-list", command, nil, sh("brolga topic list"), everyTopic},
		{"topic-list", tool, nil, sh("brolga kafka-topics --list" + bootstrap), everyTopic},
		{"topic-list", proxy, nil, get("$PROXY/topics"), everyTopic},
		{"topic-list", kcat, nil, sh("kcat -b $BROKERS -L"), everyTopic},
		{"topic-sizes", command, nil, sh("brolga topic list --wide"), everyTopic},
		{"topic-sizes", console, eventually(page, fullPage), page, fullPage},
		{"topic-describe", command, nil, sh("brolga topic describe 'shop-*' --json"), prints(`"name": "shop-`, each)},
		{"topic-describe", tool, nil, sh("brolga kafka-topics" + describe), described},
		{"topic-describe", javaTool, nil, sh(java + "TopicCommand" + describe), described},
		{"topic-describe-wide", command, nil, sh("brolga topic describe 'shop-*' --wide"), prints("Topic shop-", each)},
		{"topic-offsets", tool, nil, sh("brolga kafka-get-offsets" + bootstrap), everyTopic},
		{"topic-configs", tool, nil, sh("brolga kafka-configs --describe --entity-type topics" + bootstrap), everyTopic},
		{"export-topics", command, nil, sh("brolga export --only topics"), everyTopic},
		{"diff-topics", command, writeEach("same.yaml", "topics:", "  - {name: shop-$I, partitions: 1}"),
			sh("brolga diff same.yaml --json"), prints("shop-", exactly(0))},
		{"consume-topics", command, nil, sh("brolga consume 'shop-*'"), everyOrder},
		{"consume-topics-group", command, nil, sh("brolga consume 'shop-*' --group $NAME"), all(everyOrder, hasRead("$NAME", each))},
		{"consume-topics-group", proxy, nil, pollProxy(`{"topic_pattern":"shop-.*"}`), everyOrder},
		{"consume-follow", command, onePartition, follow("brolga consume 'shop-*' $NAME --follow"), pinged},
		{"consume-follow", librdkafka, onePartition, follow("$PYTHON peers.py follow $BROKERS shop- $N $NAME"), pinged},
	}
}

// advice is what doctor recommends for the cluster of a trial.
const advice = "min.insync.replicas=2"

// doctor accepts exit code 1, because doctor finds it serious that the data is in a temporary directory.
func doctor(t *trial) error {
	p, err := t.start("brolga doctor --json -b $BROKERS", t.output)
	if err != nil {
		return err
	}
	if err := p.wait(); p.ExitState().ExitCode() != 1 {
		return err
	}
	return nil
}

func clusterRows() []row {
	return []row{
		{"health", command, nil, sh("brolga health $METRICS --json"), mentions("true")},
		{"health", console, nil, get("$CONSOLE/overview"), mentions(`"verdict"`)},
		{"doctor", command, nil, doctor, mentions(advice)},
		{"doctor", console, nil, get("$CONSOLE/recommendations"), mentions(advice)},
		{"metrics", metrics, nil, get("$METRICS/metrics"), mentions(`topic="shop-0"`)},
		{"cluster-status", command, nil, sh("brolga cluster status --json"), mentions("brokers")},
		{"cluster-status", console, nil, get("$CONSOLE/brokers"), prints(`"host"`, exactly(3))},
		{"cluster-plan", command, nil, sh("brolga cluster maintenance 3 --dry-run --verbose"), mentions("away from broker 3")},
		{"log-dirs", tool, nil, sh("brolga kafka-log-dirs --describe --broker-list 1" + bootstrap), prints("shop-", each)},
		{"data-flow", console, nil, get("$CONSOLE/data-flow"), mentions("shop-")},
	}
}

// offsetRows use a group that has read all topics.
func offsetRows() []row {
	reader := sh("brolga group reset-offsets $NAME --to-group billing --yes")
	rewound := hasRead("$NAME", exactly(0))
	return []row{
		{"offsets-describe", command, nil, sh("brolga group describe billing"), prints("shop-", each)},
		{"offsets-describe", tool, nil, sh("brolga kafka-consumer-groups --describe --group billing" + bootstrap), prints("shop-", each)},
		{"offsets-describe", console, nil, get("$CONSOLE/groups/billing"), mentions("shop-")},
		{"offsets-copy", command, nil, reader, hasRead("$NAME", each)},
		{"offsets-reset", command, reader, sh("brolga group reset-offsets $NAME --to-time 1d --yes"), rewound},
		{"offsets-reset", console, reader, post("$CONSOLE/groups/$NAME/reset", `{"to":"duration","durationMs":86400000}`), rewound},
		{"offsets-reset", tool, reader,
			sh("brolga kafka-consumer-groups --reset-offsets --group $NAME --all-topics --by-duration P1D --execute" + bootstrap), rewound},
	}
}

// changeTopicRows come last, because they add topics.
func changeTopicRows() []row {
	listed := func(want amount) step { return eventually(sh("brolga topic list"), prints("$NAME-", want)) }
	configured := func(text string) step { return eventually(sh("brolga export --only topics"), prints(text, each)) }
	return []row{
		{"topic-alter", command, writeEach("alter.yaml", "topics:", "  - {name: shop-$I, configs: {max.message.bytes: 2000001}}"),
			sh("brolga apply alter.yaml"), configured("2000001")},
		{"topic-alter", console, nil,
			postNames("$CONSOLE/topics/bulk", `{"action":"config","topics":[%s],"set":{"max.message.bytes":"2000002"}}`, "shop-$I"),
			configured("2000002")},
		{"topic-delete", command, createTopics("$NAME-$I"), sh("brolga topic delete \"$NAME-*\" --yes"), listed(exactly(0))},
		{"topic-delete", console, createTopics("$NAME-$I"),
			postNames("$CONSOLE/topics/bulk", `{"action":"delete","topics":[%s]}`, "$NAME-$I"), listed(exactly(0))},
		{"topic-create", command, nil, sh("brolga topic create --partitions 1 $(seq -f $NAME-%g $N)"), listed(each)},
		{"apply-topics", command, writeEach("new.yaml", "topics:", "  - {name: $NAME-$I, partitions: 1}"),
			sh("brolga apply new.yaml"), listed(each)},
		{"apply-topics", librdkafka, nil, sh("$PYTHON peers.py create_topics $BROKERS $NAME- $N"), listed(each)},
	}
}

// partitionSuite has one topic with many partitions, and as many records.
func partitionSuite() suite {
	everyOrder := prints(orderMark, each)
	return suite{unit: "partitions", small: 10,
		setup: all(sh("brolga topic create wide --partitions $N"), produceEach("wide")),
		rows: []row{
			{"partitions-consume", command, nil, sh("brolga consume wide"), everyOrder},
			{"partitions-consume", console, nil, get("$CONSOLE/topics/wide/messages/export?position=oldest&format=ndjson"), everyOrder},
			{"partitions-consume", kcat, nil, sh(kcatRead + " -t wide"), everyOrder},
			{"partitions-newest", command, nil, sh("brolga consume wide --tail 10"), prints(orderMark, upTo(10))},
			{"partitions-newest", console, nil, get("$CONSOLE/topics/wide/messages?limit=10"), prints(`"offset"`, upTo(10))},
			{"partitions-since", command, nil, sh("brolga consume wide --since 1d"), everyOrder},
			{"partitions-describe", command, nil, sh("brolga topic describe wide --json"), prints(`"leader"`, each)},
			{"partitions-describe", console, nil, get("$CONSOLE/topics/wide"), prints(`"leader"`, each)},
			{"partitions-describe", proxy, nil, get("$PROXY/topics/wide/partitions"), prints(`"partition"`, each)},
			{"partitions-produce", command, writeOrders("orders.json", 0),
				sh("brolga produce wide --key-field id < orders.json"), holds("wide", twice)},
			{"partitions-purge", command, nil, sh("brolga topic delete-records wide --all --yes"), holds("wide", exactly(0))},
		},
	}
}
