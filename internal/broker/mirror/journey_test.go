package mirror_test

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brolga-io/brolga/embedded"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestMigration(t *testing.T) {
	forBothVersions(t, func(t *testing.T, legacy bool) {
		source, dest, _ := newPair(t, legacy, "retention.ms=-1")
		source.begin("t", "aborted")(kgo.TryAbort)
		source.begin("t", "c")(kgo.TryCommit)
		source.commit("g", "t", 1)
		source.commit("beyond", "t", 99)
		dest.expectOffset("g", "t", 1)
		dest.expectOffset("beyond", "t", 6)
		dest.expect("t", "0:a 1:b 4:c")
		check(t, matches("POLICY_VIOLATION", dest.write("t", "x")))

		configs := func() any {
			described, _ := dest.admin.DescribeTopicConfigs(dest.ctx(), "t")
			return described
		}
		check(t, matches(`"retention.ms","Value":"-1"`, configs()))
		_, err := source.admin.AlterTopicConfigs(source.ctx(), []kadm.AlterConfig{{Name: "segment.ms", Value: new("777777")}}, "t")
		check(t, err)
		dest.expectMatch(`"segment.ms","Value":"777777"`, configs)

		source.commit("g", "t", 5)
		dest.run("sync-group", adminapi.SyncMirrorGroup{Name: "m", Group: "g"}, done+`.*"offset":5`)
		dest.run("sync-group", adminapi.SyncMirrorGroup{Name: "m", Group: "typo"}, "no offsets")
		dest.commit("g", "t", 6)
		dest.run("sync-group", adminapi.SyncMirrorGroup{Name: "m", Group: "g"}, `"done":false.*committed offsets in this cluster`)
		dest.expectStatus(`"lagRecords":0,"lagSeconds":0.*"skippedGroups":\[{"group":"g"`)

		_, err = source.admin.CreatePartitions(source.ctx(), 2, "t")
		check(t, err)
		source.createTopic("late", 1)
		source.produce("late", "l")
		dest.run("promote", adminapi.MirrorChange{Name: "m", DryRun: true}, done)
		dest.run("delete", topics(), "is MIRRORING")
		dest.run("promote", topics(), done+`.*"topics":\["late","t"\].*"partitionCount":3.*"stopOffset":6`)
		dest.produce("t", "d")
		dest.expect("t", "0:a 1:b 4:c 7:d")
		dest.expect("late", "0:l")
		dest.expectOffset("g", "t", 6)

		source.produce("t", "forgotten")
		dest.expectStatus(`"sourceGrowth":1`)
		check(t, source.Close())
		dest.run("promote", topics(), done)
		dest.run("delete", topics(), done)
		dest.expectStatus(`"mirrors":\[\],"detached"`)
	})
}

func TestPromotionNamesObstaclesAndChangesNothing(t *testing.T) {
	source, dest, p := newPair(t, false)
	end := source.begin("t", "c")
	dest.expectStatus("open transaction")
	dest.expectObstacle(`open transaction at offset 2`)
	end(kgo.TryCommit)

	consumer := source.connect(kgo.ConsumerGroup("reader"), kgo.ConsumeTopics("t"))
	check(t, consumer.PollFetches(source.ctx()).Err())
	dest.expectObstacle(`"group":"reader","reason":"the group is still consuming`)
	dest.run("sync-group", adminapi.SyncMirrorGroup{Name: "m", Group: "reader", TimeoutMs: 1}, "still has members")
	consumer.Close()

	// These clients act between any two snapshots.
	var commits int64
	for want, act := range map[string]func(){
		"still growing": func() { source.client.ProduceSync(t.Context(), &kgo.Record{Topic: "t"}) },
		"still committing": func() {
			commits++
			_ = source.admin.CommitAllOffsets(t.Context(), "manual", offsetOf("t", commits))
		},
	} {
		p.set(func(req, _ wire.Message) {
			if _, ok := req.(*wire.ListGroupsRequest); ok {
				act()
			}
		})
		dest.expectObstacle(want)
	}
	p.set(nil)

	dest.run("pause", topics("t"), done)
	dest.run("promote", topics(), "it is paused")
	dest.run("resume", topics("t"), done)
	dest.run("promote", topics("t", "typo"), `"done":false.*No topic of mirror m matches`)
	source.createTopic("_schemas", 1)
	dest.run("promote", topics("_schemas"), "must be promoted last")
	dest.createTopic("both", 1)
	source.createTopic("both", 1)
	dest.run("promote", topics(), `"topic":"both","reason":"a topic with this name already exists`)
	dest.expectStatus(`"conflicts":\[{"topic":"both"`)
	check(t, matches("POLICY_VIOLATION", dest.write("t", "x")))
	dest.run("promote", topics("t", "_schemas"), done)
}

func TestInterruptedPromotionDoesNotHappenLater(t *testing.T) {
	source, dest, p := newPair(t, false)
	source.commit("g", "t", 1)
	end := source.begin("t", "c")
	ctx, interrupt := context.WithCancel(dest.ctx())
	p.set(func(req, _ wire.Message) {
		if r, ok := req.(*wire.OffsetFetchRequest); ok && r.RequireStable {
			interrupt()
		}
	})
	operator := dest.connect()
	_, err := adminapi.ChangeMirror(ctx, operator, adminapi.MirrorPromoteOperation, topics())
	check(t, matches("canceled", err))
	operator.Close()
	end(kgo.TryCommit)
	for range 3 { // each takes as long as the promotion would
		dest.run("promote", adminapi.MirrorChange{Name: "m", DryRun: true}, done)
	}
	check(t, matches("POLICY_VIOLATION", dest.write("t", "x")))
}

func TestOffsetsAndLogStartsWaitForOutput(t *testing.T) {
	source, dest, _ := newPair(t, false)
	source.createTopic("output", 1)
	source.begin("output", "hanging")
	dest.expectStatus(`"offsetObstacles":\[{"topic":"output","reason":"partition 0 has an open transaction`)
	source.commit("g", "t", 1)
	source.commit("moving", "t", 2)
	source.deleteRecords("t", 1)
	dest.run("sync-group", adminapi.SyncMirrorGroup{Name: "m", Group: "moving"}, done)
	dest.expectMatch(`"group":"g","reason":"its offsets may be missing`, func() any {
		r, _ := adminapi.ChangeMirror(dest.ctx(), dest.client, adminapi.MirrorFailoverOperation, adminapi.MirrorChange{Name: "m", DryRun: true})
		return r
	})
	dest.expectOffset("g", "t", -1)
	dest.expect("t", "0:a 1:b")
	dest.run("pause", topics("output"), done)
	dest.expectOffset("g", "t", 1)
	dest.expect("t", "1:b")
}

func TestSourceLogStartPassesTheCopy(t *testing.T) {
	source, dest, _ := newPair(t, false)
	dest.run("pause", topics(), done)
	check(t, source.write("t", "c", "d"))
	check(t, source.write("t", "e", "f", "g"))
	source.deleteRecords("t", 5)
	dest.run("resume", topics(), done)
	dest.expectStatus(`"skippedFrom":2,"skippedTo":4`)
	dest.expect("t", "5:f 6:g")
	dest.run("promote", topics(), done)
}

func TestFailoverAndReverse(t *testing.T) {
	a, b, p := newPair(t, false)
	a.createTopic("clean", 1)
	a.produce("clean", "a")
	a.commit("g", "clean", 1)
	b.expectOffset("g", "clean", 1)
	end := a.begin("t", "c")
	b.expectStatus(`"openTransactions":1`)
	p.reconnect(func() { p.target = "" })
	end(kgo.TryCommit)
	b.expectStatus(`"unreachable":true,"error":"[^"]+","lagRecords":null`)
	b.run("failover", topics(), done+`.*last known lag was 0.*transactions that are aborted: 1.*group offsets are up to`)
	b.produce("t", "d")
	b.produce("clean", "b")
	b.commit("g", "clean", 3)

	reverse := everything()
	reverse.Reverse, reverse.DryRun = true, true
	a.install(b.BootstrapServers())
	a.run("create", reverse, `"done":false.*offsets 3 to 3 exist only here`)
	a.produce("t", "split")
	reverse.DryRun = false
	a.run("create", reverse, `"done":false.*offsets 3 to 4 exist only here.*producer \d+ at offsets 2 to 2.*"partial":true`)
	a.expect("clean", "0:a 2:b")
	a.expectStatus(`"offsetObstacles":[^]]*not being copied yet`)
	a.expectOffset("g", "clean", 1) // the group's output may be in t
	a.expect("t", "0:a 1:b 2:c 4:split")
	check(t, matches("POLICY_VIOLATION", a.write("t", "x")))
	a.deleteTopic("t")
	a.expectOffset("g", "clean", 3)
	a.run("promote", topics(), done)
	a.expect("t", "0:a 1:b 5:d")

	a.produce("clean", "c")
	a.run("create", reverse, "already moved back")
	a.produce("clean", "d")
}

func TestTwoRoundTripsWithAChainedMirror(t *testing.T) {
	standby, active, _ := newPair(t, false)
	third := newCluster(t)
	third.mirror(active)
	reverse := everything()
	reverse.Reverse = true
	for _, value := range []string{"c", "d", "e", "f"} {
		active.run("promote", topics(), done)
		active.run("delete", topics(), done)
		active.produce("t", value)
		standby.install(active.BootstrapServers())
		standby.run("create", reverse, done)
		active, standby = standby, active
	}
	for _, c := range []*cluster{active, standby, third} {
		c.expect("t", "0:a 1:b 3:c 5:d 7:e 9:f")
	}
}

func TestCopyingSurvivesRestartsOnBothSides(t *testing.T) {
	t.Parallel()
	source, dest := newCluster(t, embedded.WithNodes(3)), newCluster(t, embedded.WithNodes(3))
	source.createTopic("t", 3)
	dest.mirror(source)
	for id := 1; id <= 3; id++ {
		check(t, cmp.Or(source.StopNode(id), dest.StopNode(id)))
		source, dest = source.with(), dest.with() // the old clients keep dialing a stopped group coordinator
		source.produce("t", fmt.Sprint(id))
		source.commit("g", "t", int64(id))
		dest.expectOffset("g", "t", int64(id))
		check(t, cmp.Or(source.StartNode(source.ctx(), id), dest.StartNode(dest.ctx(), id)))
	}
	dest.run("promote", topics(), done)
	dest.expect("t", "0:1 1:2 2:3")
}

func TestThrottleAndMemoryBudget(t *testing.T) {
	t.Parallel()
	source, dest := newCluster(t), newCluster(t, settings("mirror.fetch.memory.bytes=1048576")...)
	large := strings.Repeat("x", 600_000)
	for _, topic := range []string{"t", "_schemas"} {
		source.createTopic(topic, 1)
		source.produce(topic, large, large, large)
	}
	q := everything()
	q.Settings.Throttle = new(int64(1000))
	dest.install(source.BootstrapServers())
	dest.run("create", q, done)
	dest.expectStatus(`"topic":"_schemas".*"highWatermark":3.*"topic":"t".*"highWatermark":1,"sourceEnd":3,"lagRecords":2`)
	dest.expectObstacle("copied up to offset 1 of 3")
	q.Settings = adminapi.MirrorSettings{Throttle: new(int64)}
	dest.run("update", q, done)
	dest.run("promote", topics(), done)
}

func TestSchemaIDsOfTheSourceAreReserved(t *testing.T) {
	source, dest, _ := newPair(t, false)
	source.createTopic("_schemas", 1)
	topic := adminapi.SchemaTopic{Topic: "_schemas"}
	_, err := adminapi.Call[struct{}](source.ctx(), source.client, adminapi.SchemaRecordOperation,
		adminapi.SchemaIDs{SchemaTopic: topic, Context: ".", Highest: 42})
	check(t, err)
	highest := func() any {
		ids, err := adminapi.Call[adminapi.HighestSchemaIDs](dest.ctx(), dest.client, adminapi.SchemaHighestOperation, topic)
		return cmp.Or[any](err, ids)
	}
	dest.expectMatch(`:42}`, highest)
	dest.run("failover", topics(), done)
	dest.run("failover", topics(), done)
	check(t, matches(`:10042}`, highest()))
}

func TestPromotionSeesMembersOfTheNewerProtocols(t *testing.T) {
	source, dest, _ := newPair(t, false)
	source.commit("g", "t", 0) // creates __consumer_offsets
	for _, join := range []kmsg.Request{
		&kmsg.ConsumerGroupHeartbeatRequest{
			Group: "modern", MemberID: "m", RebalanceTimeoutMillis: 1000, SubscribedTopicNames: []string{"t"},
			Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
		},
		&kmsg.ShareGroupHeartbeatRequest{GroupID: "queue", MemberID: "m", SubscribedTopicNames: []string{"t"}},
	} {
		source.expectMatch(`"ErrorCode":0`, func() any {
			resp, err := source.client.Request(source.ctx(), join)
			return cmp.Or[any](err, resp)
		})
	}
	dest.expectObstacle(`"modern","reason":"the group is still consuming.*"queue","reason":"the group is still consuming`)
}

func TestPendingTransactionalOffsetsDelayTheMove(t *testing.T) {
	source, dest, _ := newPair(t, false)
	producer := source.connect(kgo.TransactionalID("x"), kgo.MaxVersions(kversion.V3_0_0()))
	id, epoch, err := producer.ProducerID(source.ctx())
	check(t, err)
	send := func(req kmsg.Request) {
		source.expectMatch(`"ErrorCode":0`, func() any {
			resp, err := producer.Request(source.ctx(), req)
			return cmp.Or[any](err, resp)
		})
	}
	source.commit("other", "t", 0) // creates __consumer_offsets
	send(&kmsg.AddOffsetsToTxnRequest{TransactionalID: "x", ProducerID: id, ProducerEpoch: epoch, Group: "g"})
	send(&kmsg.TxnOffsetCommitRequest{
		TransactionalID: "x", ProducerID: id, ProducerEpoch: epoch, Group: "g", Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: "t", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 2}}}},
	})
	dest.run("sync-group", adminapi.SyncMirrorGroup{Name: "m", Group: "g", TimeoutMs: 1}, "UNSTABLE_OFFSET_COMMIT")
	send(&kmsg.EndTxnRequest{TransactionalID: "x", ProducerID: id, ProducerEpoch: epoch, Commit: true})
	dest.run("sync-group", adminapi.SyncMirrorGroup{Name: "m", Group: "g"}, `"offset":2`)
}
