package mirror_test

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// request repeats a request until its response matches.
func (c *cluster) request(client *kgo.Client, req kmsg.Request, want string) {
	c.t.Helper()
	c.expectMatch(want, func() any {
		resp, err := client.Request(c.ctx(), req)
		return cmp.Or[any](err, resp)
	})
}

// setStart sets the start offset of a share group for partition 0.
func (c *cluster) setStart(group, topic string, offset int64) {
	c.t.Helper()
	c.request(c.client, &kmsg.AlterShareGroupOffsetsRequest{GroupID: group, Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{
		{Topic: topic, Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{StartOffset: offset}}},
	}}, `"Partition":0,"ErrorCode":0`)
}

func (c *cluster) expectStart(group, topic string, offset int64) {
	c.t.Helper()
	c.request(c.client, &kmsg.DescribeShareGroupOffsetsRequest{Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{
		{GroupID: group, Topics: []kmsg.DescribeShareGroupOffsetsRequestGroupTopic{{Topic: topic, Partitions: []int32{0}}}},
	}}, fmt.Sprintf(`"StartOffset":%d,`, offset))
}

func (c *cluster) expectCommand(line string, input func(*process.Env), code int, want string) {
	c.t.Helper()
	got, output := c.command(line, input)
	check(c.t, matches(fmt.Sprintf("(?s)^%d .*%s", code, want), fmt.Sprint(got, " ", output)))
}

func TestPromotionShowsItsPlanAndAsks(t *testing.T) {
	s := newScene(t)
	old := &kgo.Record{Topic: "old", Timestamp: time.Date(2020, 1, 2, 3, 4, 5, 0, time.UTC)}
	s.do(s.dest, "brolga mirror update m --exclude-topics old")
	s.source.createTopic("old", 1, "retention.ms=-1")
	check(t, s.source.client.ProduceSync(t.Context(), old).FirstErr())
	s.do(s.dest, "brolga mirror update m --exclude-topics none")
	s.dest.expect("old", "0:")
	const plan = `old +MIRRORING +2020-01-02T03:04:05Z \(\w+ ago\) +- +%[1]s\n` +
		`t +MIRRORING +\S+ \(\w+ ago\) +g +%[1]s\nu +MIRRORING +no records`
	s.dest.expectCommand("brolga mirror promote m", nil, 1, fmt.Sprintf(plan, "unknown")+".*confirmation is required.*add --yes")
	decline := func(env *process.Env) { env.Console, env.Stdin = true, strings.NewReader("n\n") }
	s.dest.expectCommand(s.expand("brolga mirror promote m --source FILE"), decline, 1, fmt.Sprintf(plan, "everyone")+".*not confirmed")
	s.dest.expectCommand("brolga mirror promote m --dry-run", nil, 0, fmt.Sprintf(plan, "unknown")+".*Would promote 3 topics")
	check(t, matches("POLICY_VIOLATION", s.dest.write("t", "x")))

	check(t, s.source.client.ProduceSync(t.Context(), &kgo.Record{Topic: "old", Timestamp: old.Timestamp}).FirstErr())
	s.dest.expect("old", "0: 1:")
	s.dest.expectCommand("brolga mirror promote m --topics old --yes", nil, 0, `old +MIRRORING +\S+ \(\d+s ago\).*Promoted 1 topic`)
	s.dest.expectCommand(promoteT+" --yes --json", nil, 0, `"plan": \[.*"topic": "t".*"groups": \[\s*"g"`)
}

// hook calls a function when it is read, and has no content.
type hook func()

func (h hook) Read([]byte) (int, error) {
	h()
	return 0, io.EOF
}

func TestPromotionTakesOnlyTheTopicsOfItsPlan(t *testing.T) {
	s := newScene(t)
	for _, change := range []func(){
		func() { s.source.createTopic("t-refunds", 1) },
		func() { s.dest.deleteTopic("t") }, // it is copied again
	} {
		s.dest.expectCommand("brolga mirror promote m --topics t.*", func(env *process.Env) {
			env.Console, env.Stdin = true, io.MultiReader(hook(change), strings.NewReader("y\n"))
		}, 1, "no longer those of the plan")
		s.dest.expect("t", "0:a 1:b")
		check(t, matches("POLICY_VIOLATION", s.dest.write("t", "x")))
	}
	s.dest.expectCommand("brolga mirror promote m --topics t.*", agree, 0, `Promoted 2 topics \(t, t-refunds\)`)
}

func TestPlanNamesTheWritersOfTheSource(t *testing.T) {
	t.Parallel()
	source, dest := newSecureCluster(t), newCluster(t)
	source.createTopic("orders", 1)
	source.createTopic("other", 1)
	login := []string{
		"security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN",
		"sasl.jaas.config=" + plainModule + `username="root" password="root-secret";`,
	}
	dest.install(source.BootstrapServers(), login...)
	dest.run("create", everything(), done)
	file := filepath.Join(dest.dir, "m.properties")
	for _, acl := range []string{
		"--allow-principal User:shop --operation Write --topic orders", "--allow-principal User:reader --operation Read --topic orders",
		"--allow-principal User:team --allow-principal User:moved --operation All --topic ord --resource-pattern-type prefixed",
		"--deny-principal User:moved --operation Write --topic orders", "--deny-principal User:shop --deny-host 10.0.0.1 --topic orders",
	} {
		source.expectCommand("kafka-acls --add --command-config "+file+" "+acl, nil, 0, "")
	}
	dest.expectCommand("brolga mirror promote m --dry-run --source "+file, nil, 0,
		`orders [^\n]* User:shop, User:team\nother [^\n]* everyone, if allow.everyone.if.no.acl.found=true\n.*super users`)

	wrong := filepath.Join(t.TempDir(), "wrong.properties")
	check(t, os.WriteFile(wrong, []byte("bootstrap.servers="+dest.BootstrapServers()), 0o600))
	dest.expectCommand("brolga mirror promote m --yes --source "+wrong, nil, 1, "but the mirror copies")
}

func TestPromotionStoresTheOffsetsOfAnApplication(t *testing.T) {
	s := newScene(t)
	s.source.createTopic("blocker", 1)
	s.source.begin("blocker", "c") // keeps the coordinator from storing offsets
	s.dest.expectStatus(`"offsetObstacles":\[{"topic":"blocker"`)
	for _, group := range []string{"g", "moved", "unnamed"} {
		s.source.commit(group, "t", 2)
	}
	s.dest.commit("moved", "t", 1)
	s.source.produce("u", "a", "b", "c")
	for _, group := range []string{"queue", "moved-queue", "output-queue"} {
		s.source.setStart(group, "u", 2)
	}
	s.source.setStart("queue", "t", 1)
	s.dest.expect("u", "0:a 1:b 2:c")
	s.dest.setStart("moved-queue", "u", 3)

	const line = "brolga mirror promote m --topics u --group g --group moved --group queue"
	s.dest.expectCommand(line+" --group typo --yes", nil, 1, "group typo: the source has no offsets")
	s.dest.expectCommand(line+" --dry-run", nil, 0, "moved-queue, output-queue, queue.*start offsets and finished jobs.*Group queue also")
	s.dest.expectOffset("g", "t", 1)
	s.dest.expectStart("queue", "t", -1)
	s.dest.expectCommand(line+" --yes", nil, 0, "group moved-queue: .*the lower one wins.*group moved: the group has committed.*Promoted")
	for group, want := range map[string]int64{"g": 2, "moved": 1, "unnamed": -1} {
		s.dest.expectOffset(group, "t", want)
	}
	for group, want := range map[string]int64{"queue": 2, "moved-queue": 2, "output-queue": 2} {
		s.dest.expectStart(group, "u", want)
	}
	s.dest.expectStart("queue", "t", 1)
	check(t, matches("POLICY_VIOLATION", s.dest.write("t", "x")))
	s.dest.expectCommand(line+" --yes", nil, 0, "Nothing was changed")
}

func TestPromotionReadsOnlyTheOffsetsThatExist(t *testing.T) {
	source, dest, p := newPair(t, false)
	source.createTopic("wide", 10)
	source.createTopic("busy", 1)
	const groups = 20
	for i := range groups {
		source.commit(fmt.Sprint("g", i), "wide", 0)
	}
	var largest, commits atomic.Int64
	p.set(func(req, resp wire.Message) {
		switch r := resp.(type) {
		case *wire.ListGroupsResponse: // an application that is not being moved
			_ = source.admin.CommitAllOffsets(t.Context(), "g0", offsetOf("busy", commits.Add(1)))
		case *wire.OffsetFetchResponse:
			var offsets int64
			for _, g := range r.Groups {
				for _, topic := range g.Topics {
					offsets += int64(len(topic.Partitions))
				}
			}
			largest.Store(max(largest.Load(), offsets))
		}
	})
	dest.run("promote", topics("wide"), done)
	if got := largest.Load(); got != groups+1 {
		t.Errorf("a response had %d offsets, but the source has %d", got, groups+1)
	}
}

func TestPromotionAwaitsAFirstOffsetThatIsPending(t *testing.T) {
	source, dest, p := newPair(t, false)
	producer := source.connect(kgo.TransactionalID("x"), kgo.MaxVersions(kversion.V3_0_0()))
	id, epoch, err := producer.ProducerID(source.ctx())
	check(t, err)
	source.createTopic("u", 1)
	source.commit("g", "u", 0)
	const ok = `"ErrorCode":0`
	source.request(producer, &kmsg.AddOffsetsToTxnRequest{TransactionalID: "x", ProducerID: id, ProducerEpoch: epoch, Group: "g"}, ok)
	source.request(producer, &kmsg.TxnOffsetCommitRequest{
		TransactionalID: "x", ProducerID: id, ProducerEpoch: epoch, Group: "g", Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: "t", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 2}}}},
	}, ok)
	dest.expectObstacle("UNSTABLE_OFFSET_COMMIT")
	p.set(func(_, resp wire.Message) { // as for a principal that may not describe the topic
		if r, ok := resp.(*wire.MetadataResponse); ok {
			r.Topics = slices.DeleteFunc(r.Topics, func(t wire.MetadataResponseTopic) bool { return t.IsInternal })
		}
	})
	dest.expectObstacle("UNSTABLE_OFFSET_COMMIT")
	source.request(producer, &kmsg.EndTxnRequest{TransactionalID: "x", ProducerID: id, ProducerEpoch: epoch, Commit: true}, ok)
	dest.run("promote", topics(), done)
	dest.expectOffset("g", "t", 2)
}

func TestReversedTopicsAreNoConflicts(t *testing.T) {
	t.Parallel()
	east, west := newCluster(t, settings("mirror.discovery.interval.ms=600000")...), newCluster(t)
	east.createTopic("t", 1)
	east.produce("t", "a")
	west.mirror(east)
	west.expect("t", "0:a")
	east.install(west.BootstrapServers())
	reverse := everything()
	reverse.Reverse = true
	east.run("create", reverse, "it is MIRRORING in the other cluster")
	east.expectStatus(`"conflicts"`)
	west.run("promote", topics(), done)
	east.run("create", reverse, done)
	east.expectMatch(`t +MIRRORING .* yes\n$`, func() any {
		_, output := east.command(statusM, nil)
		return output
	})
	r, err := adminapi.ChangeMirror(east.ctx(), east.client, adminapi.MirrorFailoverOperation, adminapi.MirrorChange{Name: "m", DryRun: true})
	if err != nil || strings.Contains(fmt.Sprint(r.Warnings), "already exists") {
		t.Errorf("got %+v, %v", r, err)
	}
}
