package node

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/batch"
	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/wire"
)

// Effects that clients can observe, for keyProofs.

// joinIs checks the response to a second member of a group.
func joinIs(want wire.ErrorCode, ready func(*running)) func(*testing.T, *running) {
	return func(t *testing.T, n *running) {
		n.awaitGroups()
		ready(n)
		mustEqual(t, n.join(9, joinRequest("g")).ErrorCode, want)
	}
}

func alone(*running)           {}
func besideAnother(n *running) { n.member("g") }

// joinsLate checks that the first generation waits for more members.
func joinsLate(t *testing.T, n *running) {
	n.awaitGroups()
	begin := time.Now()
	mustEqual(t, n.join(9, joinRequest("g")).ErrorCode, wire.None)
	if took := time.Since(begin); took < 300*time.Millisecond {
		t.Errorf("the group was complete after %v", took)
	}
}

// refusesMetadata checks that three characters of offset metadata are rejected.
func refusesMetadata(t *testing.T, n *running) {
	n.awaitGroups()
	n.create("t")
	text := "abc"
	req := &wire.OffsetCommitRequest{}
	req.SetDefaults()
	req.GroupId = "g"
	req.Topics = []wire.OffsetCommitRequestTopic{{Name: "t", Partitions: []wire.OffsetCommitRequestPartition{{CommittedLeaderEpoch: -1, CommittedMetadata: &text}}}}
	mustEqual(t, ask(n, req, 8, &wire.OffsetCommitResponse{}).Topics[0].Partitions[0].ErrorCode, wire.OffsetMetadataTooLarge)
}

// beginAs requests a producer id for a transactional id, as soon as the coordinator is ready.
func (r *running) beginAs(id string) wire.ErrorCode {
	r.t.Helper()
	code := wire.None
	eventually(r.t, "a coordinator of transactions", func() bool {
		ask(r, &wire.FindCoordinatorRequest{Key: id, KeyType: 1}, 3, &wire.FindCoordinatorResponse{})
		req := &wire.InitProducerIdRequest{}
		req.SetDefaults()
		req.TransactionalId, req.TransactionTimeoutMs = &id, 10_000
		code = ask(r, req, 4, &wire.InitProducerIdResponse{}).ErrorCode
		return code != wire.NotCoordinator && code != wire.CoordinatorNotAvailable && code != wire.CoordinatorLoadInProgress
	})
	return code
}

func refusesTimeout(t *testing.T, n *running) {
	mustEqual(t, n.beginAs("x"), wire.InvalidTransactionTimeout)
}

// forgetsTransactions checks that an unused transactional id is deleted.
func forgetsTransactions(t *testing.T, n *running) {
	mustEqual(t, n.beginAs("x"), wire.None)
	eventually(t, "the transactional id is forgotten", func() bool {
		resp := ask(n, &wire.ListTransactionsRequest{DurationFilter: -1}, 1, &wire.ListTransactionsResponse{})
		return resp.ErrorCode == wire.None && len(resp.TransactionStates) == 0
	})
}

// forgetsProducers checks that an idle producer id is deleted as soon as it expires.
func forgetsProducers(t *testing.T, n *running) {
	n.create("t")
	o := batch.NoProducer()
	o.ProducerID, o.ProducerEpoch, o.BaseSequence = 1, 0, 0
	b := batch.NewBuilder(o)
	b.Append(time.Now().UnixMilli(), nil, []byte("v"))
	mustEqual(t, n.produceRaw("t", b.Build(nil)).ErrorCode, wire.None)
	eventually(t, "the producer id is forgotten", func() bool {
		resp := ask(n, &wire.DescribeProducersRequest{Topics: []wire.DescribeProducersRequestTopicRequest{{Name: "t", PartitionIndexes: []int32{0}}}}, 0, &wire.DescribeProducersResponse{})
		p := resp.Topics[0].Partitions[0]
		return p.ErrorCode == wire.None && len(p.ActiveProducers) == 0
	})
}

// retainsSoon checks that old records are deleted soon after a start, long before
// log.retention.check.interval.ms.
func retainsSoon(t *testing.T, key string) {
	dir := t.TempDir()
	n := start(t, dir)
	n.create("t", "retention.ms", "1000", "message.timestamp.before.max.ms", "9223372036854775807")
	mustEqual(t, n.produceRaw("t", recordsAt(batch.None, 10, 1)).ErrorCode, wire.None)
	n.stop()
	// Not at once: before the partition has its leader there is nothing to delete, and nobody looks again for long.
	n = start(t, dir, key+"=2000", "log.flush.offset.checkpoint.interval.ms=20")
	defer n.stop()
	eventually(t, "the record is deleted", func() bool {
		return n.fetchRaw("t", 0).ErrorCode == wire.OffsetOutOfRange
	})
}

// makesInternal checks the settings with which an internal topic is created for its first
// client.
func makesInternal(topic string, kind int8, says string) func(*testing.T, *running) {
	return func(t *testing.T, n *running) {
		eventually(t, topic+" is made", func() bool {
			ask(n, &wire.FindCoordinatorRequest{Key: "x", KeyType: kind}, 3, &wire.FindCoordinatorResponse{})
			return n.Image().TopicByName(topic) != nil
		})
		got := fmt.Sprint(n.Image().TopicByName(topic).PartitionCount(), n.Image().Config(metadata.TopicResource, topic))
		if !strings.Contains(got, says) {
			t.Errorf("%s has %s, want %s", topic, got, says)
		}
	}
}

// mustNotBeRead checks that the server's code does not use a key that is documented as having
// no effect.
func mustNotBeRead(t *testing.T, idle []config.Def) {
	for _, room := range []string{"daemon", "node", "bootstrap", "security", "api", "server", "replica", "group", "txn", "controller",
		"logdir", "quorum"} {
		for _, file := range must(filepath.Glob("../" + room + "/*.go"))(t) {
			if strings.HasSuffix(file, "_test.go") {
				continue
			}
			text := string(must(os.ReadFile(file))(t))
			for _, d := range idle {
				if strings.Contains(text, `"`+d.Name+`"`) {
					t.Errorf("%s reads %s, which internal/config/idle.go calls without effect", file, d.Name)
				}
			}
		}
	}
}

// refusesTLS checks that a TLS key is used: a node with this value does not start.
func refusesTLS(value, sentence string, more ...string) proof {
	return func(t *testing.T, key string) {
		const stores = "../auth/testdata/"
		all := append([]string{
			"listeners=SSL://127.0.0.1:0", "security.inter.broker.protocol=SSL", "ssl.keystore.location=" + stores + "node.jks",
			"ssl.keystore.password=secret",
			"ssl.key.password=other1", "ssl.truststore.location=" + stores + "trust.jks",
		}, more...)
		if n, err := tryStart(t, t.TempDir(), all...); err != nil {
			t.Fatalf("without %s: %v", key, err)
		} else {
			n.stop()
		}
		if _, err := tryStart(t, t.TempDir(), append(all, key+"="+value)...); err == nil || !strings.Contains(err.Error(), sentence) {
			t.Errorf("%s=%s: %v, want %q", key, value, err, sentence)
		}
	}
}
