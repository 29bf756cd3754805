package features

import "fmt"

const (
	fromEarliest = "--set share.auto.offset.reset=earliest"
	byKey        = "--set share.delivery.order=key"
	jobsAPI      = "$CONSOLE/groups/$NAME/jobs"
)

func configure(flags string) step { return sh("brolga group alter $NAME " + flags) }

// inConsole waits until the console has noticed the topic of the queue $NAME.
func inConsole() step { return eventually(post(jobsAPI+"/search", "{}")) }

// oneKeyQueue creates a queue with key order, whose first partition has all orders, with the key "stuck".
func oneKeyQueue() step {
	return all(sh("brolga topic create $NAME"), sh("brolga produce $NAME --partition 0 --key stuck < orders.json"),
		configure(fromEarliest+" "+byKey))
}

// queueSuite has share groups with many jobs. Each row has its own topic and group, both named $NAME.
func queueSuite() suite {
	const consumer = "brolga kafka-console-share-consumer --topic $NAME --group $NAME --max-messages $N" + bootstrap
	// Such a consumer waits at each broker that has no job, so the guide to share groups advises a short wait.
	const onePerPoll = " --command-property share.acquire.mode=record_limit --command-property max.poll.records=1" +
		" --command-property fetch.max.wait.ms=10"
	queueOf := func(file string) step { return all(fill("$NAME", file), configure(fromEarliest)) }
	queue, keyOrder := queueOf("orders.json"), configure(byKey)
	deadLetters := func(copies string) step {
		return all(queue, configure("--dead-letter-topic dlq.$NAME"), configure("--set errors.deadletterqueue.copy.record.enable="+copies),
			sh(consumer+" --reject"), eventually(holds("dlq.$NAME", each)))
	}
	everyJob, redriven := prints(orderMark, each), holds("$NAME", twice)
	accept, postpone := work("--post $HANDLER", each), work("--post $HANDLER?postpone="+orderMark, each)
	postponed := all(queue, postpone, inConsole())
	inState := func(state string) step {
		return all(discardOutput, sh("brolga job list $NAME --topic $NAME --limit 0 --json"), prints(`"state":"`+state, each))
	}

	return suite{unit: "jobs", small: 10,
		// The first share group creates the topic of the share coordinators.
		setup: all(writeOrders("orders.json", 0), writeOrders("large.json", 20_000), named("first"), queue, sh(consumer)),
		rows: []row{
			{"queue-consume", tool, queue, sh(consumer), everyJob},
			{"queue-one-per-poll", tool, queue, sh(consumer + onePerPoll), everyJob},
			{"queue-large", tool, queueOf("large.json"), sh(consumer), everyJob},
			{"queue-large-key-order", tool, all(queueOf("large.json"), keyOrder), sh(consumer), everyJob},
			{"queue-reject", tool, all(queue, configure("--dead-letter-topic dlq.$NAME")),
				all(sh(consumer+" --reject"), eventually(holds("dlq.$NAME", each))), holds("dlq.$NAME", each)},
			{"work", command, queue, accept, everyJob},
			{"work-key-order", command, all(queue, keyOrder), accept, everyJob},
			{"work-one-key", command, oneKeyQueue(), accept, everyJob},
			{"work-large", command, queueOf("large.json"), accept, everyJob},
			{"work-exec", command, queue, work("-- cat", each), everyJob},
			{"work-postpone", command, queue, postpone, all(everyJob, inState("postponed"))},
			{"job-list-postponed", command, postponed, sh("brolga job list $NAME --limit 0"), prints(" postponed ", each)},
			{"job-list-postponed", console, postponed, post(jobsAPI+"/search", "{}"), prints(`"state":"postponed"`, upTo(100))},
			{"job-retry", command, postponed, sh("brolga job retry $NAME --state postponed --yes"), inState("ready")},
			{"job-retry", console, postponed, post(jobsAPI+"/retry", `{"state":"postponed"}`), inState("ready")},
			{"dead-letters", console, deadLetters("false"), get("$CONSOLE/topics/dlq.$NAME/dead-letters?limit=20"), mentions(`"total":"$N"`)},
			{"redrive-copies", command, deadLetters("true"), sh("brolga redrive dlq.$NAME --yes"), redriven},
			{"redrive-references", command, deadLetters("false"), sh("brolga redrive dlq.$NAME --yes"), redriven},
			{"redrive-references", console, deadLetters("false"), post("$CONSOLE/topics/dlq.$NAME/redrive", "{}"), redriven},
		},
	}
}

// backlogSuite has queues with key order, in which the first job is postponed and blocks all others of its key.
func backlogSuite() suite {
	addJob := func(key string) step {
		return sh("brolga produce $NAME --partition 0 --value " + orderMark + " --key " + key)
	}
	queue := all(oneKeyQueue(), addJob("other"))
	pass := work("--post $HANDLER?postpone=stuck", exactly(2))
	stuck, shared := all(queue, pass, inConsole()), named("shared") // the rows that change nothing share a queue
	skip, skipped := sh("brolga job skip $NAME --key stuck --yes"), holds("dlq.$NAME", each)
	redriven := holds("$NAME", func(size int) int { return 2*size + 1 })
	blocked := func(field string) step {
		return func(t *trial) error { return mentions(fmt.Sprintf(field, t.size-1))(t) }
	}
	found := prints(`"key":"late"`, exactly(1))

	return suite{unit: "jobs of a stuck key", small: 1000,
		setup: all(writeOrders("orders.json", 0), shared, stuck, addJob("late")),
		rows: []row{
			{"backlog-pass", command, queue, pass, prints(`"key":"other"`, exactly(1))},
			{"backlog-describe", command, shared, sh("brolga group describe $NAME --json"), blocked(`"blocked": %d`)},
			{"backlog-describe", console, shared, get("$CONSOLE/groups/$NAME/queue"), blocked(`"blocked":"%d"`)},
			{"backlog-failing", command, shared, sh("brolga job list $NAME --json"), prints(`"key":"stuck"`, exactly(1))},
			{"backlog-failing", console, shared, post(jobsAPI+"/search", `{"holding":true}`), prints(`"key":"stuck"`, exactly(1))},
			{"backlog-list", command, shared, sh("brolga job list $NAME --key stuck --limit 0"), prints(" stuck ", each)},
			{"backlog-list-json", command, shared, sh("brolga job list $NAME --key stuck --limit 0 --json"), prints(`"key":"stuck"`, each)},
			{"backlog-search", command, shared, sh("brolga job list $NAME --key late --json"), found},
			{"backlog-search", console, shared, post(jobsAPI+"/search", `{"key":"late"}`), found},
			{"backlog-search", kcat, shared, sh(kcatRead + ` -t $NAME -f '"key":"%k"\n'`), found},
			{"backlog-skip", command, stuck, skip, skipped},
			{"backlog-skip", console, stuck, post(jobsAPI+"/skip", `{"key":"stuck"}`), skipped},
			{"backlog-redrive", command, all(stuck, skip), sh("brolga redrive dlq.$NAME --yes"), redriven},
			{"backlog-redrive", console, all(stuck, skip), post("$CONSOLE/topics/dlq.$NAME/redrive", "{}"), redriven},
		},
	}
}
