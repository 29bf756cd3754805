package features

import "slices"

// The prefixes of commands that several suites use.
const (
	bootstrap = " --bootstrap-server $BROKERS"
	java      = "java org.apache.kafka.tools."
	kcatRead  = "kcat -b $BROKERS -C -e -q"
)

// ordersPerBatch is about how many orders kcat sends in a request with its default settings, which allow a megabyte.
const ordersPerBatch = 4000

// recordSuite has one topic with many records.
func recordSuite() suite {
	return suite{unit: "records", small: 1000,
		setup: all(writeOrders("orders.json", 0), writeOrderSchemas(), fill("orders", "orders.json")),
		rows:  slices.Concat(consumeRows(), searchRows(), produceRows(), formatRows()),
	}
}

func consumeRows() []row {
	const consumer = bootstrap + " --topic orders --from-beginning --max-messages $N"
	everyOrder := prints(orderMark, each)
	return []row{
		{"consume-plain", command, nil, sh("brolga consume orders"), everyOrder},
		{"consume-plain", tool, nil, sh("brolga kafka-console-consumer" + consumer), everyOrder},
		{"consume-plain", kcat, nil, sh(kcatRead + " -t orders"), everyOrder},
		{"consume-plain", javaTool, nil, sh(java + "consumer.ConsoleConsumer" + consumer), everyOrder},
		{"consume-json", command, nil, sh("brolga consume orders --json"), everyOrder},
		{"consume-json", console, nil, get("$CONSOLE/topics/orders/messages/export?position=oldest&format=ndjson"), everyOrder},
		{"consume-json", kcat, nil, sh(kcatRead + " -t orders -J"), everyOrder},
		{"consume-nested", command, nil, sh("brolga consume orders --json --nested"), everyOrder},
		{"consume-nested", proxy, nil, get("$PROXY/topics/orders/records?follow=false"), everyOrder},
		{"consume-csv", console, nil, get("$CONSOLE/topics/orders/messages/export?position=oldest&format=csv"), everyOrder},
		{"consume-template", command, nil, sh(`brolga consume orders --format '%p:%o %k %v\n'`), everyOrder},
		{"consume-template", kcat, nil, sh(kcatRead + ` -t orders -f '%p:%o %k %s\n'`), everyOrder},
		{"consume-group", command, nil, sh("brolga consume orders --group $NAME"), all(everyOrder, hasRead("$NAME", each))},
		{"consume-group", proxy, nil, pollProxy(`{"topics":["orders"]}`), everyOrder},
		{"consume-newest", command, nil, sh("brolga consume orders --tail 10"), prints(orderMark, exactly(10))},
		{"consume-newest", console, nil, get("$CONSOLE/topics/orders/messages?limit=10"), prints(`"offset"`, exactly(10))},
	}
}

func searchRows() []row {
	const filter, export = "filter=value.status==%22refunded%22", "$CONSOLE/topics/orders/messages/export?position=oldest&format=ndjson&"
	refunded := prints(orderMark, hundredth)
	return []row{
		{"filter", command, nil, sh(`brolga consume orders --filter 'value.status == "refunded"'`), refunded},
		{"filter", console, nil, get(export + filter), refunded},
		{"filter", proxy, nil, get("$PROXY/topics/orders/records?follow=false&" + filter), refunded},
		{"filter-regex", command, nil, sh(`brolga consume orders --filter 'value matches "re[a-z]+ded"'`), refunded},
		{"search", command, nil, sh("brolga consume orders --search Refunded"), refunded},
		{"search", console, nil, get(export + "q=Refunded"), refunded},
		{"search", proxy, nil, get("$PROXY/topics/orders/records?follow=false&search=Refunded"), refunded},
		{"statistics", console, nil, post("$CONSOLE/topics/orders/statistics", "{}"), mentions(`"records":"$N"`)},
	}
}

func produceRows() []row {
	const producer = bootstrap + " --topic $NAME < orders.json"
	const byHundreds = " -X batch.num.messages=100 -X max.in.flight=1"
	topic, written := sh("brolga topic create $NAME"), holds("$NAME", each)
	forConsole := func(perRequest int) step {
		return all(topic, writeRequests(perRequest, `{"messages":[%s]}`, asTextValue))
	}
	forProxy := func(perRequest int) step { return all(topic, writeRequests(perRequest, `{"records":[%s]}`, asValue)) }
	toConsole, toProxy := postRequests("$CONSOLE/topics/$NAME/messages", plainJSON), postRequests("$PROXY/topics/$NAME", proxyJSON)
	return []row{
		{"produce-lines", command, topic, sh("brolga produce $NAME < orders.json"), written},
		{"produce-lines", tool, topic, sh("brolga kafka-console-producer" + producer), written},
		{"produce-lines", console, forConsole(ordersPerBatch), toConsole, written},
		{"produce-lines", proxy, forProxy(ordersPerBatch), toProxy, written},
		{"produce-lines", kcat, topic, sh("kcat -b $BROKERS -P -t $NAME < orders.json"), written},
		{"produce-lines", javaTool, topic, sh(java + "ConsoleProducer" + producer), written},
		{"produce-by-hundreds", console, forConsole(100), toConsole, written},
		{"produce-by-hundreds", proxy, forProxy(100), toProxy, written},
		{"produce-by-hundreds", kcat, topic, sh("kcat -b $BROKERS -P -t $NAME" + byHundreds + " < orders.json"), written},
		{"produce-keyed", command, topic, sh("brolga produce $NAME --key-field customer < orders.json"), written},
		{"produce-zstd", command, topic, sh("brolga produce $NAME --compression zstd < orders.json"), written},
		{"produce-zstd", kcat, topic, sh("kcat -b $BROKERS -P -t $NAME -z zstd < orders.json"), written},
		{"produce-array", command, all(topic, sh(`sed '1s/^/[/; $!s/$/,/; $s/$/]/' orders.json > array.json`)),
			sh("brolga produce $NAME --input array < array.json"), written},
		{"produce-json", command, all(topic, sh("brolga consume orders --json > exported.json")),
			sh("brolga produce $NAME --input json < exported.json"), written},
		{"copy-records", console, topic, post("$CONSOLE/topics/orders/messages/copy", `{"position":"oldest","to":"$NAME"}`), written},
		{"delete-records", command, fill("$NAME", "orders.json"),
			sh("brolga topic delete-records $NAME --all --yes"), holds("$NAME", exactly(0))},
		{"dump-log", tool, nil, sh("brolga kafka-dump-log --print-data-log --files $(ls brolga*/data/orders-*/*.log | paste -sd,)"),
			prints(orderMark, each)},
	}
}

// formatRows write and read records with schemas.
func formatRows() []row {
	topic := func(format string) step {
		return all(sh("brolga topic create $NAME"), sh("brolga schema register $NAME-value order."+format+" --type "+format))
	}
	produce, consume := sh("brolga produce $NAME < orders.json"), sh("brolga consume $NAME")
	serialized := all(holds("$NAME", each), discardOutput, sh("brolga consume $NAME --count 1 --json"), mentions("valueOriginal"))
	decoded := prints(`"`+orderMark, each)

	var rows []row
	for _, format := range []string{"avro", "protobuf", "json"} {
		rows = append(rows,
			row{"produce-schema-" + format, command, topic(format), produce, serialized},
			row{"consume-schema-" + format, command, all(topic(format), produce), consume, decoded})
	}

	avro, filled := topic("avro"), all(topic("avro"), produce)
	const avroTool = bootstrap + " --topic $NAME --property schema.registry.url=$REGISTRY"
	return append(rows, []row{
		{"produce-schema-avro", proxy, all(avro, writeRequests(ordersPerBatch, `{"value_schema_id":1,"records":[%s]}`, asValue)),
			postRequests("$PROXY/topics/$NAME", proxyAvro), serialized},
		{"produce-schema-avro", tool, avro,
			sh("brolga kafka-avro-console-producer" + avroTool + " --property value.schema.file=order.avro < orders.json"), serialized},
		{"consume-schema-avro", proxy, filled, get("$PROXY/topics/$NAME/records?follow=false"), decoded},
		{"filter-avro", command, filled, sh(`brolga consume $NAME --filter 'value.status == "refunded"'`), prints(orderMark, hundredth)},
		{"schema-check-records", command, filled, sh("brolga schema check order.avro --type avro --topic $NAME --records $N --json"),
			mentions(`"checked": $N`)},
	}...)
}
