package mirror_test

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli"
	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// command runs a command line against the cluster, and returns its output. Without an input, it has no terminal.
func (c *cluster) command(line string, input func(*process.Env)) (code int, output string) {
	words := strings.Fields(line)
	args := slices.Concat(words[1:], []string{"--bootstrap-server", c.BootstrapServers()})
	if words[0] != "brolga" {
		args = slices.Concat(args[len(args)-2:], words[1:])
	}
	args = append(args, c.flags...)
	run := func(env *process.Env, args []string) int { return cli.Run(env, words[0], args) }
	code, stdout, stderr := clitest.RunOwnCommand(c.t, run, input, args...)
	c.t.Logf("$ %s\n%s%s", line, stdout, stderr)
	return code, stdout + stderr
}

func fullOnly(t *testing.T) {
	if os.Getenv("BROLGA_TEST_FULL") != "1" {
		t.Skip("runs in make release-check (BROLGA_TEST_FULL=1)")
	}
}

func agree(env *process.Env) { env.Console, env.Stdin = true, strings.NewReader("y\n") }

// scene is a mirror with the records a and b in topic t, at whose offset 1 group g stands. Topic u is a bystander.
type scene struct {
	*testing.T
	source, dest *cluster
	proxy        *proxy
	// last is the latest message, and printed has all of them.
	last, printed string
	// ran has a line for each command, with its placeholders.
	ran string
	// connection has the lines of FILE.
	connection []string
}

func newScene(t *testing.T) *scene {
	s := &scene{T: t}
	s.source, s.dest, s.proxy = newPair(t, false)
	s.connection = []string{"bootstrap.servers=" + s.source.BootstrapServers()}
	s.source.createTopic("u", 1)
	s.source.commit("g", "t", 1)
	s.dest.expectOffset("g", "t", 1)
	s.dest.expectStatus(`"topic":"u"`)
	return s
}

// expand fills in the placeholders of a message.
func (s *scene) expand(line string) string {
	file := clitest.WriteProperties(s.T, strings.Join(s.connection, "\n"))
	s.ran += line + "\n"
	return strings.NewReplacer("NAME", "m", "TOPIC", "t", "GROUP", "g", "FILE", file, " ID", " c").Replace(line)
}

func (s *scene) note(message string) {
	s.last = message
	s.printed += message
}

// do runs a command that must succeed.
func (s *scene) do(c *cluster, line string) {
	s.Helper()
	code, output := c.command(s.expand(line), agree)
	if code != 0 {
		s.Fatalf("%s: exit code %d", line, code)
	}
	s.note(output)
}

// see repeats a command until its output matches.
func (s *scene) see(c *cluster, line, want string) {
	s.Helper()
	c.expectMatch(want, func() any {
		_, s.last = c.command(s.expand(line), agree)
		return s.last
	})
	s.note(s.last)
}

// seeNo repeats a command in the destination until its output no longer matches.
func (s *scene) seeNo(line, unwanted string) {
	s.Helper()
	s.dest.expectMatch("^false$", func() any {
		_, output := s.dest.command(s.expand(line), agree)
		return matches(unwanted, output) == nil
	})
}

// advised returns the command of the last message that starts with the given words.
func (s *scene) advised(start string) string {
	s.Helper()
	line := regexp.MustCompile(start + `( (--[\w-]+|[A-Z]+|m|t)\b)*`).FindString(s.last)
	if line == "" {
		s.Fatalf("the message does not name %s:\n%s", start, s.last)
	}
	return line
}

func (s *scene) follow(c *cluster, start string) {
	s.Helper()
	s.do(c, s.advised(start))
}

// recopy follows the advice to copy t again. It must have told the operator to save what is about to be deleted.
func (s *scene) recopy(c *cluster, saved string) {
	s.Helper()
	check(s.T, matches("save the records and group offsets that the source lacks.*brolga topic delete", s.last))
	c.expect("t", saved)
	s.follow(c, "brolga topic delete")
	c.client.PurgeTopicsFromClient("t")
}

// unverify makes the source delete the records of t that the copy has, and write c.
func (s *scene) unverify() {
	s.proxy.reconnect(func() {
		s.source.produce("t", "c")
		s.source.deleteRecords("t", 2)
	})
	s.see(s.dest, promoteT, "it is unverified")
}

// onEverySnapshot acts between any two snapshots of the source.
func (s *scene) onEverySnapshot(act func()) {
	s.proxy.set(func(req, _ wire.Message) {
		if _, ok := req.(*wire.ListGroupsRequest); ok {
			act()
		}
	})
}

// join adds a member to group g that commits nothing.
func (s *scene) join(c *cluster) *kgo.Client {
	consumer := c.connect(kgo.ConsumerGroup("g"), kgo.ConsumeTopics("t"), kgo.DisableAutoCommit())
	check(s.T, consumer.PollFetches(c.ctx()).Err())
	return consumer
}

// moveAll promotes all topics, and prepares the source for a reverse mirror.
func (s *scene) moveAll() {
	s.do(s.dest, "brolga mirror promote m")
	s.source.install(s.dest.BootstrapServers())
}

const (
	promoteT  = "brolga mirror promote m --topics t"
	tryT      = promoteT + " --timeout 500ms"
	statusM   = "brolga mirror status m"
	syncG     = "brolga mirror sync-group m g"
	reverseM  = "brolga mirror create m --reverse"
	copyBackT = "brolga mirror copy-back FILE --topics t"
)

// remedy produces a situation and follows the advice that is printed in it.
type remedy struct {
	name string
	// advice must be printed in the situation. variants advise the same action in situations that the row does not produce.
	advice, variants []string
	// runbook has the commands of the runbook that the row runs.
	runbook []string
	follow  func(s *scene)
	// slow rows run only with BROLGA_TEST_FULL=1.
	slow bool
	// records and offset are those of t and g afterwards: in the destination, or in the source if back is set.
	records string
	offset  int64
	back    bool
	// whole is set if the remedy is meant to end the copying of u.
	whole bool
}

var remedies = slices.Concat(stateRemedies, commandRemedies, reportRemedies)

// stateRemedies are those for obstacles to a promotion, for topics that are not copied, and for rollbacks.
var stateRemedies = []remedy{
	{
		name: "wait for a transaction", records: "0:a 1:b 2:c", offset: 1,
		advice: []string{"wait until it ends", "Run the command again once the obstacles are gone"},
		follow: func(s *scene) {
			end := s.source.begin("t", "c")
			s.see(s.dest, tryT, "open transaction")
			end(kgo.TryCommit)
			s.do(s.dest, promoteT)
		},
	},
	{
		name: "terminate a transaction that spans topics", records: "0:a 1:b", offset: 1,
		advice: []string{
			"run kafka-transactions forceTerminateTransaction --transactionalId ID in the source",
			"abort by offset only what kafka-transactions find-hanging lists for a super user",
		},
		variants: []string{"confirm it as a super user with kafka-transactions find-hanging and end it with kafka-transactions abort"},
		runbook:  []string{"kafka-transactions forceTerminateTransaction", "kafka-transactions find-hanging"},
		follow: func(s *scene) {
			s.source.createTopic("credit", 1)
			producer := s.source.connect(kgo.TransactionalID("c"))
			check(s.T, producer.BeginTransaction())
			check(s.T, producer.ProduceSync(s.source.ctx(), &kgo.Record{Topic: "t"}, &kgo.Record{Topic: "credit"}).FirstErr())
			s.see(s.dest, tryT, "open transaction")
			terminate := s.advised("kafka-transactions forceTerminateTransaction")
			s.do(s.source, "kafka-transactions find-hanging --topic t --max-transaction-timeout 0")
			check(s.T, matches(`^[^\n]*\n$`, s.last)) // only the heading, so nothing may be aborted by offset
			s.do(s.source, terminate)
			check(s.T, matches("FENCED|EPOCH", producer.EndTransaction(s.source.ctx(), kgo.TryCommit)))
			s.do(s.dest, promoteT+" --topics credit")
			s.dest.expect("credit", "")
		},
	},
	{
		name: "stop a producer", records: "0:a 1:b( \\d+:x)+", offset: 1,
		advice: []string{"stop its producers"},
		follow: func(s *scene) {
			s.onEverySnapshot(func() { s.source.client.ProduceSync(s.Context(), &kgo.Record{Topic: "t", Value: []byte("x")}) })
			s.see(s.dest, tryT, "still growing")
			s.proxy.set(nil)
			s.do(s.dest, promoteT)
			if copied, written := s.dest.end("t")-1, s.source.end("t"); copied != written { // the promotion adds a marker
				s.Errorf("%d of %d records were copied", copied, written)
			}
		},
	},
	{
		name: "stop a group in the source", records: "0:a 1:b", offset: 2,
		advice:   []string{"consuming in the source; stop it", "members in the source; stop them"},
		variants: []string{"committing offsets in the source; stop it"},
		follow: func(s *scene) {
			consumer := s.join(s.source)
			s.see(s.dest, tryT, "still consuming")
			s.see(s.dest, syncG+" --timeout 100ms", "still has members")
			check(s.T, consumer.CommitUncommittedOffsets(s.source.ctx()))
			consumer.Close()
			s.do(s.dest, promoteT)
		},
	},
	{
		name: "stop a group that was started too early", records: "0:a 1:b", offset: 2,
		advice: []string{"if it has not moved yet, stop them"},
		follow: func(s *scene) {
			consumer := s.join(s.dest)
			s.source.commit("g", "t", 2)
			s.see(s.dest, syncG, "members in this cluster")
			consumer.Close()
			s.do(s.dest, syncG)
		},
	},
	{
		name: "wait for the source's followers", records: "0:a 1:b 2:c", offset: 1,
		advice:   []string{"bring its followers back in sync"},
		variants: []string{"Bring its followers back in sync", "Stop its producers, and bring its followers back in sync"},
		follow: func(s *scene) {
			s.proxy.set(func(req, resp wire.Message) {
				if q, ok := req.(*wire.ListOffsetsRequest); ok && q.ReplicaId != -1 && q.Topics[0].Name == "t" {
					resp.(*wire.ListOffsetsResponse).Topics[0].Partitions[0].Offset = 3
				}
			})
			s.see(s.dest, tryT, "not been replicated")
			s.source.produce("t", "c")
			s.do(s.dest, promoteT)
		},
	},
	{
		name: "resume", records: "0:a 1:b 2:c", offset: 3,
		advice: []string{
			"run brolga mirror resume NAME --topics TOPIC", "Resume it without --topics",
			"run brolga mirror status NAME to see the mirror's topics and their remedies",
		},
		variants: []string{"Resume paused topics", "Resume it and try again"},
		runbook:  []string{"brolga mirror status NAME"},
		follow: func(s *scene) {
			s.do(s.dest, "brolga mirror pause m")
			s.see(s.dest, "brolga mirror resume m --topics t", "All of mirror m is paused")
			s.do(s.dest, "brolga mirror resume m")
			s.do(s.dest, "brolga mirror pause m --topics t")
			s.source.produce("t", "c")
			s.source.commit("g", "t", 3)
			s.see(s.dest, syncG, "it is PAUSED")
			s.follow(s.dest, "brolga mirror status")
			s.follow(s.dest, "brolga mirror resume")
			s.do(s.dest, promoteT)
		},
	},
	{
		name: "copy a failed topic again", records: "0:x", offset: -1,
		advice: []string{"stop its clients here, save the records and group offsets that the source lacks, and run brolga topic delete TOPIC"},
		variants: []string{
			"Save the records and group offsets that the source lacks, and delete the topic to copy it again",
			"exclude this topic, and copy it to an empty one with MirrorMaker",
		},
		follow: func(s *scene) {
			s.source.deleteTopic("t")
			s.source.createTopic("t", 1)
			s.source.produce("t", "x")
			s.see(s.dest, statusM, "Failed: topic t")
			s.recopy(s.dest, "0:a 1:b")
		},
	},
	{
		name: "fail over a failed topic", records: "0:a 1:b 3:c", offset: 1,
		advice:   []string{"stop its clients in the source and run brolga mirror failover NAME --topics TOPIC"},
		variants: []string{"run brolga mirror failover NAME again", "Repeat the promotion or failover"},
		runbook:  []string{"brolga mirror failover NAME --topics TOPIC"},
		follow: func(s *scene) {
			s.source.deleteTopic("t")
			s.see(s.dest, statusM, "Failed: topic t")
			s.follow(s.dest, "brolga mirror failover")
			s.dest.produce("t", "c")
		},
	},
	{
		name: "keep a conflicting topic", records: "0:mine", offset: -1,
		advice:   []string{"run brolga mirror update NAME --exclude-topics TOPIC"},
		variants: []string{"Exclude it from the mirror", "Exclude this topic", "promote it there first, or exclude it"},
		runbook:  []string{"brolga mirror update"},
		follow: func(s *scene) {
			s.conflict()
			s.follow(s.dest, "brolga mirror update")
			s.seeNo(statusM, "Not copied")
		},
	},
	{
		name: "replace a conflicting topic", records: "0:a 1:b", offset: 1,
		variants: []string{"stop its clients, save its records and group offsets, and delete it"},
		follow: func(s *scene) {
			s.conflict()
			s.recopy(s.dest, "0:mine")
		},
	},
	{
		name: "verify, and keep what the source has lost", records: "0:a 1:b 2:c", offset: 1,
		advice:   []string{"run brolga mirror verify FILE"},
		variants: []string{"Run brolga mirror verify first", "Run brolga mirror verify again"},
		runbook:  []string{"brolga mirror verify"},
		follow: func(s *scene) {
			s.unverify()
			s.see(s.dest, s.advised("brolga mirror verify"), "It stays unverified")
			s.follow(s.dest, "brolga mirror failover")
		},
	},
	{
		name: "verify, and accept what the source has deleted", records: "2:c", offset: 1,
		advice: []string{"If the source was meant to delete them, add --accept-deleted"},
		follow: func(s *scene) {
			s.unverify()
			s.see(s.dest, "brolga mirror verify FILE --topics t", "It stays unverified")
			s.do(s.dest, "brolga mirror verify FILE --topics t --accept-deleted")
			s.do(s.dest, promoteT)
		},
	},
	{
		name: "copy records again that only the copy has expired", records: "0:a 1:b", offset: 1,
		follow: func(s *scene) {
			s.expire()
			s.recopy(s.dest, "")
			s.do(s.dest, promoteT)
		},
	},
	{
		name: "delete records in the source that the copy has expired", records: "", offset: 1,
		advice: []string{"if they are not needed, as when a crash has undone their deletion in the source, delete them there too"},
		follow: func(s *scene) {
			s.expire()
			s.source.deleteRecords("t", 2)
			s.see(s.dest, promoteT, "Promoted")
		},
	},
	{
		name: "move a group again after a rollback", records: "0:a 1:b 2:c", offset: 3,
		advice: []string{"run kafka-consumer-groups --delete-offsets --group GROUP --topic TOPIC in this cluster"},
		follow: func(s *scene) {
			s.dest.commit("g", "t", 2)
			s.source.produce("t", "c")
			s.source.commit("g", "t", 3)
			s.see(s.dest, syncG, "only if it has since gone back")
			s.follow(s.dest, "kafka-consumer-groups")
			s.do(s.dest, syncG)
		},
	},
	{
		name: "move a share group again after a rollback", records: "0:a 1:b", offset: 1,
		advice:   []string{"run kafka-share-groups --delete-offsets --group GROUP --topic TOPIC in this cluster"},
		variants: []string{"run brolga mirror sync-group NAME GROUP"},
		follow: func(s *scene) {
			s.source.setStart("q", "t", 1)
			s.do(s.dest, "brolga mirror sync-group m q")
			s.source.setStart("q", "t", 2)
			s.see(s.dest, "brolga mirror sync-group m q", "only if it has since gone back")
			s.dest.expectStart("q", "t", 1)
			s.do(s.dest, strings.ReplaceAll(s.advised("kafka-share-groups"), "GROUP", "q"))
			s.do(s.dest, "brolga mirror sync-group m q")
			s.dest.expectStart("q", "t", 2)
		},
	},
	{
		name: "migrate again after a rollback", records: "0:a 1:b 2:c 4:d", offset: 5,
		advice: []string{
			"stop its clients here, save the records and group offsets that the source lacks, run brolga topic delete TOPIC, and then " +
				"run brolga mirror resume NAME --topics TOPIC",
			"so delete any local Kafka Streams state",
		},
		runbook: []string{"brolga mirror resume NAME --topics TOPIC"},
		follow: func(s *scene) {
			s.rollBack("c", "d")
			s.source.commit("g", "t", 5)
			s.dest.expectCommand(promoteT+" --yes", nil, 1, "lacks the source's newer records") // before the coordinator may know
			s.dest.expectCommand("brolga mirror resume m --topics t", nil, 1, "is writable here.*brolga topic delete")
			s.see(s.dest, "brolga mirror assess FILE", "If the migration was rolled back.*brolga topic delete")
			s.see(s.dest, promoteT, "if the migration was rolled back")
			s.tryAgain("0:a 1:b 3:c")
			s.do(s.dest, promoteT)
		},
	},
	{
		name: "roll back twice", records: "0:a 1:b 2:c 4:d 5:e 7:f", offset: 1, back: true, slow: true,
		follow: func(s *scene) {
			s.rollBack("c", "d")
			s.see(s.dest, promoteT, "if the migration was rolled back")
			s.tryAgain("0:a 1:b 3:c")
			s.rollBack("e", "f")
		},
	},
	{
		name: "replace a promoted topic that the source has re-created", records: "0:x", offset: -1,
		follow: func(s *scene) {
			s.do(s.dest, promoteT)
			s.source.deleteTopic("t")
			s.source.createTopic("t", 1)
			s.source.produce("t", "x")
			s.dest.expectCommand(promoteT+" --yes", nil, 1, "lacks the source's newer records")
			s.see(s.dest, statusM, "has been made writable")
			s.tryAgain("0:a 1:b")
		},
	},
	{
		name: "copy a promoted topic that was deleted", records: "0:a 1:b", offset: 1,
		advice: []string{"or to copy it again, run brolga mirror resume … --topics …"},
		follow: func(s *scene) {
			s.do(s.dest, promoteT)
			s.dest.deleteTopic("t")
			s.see(s.dest, "brolga mirror promote m --dry-run", "Warning: topic t: it was promoted or failed over, and then deleted here")
			s.follow(s.dest, "brolga mirror resume")
		},
	},
	{
		name: "exclude a promoted topic that was deleted", records: "0:a 1:b", offset: 1, back: true, slow: true,
		advice: []string{"exclude it from the mirror"},
		follow: func(s *scene) {
			s.do(s.dest, promoteT)
			s.dest.deleteTopic("t")
			s.see(s.dest, statusM, "and then deleted here")
			s.do(s.dest, "brolga mirror update m --exclude-topics t")
			s.see(s.dest, statusM, `yes\n$`)
			s.correct("brolga mirror resume m --topics t", "Update it or create a new one", statusM)
		},
	},
	{
		name: "resume a mirror that omits a new topic", records: "0:a 1:b", offset: 1, slow: true,
		advice: []string{"the mirror is paused; run brolga mirror resume …"},
		follow: func(s *scene) {
			s.do(s.dest, "brolga mirror pause m")
			s.source.createTopic("new", 1)
			s.source.produce("new", "x")
			s.see(s.dest, statusM, "topic new: the mirror is paused")
			s.do(s.dest, "brolga mirror resume m")
			s.dest.expect("new", "0:x")
		},
	},
}

func (s *scene) expectPrinted(all []string) {
	s.Helper()
	for _, advice := range all {
		if !regexp.MustCompile(regexp.MustCompile(`%[sd]|…`).ReplaceAllString(regexp.QuoteMeta(advice), `\S+`)).MatchString(s.printed) {
			s.Errorf("no command has printed %q", advice)
		}
	}
}

// correct runs a command that must be rejected as given, and then one that must succeed.
func (s *scene) correct(wrong, rejection, right string) {
	s.Helper()
	code, output := s.dest.command(s.expand(wrong), agree)
	check(s.T, matches("(?s)^[1-9] .*"+rejection, fmt.Sprint(code, " ", output)))
	s.note(output)
	s.do(s.dest, right)
}

// rollBack promotes t, writes a record here, copies it back, and writes another in the source.
func (s *scene) rollBack(here, there string) {
	s.do(s.dest, promoteT)
	s.dest.produce("t", here)
	s.do(s.dest, copyBackT)
	s.source.produce("t", there)
}

// tryAgain follows the advice to mirror the writable topic t again.
func (s *scene) tryAgain(saved string) {
	s.Helper()
	resume := s.advised("brolga mirror resume")
	s.recopy(s.dest, saved)
	s.do(s.dest, resume)
}

// conflict gives the destination a topic t of its own.
func (s *scene) conflict() {
	s.do(s.dest, "brolga mirror pause m")
	s.dest.deleteTopic("t")
	s.dest.createTopic("t", 1)
	s.dest.produce("t", "mine")
	s.do(s.dest, "brolga mirror resume m")
	s.see(s.dest, statusM, "Not copied: topic t: a topic with this name")
}

// expire makes the copy of t delete records that the source keeps.
func (s *scene) expire() {
	s.proxy.set(onConfig("retention.ms", "1"))
	s.dest.expect("t", "")
	s.proxy.set(nil)
	s.dest.expectMatch(`"retention.ms","Value":"604800000"`, func() any {
		configs, err := s.dest.admin.DescribeTopicConfigs(s.dest.ctx(), "t")
		return cmp.Or[any](err, configs)
	})
	s.see(s.dest, tryT, "an earlier retention setting")
}

func TestFollowingARemedyKeepsRecordsAndOffsets(t *testing.T) {
	t.Parallel()
	for _, r := range remedies {
		t.Run(r.name, func(t *testing.T) {
			if r.slow {
				fullOnly(t)
			}
			s := newScene(t)
			r.follow(s)
			s.expectPrinted(r.advice)
			for _, command := range r.runbook {
				check(t, matches(regexp.QuoteMeta(command), s.ran))
			}
			home := s.dest
			if r.back {
				home = s.source
			}
			home.expect("t", r.records)
			home.expectOffset("g", "t", r.offset)
			if !r.whole {
				s.source.produce("u", "z")
				s.dest.expect("u", "0:z")
			}
		})
	}
}
