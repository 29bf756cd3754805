package mirror_test

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/cli/clitest"
)

// commandRemedies are mostly those of rejected commands.
var commandRemedies = []remedy{
	{
		name: "discard the copies and define the mirror again", records: "0:a 1:b", offset: 1, slow: true,
		advice: []string{
			"To discard them, pause the mirror, save what the source lacks, and delete them", "Update or delete it, or choose another name",
		},
		follow: func(s *scene) {
			s.see(s.dest, "brolga mirror create m --throttle 1MiB", "already exists")
			s.see(s.dest, "brolga mirror delete m", "is MIRRORING")
			s.do(s.dest, "brolga mirror pause m")
			s.dest.deleteTopic("t")
			s.dest.deleteTopic("u")
			s.do(s.dest, "brolga mirror delete m")
			s.do(s.dest, "brolga mirror create m --throttle 1MiB")
		},
	},
	{
		name: "create a new mirror after a failover", records: "0:a 1:b", offset: 1, whole: true, slow: true,
		advice:   []string{"Create a new one"},
		variants: []string{"Update it or create a new one"},
		follow: func(s *scene) {
			s.do(s.dest, "brolga mirror failover m")
			s.source.createTopic("new", 1)
			s.source.produce("new", "x")
			s.correct("brolga mirror update m --topics new", "after a failover", "brolga mirror delete m")
			s.do(s.dest, "brolga mirror create m --topics new")
			s.dest.expect("new", "0:x")
		},
	},
	{
		name: "correct a command line", records: "0:a 1:b", offset: 1,
		advice: []string{
			"Specify a setting", "use key=value", "use none", "Use a replication factor between", "Use a regular expression", "Use a --timeout",
			"run brolga mirror list", "use --topics", "Check --topics", "Narrow --topics", "add --source", "Check its bootstrap.servers",
			"Check that the file describes", "set bootstrap.servers", "check its name", "until you delete or promote it",
		},
		variants: []string{
			"Omit the topics", "use up to 249 letters", "Specify the name of the group", "Use at most %d candidates",
			"Use --bootstrap-server", "Check --bootstrap-server",
		},
		follow: func(s *scene) {
			const update, plan = "brolga mirror update m ", promoteT + " --dry-run"
			self := clitest.WriteProperties(s.T, "bootstrap.servers="+s.dest.BootstrapServers())
			s.correct(update, "Specify a setting", update+"--throttle 50MiB")
			s.correct(update+"--throttle fast", "use none", update+"--throttle none")
			s.correct(update+"--config min.insync.replicas", "use key=value", update+"--config min.insync.replicas=1")
			s.correct(update+"--replication-factor 2", "between 1 and", update+"--replication-factor 1")
			s.correct(update+"--topics *", "regular expression", update+"--topics .*")
			s.do(s.dest, update+"--exclude-topics t")
			s.correct(plan+" --timeout -1s", "not negative", plan)
			s.correct(plan+" --source "+self, "but the mirror copies", plan+" --source FILE")
			s.correct("brolga mirror status typo", "no mirror named", "brolga mirror list")
			s.correct("brolga mirror sync-group m typo", "no offsets", syncG)
			s.correct("brolga mirror verify "+self, "same cluster ID", "brolga mirror verify FILE")
			s.correct("brolga mirror assess "+clitest.WriteProperties(s.T, "client.id=x"), "set bootstrap", "brolga mirror assess FILE")
			s.do(s.dest, promoteT)
			for _, wrong := range []string{"", " --topics typo", " --topics .*"} {
				s.correct("brolga mirror copy-back FILE"+wrong, "--topics", copyBackT)
			}
		},
	},
	{
		name: "correct the connection file", records: "0:a 1:b 2:c", offset: 3, slow: true,
		advice: []string{
			"check bootstrap.servers", "check that the source runs", "to permit everything, add %s=.*", "does not permit the topic: add it to",
			"Add it to %s on every broker", "add it to both", "Fix the cause and try again",
		},
		variants: []string{
			"Check bootstrap.servers", "Install the same file", "Add …=REGEX", "check the source cluster and the mirror's connection file",
			"check its filters",
		},
		follow: func(s *scene) {
			address := s.proxy.listener.Addr().String()
			install := func(address string, lines ...string) { s.proxy.reconnect(func() { s.dest.install(address, lines...) }) }
			install(s.dest.BootstrapServers())
			s.source.produce("t", "c")
			s.see(s.dest, statusM, "wrong cluster")
			install(address, "security.protocol=SSL")
			s.see(s.dest, statusM, "check that the source runs")
			check(s.T, os.WriteFile(filepath.Join(s.dest.dir, "m.properties"), []byte("bootstrap.servers="+address), 0o600))
			s.see(s.dest, "brolga mirror update m --throttle none", "must list what may be copied")
			install(address, "mirror.topics=u", "mirror.groups=other")
			s.source.commit("g", "t", 3)
			s.see(s.dest, statusM, "does not permit the topic")
			s.see(s.dest, "brolga mirror update m --topics t", "does not permit t")
			s.see(s.dest, syncG, "do not select the group")
			install(address)
			s.do(s.dest, syncG)
		},
	},
	{
		name: "raise the source's limits before copying back", records: "0:a 1:b \\d:cc+", offset: 1, back: true, slow: true,
		advice:   []string{"Raise the topic's max.message.bytes", "Raise the topic's message.timestamp"},
		variants: []string{"raise that config in the source"},
		follow: func(s *scene) {
			const alter = "kafka-configs --alter --topic t --add-config "
			s.do(s.dest, promoteT)
			record := &kgo.Record{Topic: "t", Value: []byte(strings.Repeat("c", 3000)), Timestamp: time.Now().Add(-time.Hour)}
			check(s.T, s.dest.connect().ProduceSync(s.dest.ctx(), record).FirstErr())
			s.do(s.source, alter+"max.message.bytes=1024")
			s.see(s.dest, copyBackT, "too large")
			s.do(s.source, alter+"max.message.bytes=100000,message.timestamp.before.max.ms=1000")
			s.see(s.dest, copyBackT, "rejects a timestamp")
			s.do(s.source, alter+"message.timestamp.before.max.ms=86400000")
			s.see(s.dest, copyBackT, "Streams state")
		},
	},
	{
		name: "set what assess finds different", records: "0:a 1:b", offset: 1, slow: true,
		advice: []string{
			"If an application depends on it, set it in the destination",
			"set it on the copy", "Raise it in the source",
		},
		variants: []string{"raise delete.retention.ms there", "Change the value in the source with kafka-configs"},
		follow: func(s *scene) {
			local := []string{
				"--entity-type brokers --entity-default --add-config message.max.bytes=2000000", "--topic t --add-config min.insync.replicas=2",
			}
			s.do(s.source, "kafka-configs --alter --group g --add-config consumer.session.timeout.ms=50000")
			for _, change := range local {
				s.do(s.source, "kafka-configs --alter "+change)
			}
			s.source.createTopic("table", 1, "cleanup.policy=compact", "delete.retention.ms=600000")
			s.dest.expectStatus(`"topic":"table"`)
			// The source's group configs are copied, unless the destination has its own.
			s.do(s.dest, "kafka-configs --alter --group g --add-config consumer.session.timeout.ms=55000")
			s.see(s.dest, "brolga mirror assess FILE", "(?s)group g:.*setting message.max.bytes.*topic t:.*topic table:")
			for _, change := range local {
				s.do(s.dest, "kafka-configs --alter "+change)
			}
			s.do(s.dest, "brolga group alter g --unset consumer.session.timeout.ms")
			s.do(s.source, "kafka-configs --alter --topic table --add-config delete.retention.ms=86400000")
			s.seeNo("brolga mirror assess FILE", "group g:|setting message.max.bytes|topic table:")
		},
	},
	{
		name: "raise the throttle", records: "0:a 1:b( \\d+:c+){3}", offset: 1, slow: true,
		variants: []string{"raise the throttle with brolga mirror update"},
		follow: func(s *scene) {
			s.do(s.dest, "brolga mirror update m --throttle 1KiB")
			value := strings.Repeat("c", 100_000)
			s.source.produce("t", value, value, value)
			s.do(s.dest, "brolga mirror update m --throttle 50MiB")
		},
	},
	{
		name: "rename a group whose name has another type here", records: "0:a 1:b", offset: 1, slow: true,
		advice: []string{"give one of the applications another group ID"},
		follow: func(s *scene) {
			s.source.setStart("q", "t", 1)
			s.dest.commit("q", "t", 2)
			s.see(s.dest, "brolga mirror sync-group m q", "another type")
			s.source.setStart("renamed", "t", 1)
			s.do(s.dest, "brolga mirror sync-group m renamed")
			s.dest.expectStart("renamed", "t", 1)
			s.dest.expectOffset("q", "t", 2)
		},
	},
	{
		name: "create a new topic whose name the mirror reserves", records: "0:a 1:b", offset: 1, slow: true,
		variants: []string{"if the topic is new, create it with kafka-topics", "If it is new, exclude it with brolga mirror update"},
		follow: func(s *scene) {
			s.do(s.dest, "kafka-topics --create --topic new")
			s.dest.produce("new", "mine")
			s.source.createTopic("new", 1)
			s.see(s.dest, statusM, "Not copied: topic new")
			s.do(s.dest, "brolga mirror update m --exclude-topics new")
			s.seeNo(statusM, "Not copied")
			s.dest.expect("new", "0:mine")
		},
	},
	{
		name: "move a producer that was left behind", records: "0:a 1:b 3:c", offset: 1,
		advice:  []string{"move it and produce those records here"},
		runbook: []string{"brolga mirror status NAME --partitions"},
		follow: func(s *scene) {
			s.do(s.dest, promoteT)
			s.source.produce("t", "c")
			s.see(s.dest, "brolga mirror status NAME --partitions", `(?s)\nt-0 [^\n]* 2\n.*has grown by 1 offset`)
			s.dest.produce("t", "c")
			s.correct("brolga mirror promote m --dry-run", "to promote other topics", "brolga mirror promote m --topics u --dry-run")
		},
	},
	{
		name: "promote in order to write", records: "0:a 1:b 2:c 4:d", offset: 1,
		advice:   []string{"Write to its source, or run brolga mirror promote NAME --topics TOPIC"},
		variants: []string{"Register schemas there, or run `brolga mirror promote`", "Run brolga mirror promote again"},
		follow: func(s *scene) {
			s.note(replica.ErrMirrorTopic.Error())
			s.source.produce("t", "c")
			s.follow(s.dest, "brolga mirror promote")
			s.dest.produce("t", "d")
		},
	},
	{
		name: "promote in order to delete the mirror", records: "0:a 1:b 2:c", offset: 1, whole: true,
		advice: []string{"run brolga mirror promote %s first"},
		follow: func(s *scene) {
			s.see(s.dest, "brolga mirror delete m", "is MIRRORING")
			s.source.produce("t", "c")
			s.follow(s.dest, "brolga mirror promote")
			s.do(s.dest, "brolga mirror delete m")
		},
	},
	{
		name: "promote the schemas last", records: "0:a 1:b", offset: 1,
		advice: []string{"omit it from --topics"},
		follow: func(s *scene) {
			s.source.createTopic("_schemas", 1)
			s.see(s.dest, promoteT+" --topics _schemas", "promoted last")
			s.do(s.dest, promoteT)
			s.source.produce("_schemas", "x")
			s.dest.expect("_schemas", "0:x")
		},
	},
	{
		name: "change a topic in the source", records: "0:a 1:b", offset: 1,
		advice: []string{"Add the partitions in the source cluster", "Change %s in the source cluster"},
		follow: func(s *scene) {
			for _, line := range []string{
				"kafka-topics --alter --topic t --partitions 2", "kafka-configs --alter --topic t --add-config segment.ms=777777",
			} {
				s.see(s.dest, line, "read-only mirror")
				s.do(s.source, line)
			}
			s.see(s.dest, "kafka-topics --describe --topic t", "PartitionCount: 2.*segment.ms=777777")
		},
	},
	{
		name: "promote before reversing", records: "0:a 1:b 2:c 4:d", offset: 1, back: true,
		advice: []string{
			"stop its clients here, and run brolga mirror promote NAME --topics TOPIC there first",
			"Remove the obstacles and run the command again",
		},
		follow: func(s *scene) {
			s.source.install(s.dest.BootstrapServers())
			s.source.produce("t", "c")
			s.see(s.source, reverseM+" --topics t", "it is MIRRORING in the other cluster")
			s.follow(s.dest, "brolga mirror promote")
			s.dest.produce("t", "d")
			s.do(s.source, reverseM+" --topics t")
		},
	},
	{
		name: "reverse again after a transaction", records: "0:a 1:b 3:d", offset: 1, back: true, whole: true,
		advice: []string{"run the command again when it has ended", "repeat brolga mirror create NAME --reverse with the same options"},
		follow: func(s *scene) {
			s.moveAll()
			s.dest.produce("t", "d")
			end := s.source.begin("t", "c")
			s.see(s.source, reverseM+" --timeout 300ms", "open transaction")
			end(kgo.TryCommit)
			s.see(s.source, statusM, "not yet mirrored")
			s.see(s.source, s.advised("brolga mirror create"), "exist only here")
			s.recopy(s.source, "0:a 1:b 2:c")
		},
	},
	{
		name: "reverse in the other direction", records: "0:a 1:b 4:c", offset: 1, whole: true,
		advice: []string{"create the reverse mirror on the other one"},
		follow: func(s *scene) {
			s.moveAll()
			s.do(s.dest, "brolga mirror delete m")
			s.do(s.source, reverseM)
			s.do(s.source, "brolga mirror promote m")
			s.source.produce("t", "c")
			s.see(s.source, reverseM, "already moved back")
			s.do(s.dest, reverseM)
		},
	},
	{
		name: "stop the applications before copying back", records: "0:a 1:b 2:c", offset: 4, back: true,
		advice: []string{"Stop its producer and wait until it ends", "Stop them, and wait until their sessions have expired"},
		variants: []string{
			"Stop it and run the command again", "it has members; stop them", "keep the applications stopped",
			"To return to Kafka, use brolga mirror copy-back",
		},
		follow: func(s *scene) {
			s.do(s.dest, promoteT)
			consumer := s.join(s.dest)
			s.see(s.dest, copyBackT, "members in the destination")
			consumer.Close()
			end := s.dest.begin("t", "c")
			s.see(s.dest, copyBackT, "open transaction in the destination")
			end(kgo.TryCommit)
			s.dest.commit("g", "t", 4)
			s.do(s.dest, copyBackT)
		},
	},
	{
		name: "add partitions before copying back", records: "0:a 1:b 2:c", offset: 1, back: true,
		advice: []string{"Add the missing ones with kafka-topics --alter --partitions %d"},
		follow: func(s *scene) {
			s.do(s.dest, promoteT)
			s.dest.produce("t", "c")
			added, err := s.dest.admin.CreatePartitions(s.dest.ctx(), 1, "t")
			check(s.T, cmp.Or(err, added.Error()))
			s.see(s.dest, copyBackT, "Add the missing ones")
			s.do(s.source, regexp.MustCompile(`kafka-topics .*\d`).FindString(s.last)+" --topic t")
			s.see(s.dest, copyBackT, "RECORDS")
		},
	},
	{
		name: "copy back by hand", records: "0:a 1:b 2:x 3:c", offset: 1, back: true,
		advice:   []string{"Compare both topics, and copy the records that the source lacks with a consumer and a producer"},
		variants: []string{"Copy all its records with MirrorMaker instead", "and copy it with MirrorMaker if you need it"},
		follow: func(s *scene) {
			s.do(s.dest, promoteT)
			s.dest.produce("t", "c")
			s.source.produce("t", "x")
			s.see(s.dest, copyBackT, "Another producer")
			s.source.produce("t", "c")
		},
	},
}
