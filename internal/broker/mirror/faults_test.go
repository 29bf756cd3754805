package mirror_test

import (
	"cmp"
	"encoding/binary"
	"hash/crc32"
	"net"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

func TestWrongClusterIsReportedAndRetried(t *testing.T) {
	source, dest, p := newPair(t, false)
	other := newCluster(t)
	other.createTopic("t", 1)
	other.produce("t", "x", "y", "z")
	other.deleteRecords("t", 3)
	p.reconnect(func() { p.target = other.BootstrapServers() })
	dest.expectStatus(`"unreachable":true,"error":"wrong cluster.*"state":"MIRRORING","error":"partition 0: wrong cluster`)
	dest.expectObstacle("wrong cluster")
	p.reconnect(func() { p.target = source.BootstrapServers() })
	source.produce("t", "c")
	dest.expect("t", "0:a 1:b 2:c")

	other.install(other.BootstrapServers())
	other.run("create", everything(), "a cluster with another ID")
}

func TestFrozenSourceMakesTheLagUnknown(t *testing.T) {
	source, dest, p := newPair(t, false)
	dest.install(p.listener.Addr().String(), "request.timeout.ms=1000")
	p.reconnect(func() {})
	source.produce("t", "c")
	dest.expect("t", "0:a 1:b 2:c")
	p.locked(func() { p.frozen = true })
	dest.expectStatus(`"error":"partition 0: [^"]*timeout[^{]*"lagRecords":null`)
	p.reconnect(func() { p.frozen = false })
	source.produce("t", "d")
	dest.expect("t", "0:a 1:b 2:c 3:d")
}

// Without topic IDs, a re-created topic looks like one that has lost its tail.
func TestRecreatedOrDivergedTopicFailsAndKeepsItsRecords(t *testing.T) {
	forBothVersions(t, func(t *testing.T, legacy bool) {
		t.Parallel()
		for name, c := range map[string]struct {
			values []string
			start  int64
			cause  string
		}{
			"longer":  {[]string{"x", "y", "z"}, 1, "records differ at offset 1"},
			"shorter": {[]string{"x"}, 1, "losing records"},
			"trimmed": {[]string{"w", "x", "y", "z"}, 3, "no topic IDs"},
		} {
			t.Run(name, func(t *testing.T) {
				source, dest, p := newPair(t, legacy)
				p.reconnect(func() { p.target = "" })
				source.deleteTopic("t")
				source.createTopic("t", 1, "retention.bytes=12345")
				source.produce("t", c.values...)
				source.deleteRecords("t", c.start)
				source.commit("g", "t", 1)
				p.reconnect(func() { p.target = source.BootstrapServers() })
				if !legacy {
					c.cause = "re-created"
				}
				dest.expectStatus(`"conflicts".*"state":"FAILED","cause":"[^"]*` + c.cause)
				source.createTopic("other", 1)
				source.commit("g", "other", 0)
				dest.expectOffset("g", "other", 0)
				dest.run("promote", topics(), "it has failed")
				dest.run("failover", topics(), done+".*it had failed")
				dest.expect("t", "0:a 1:b")
				dest.expectOffset("g", "t", -1)
				configs, err := dest.admin.DescribeTopicConfigs(dest.ctx(), "t")
				check(t, cmp.Or(err, matches(`"retention.bytes","Value":"-1"`, configs)))
			})
		}
	})
}

func TestDeletedTopicFailsUntilItIsCopiedAgain(t *testing.T) {
	source, dest, _ := newPair(t, false)
	source.deleteTopic("t")
	dest.expectStatus(`"state":"FAILED","cause":"the source topic has been deleted`)
	dest.expect("t", "0:a 1:b")
	source.createTopic("t", 1) // fails if the mirror's requests have created it
	source.produce("t", "x")
	dest.deleteTopic("t")
	dest.expect("t", "0:x")
}

func TestNothingToCompareNeedsVerification(t *testing.T) {
	source, dest, p := newPair(t, false)
	before, err := dest.status()
	check(t, err)
	dest.run("pause", topics(), done)
	p.reconnect(func() {}) // a waiting fetch could otherwise continue the copy after the resume, which proves continuity
	source.produce("t", "c")
	source.deleteRecords("t", 2)
	dest.run("resume", topics(), done)
	dest.expect("t", "0:a 1:b 2:c")
	dest.run("promote", topics(), "it is unverified")
	after, err := dest.status()
	check(t, err)
	dest.run("verified", adminapi.VerifiedMirror{Name: "m", Topics: []string{"t"}, StartedAt: before.MetadataOffset}, "during the comparison")
	dest.run("verified", adminapi.VerifiedMirror{Name: "m", Topics: []string{"t"}, StartedAt: after.MetadataOffset}, done)
	dest.run("promote", topics(), done)
}

type partitionData = wire.FetchResponsePartitionData

func TestMalformedResponsesAreReportedAndRetried(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func(*partitionData){
		"flipped bit":     func(d *partitionData) { d.Records[len(d.Records)-1] ^= 1 },
		"cut off":         func(d *partitionData) { d.Records = d.Records[:30] },
		"zeros":           func(d *partitionData) { clear(d.Records) },
		"wrong magic":     func(d *partitionData) { d.Records[16] = 1 },
		"negative length": func(d *partitionData) { d.Records[8] = 0x80 },
		"far offset":      func(d *partitionData) { batch.SetBaseOffset(d.Records, 1<<40) },
	} {
		t.Run(name, func(t *testing.T) {
			source, dest, p := newPair(t, false)
			p.set(onRecords(damage))
			source.produce("t", "c")
			dest.expectStatus(`"state":"MIRRORING","error":"partition 0: malformed`)
			dest.expect("t", "0:a 1:b")
			p.set(nil)
			dest.expect("t", "0:a 1:b 2:c")
			dest.run("promote", topics(), done)
		})
	}
}

func TestFalseLogStartDeletesNothing(t *testing.T) {
	source, dest, p := newPair(t, false)
	lie := func(offset int64) func(_, resp wire.Message) {
		return func(_, resp wire.Message) {
			if r, ok := resp.(*wire.ListOffsetsResponse); ok {
				r.Topics[0].Partitions[0].Offset = offset
			}
		}
	}
	p.set(lie(2))
	for offset := range int64(2) {
		source.commit("g", "t", offset)
		dest.expectOffset("g", "t", offset)
	}
	p.reconnect(func() { p.tamper = lie(1000) })
	dest.expectStatus(`"error":"partition 0: malformed`)
	p.set(nil)
	dest.run("promote", topics(), done)
	dest.expect("t", "0:a 1:b")
}

// without removes the batches at some offsets from responses, as compaction would.
func without(offsets ...int64) func(req, resp wire.Message) {
	return onRecords(func(d *partitionData) {
		kept := []byte{}
		_ = batch.ForEach(d.Records, func(h batch.Header, raw []byte) error {
			if !slices.Contains(offsets, h.BaseOffset) {
				kept = append(kept, raw...)
			}
			return nil
		})
		d.Records = kept
	})
}

func TestGapIsAcceptedOnlyWithinDeleteRetention(t *testing.T) {
	source, dest, p := newPair(t, false, "cleanup.policy=compact")
	p.set(without(2, 4))
	source.produce("t", "c", "d")
	dest.expect("t", "0:a 1:b 3:d")
	dest.run("pause", topics(), done)
	_, err := source.admin.AlterTopicConfigs(source.ctx(), []kadm.AlterConfig{{Name: "delete.retention.ms", Value: new("0")}}, "t")
	check(t, err)
	source.produce("t", "e", "f")
	dest.run("resume", topics(), done)
	dest.expectStatus(`"state":"FAILED","cause":"[^"]*delete.retention.ms=0`)
	dest.expect("t", "0:a 1:b 3:d")
}

func TestGapInInitialCopyFromOldKafka(t *testing.T) {
	t.Parallel()
	for want, removed := range map[string][]int64{`"unverified":"[^"]*Kafka 3.1`: {2}, `"cause":"[^"]*transaction at offset 0`: {0, 2, 3}} {
		source, dest := newCluster(t), newCluster(t)
		source.createTopic("t", 1, "cleanup.policy=compact")
		end := source.begin("t", "aborted")
		source.produce("t", "a", "b")
		end(kgo.TryAbort)
		source.produce("t", "c")
		p := newProxy(t, source.BootstrapServers())
		p.locked(func() { p.legacy, p.tamper = true, without(2, 3, 4) })
		dest.install(p.listener.Addr().String())
		dest.run("create", everything(), done)
		dest.expectStatus(`"highWatermark":2`)
		p.set(without(removed...))
		dest.expectStatus(want)
	}
}

func TestOldMessageFormatFailsTheTopic(t *testing.T) {
	source, dest, p := newPair(t, false)
	old := (&kmsg.MessageV1{Offset: 2, MessageSize: 23, Magic: 1, Value: []byte("c")}).AppendTo(nil)
	binary.BigEndian.PutUint32(old[12:], crc32.ChecksumIEEE(old[16:]))
	p.set(onRecords(func(d *partitionData) { d.Records = old }))
	source.produce("t", "c")
	dest.expectStatus(`"state":"FAILED","cause":"[^"]*format v1[^"]*MirrorMaker`)
}

func TestFetchesUseASessionAndObeyQuotas(t *testing.T) {
	_, _, p := newPair(t, false)
	const quota = 300 * time.Millisecond
	times := make(chan time.Time, 2)
	p.set(func(req, resp wire.Message) {
		if r, ok := req.(*wire.FetchRequest); ok && r.SessionEpoch > 0 && len(r.Topics) == 0 && len(times) < cap(times) {
			resp.(*wire.FetchResponse).ThrottleTimeMs = int32(quota.Milliseconds())
			times <- time.Now()
		}
	})
	waittest.Until(t, "two incremental fetches", func() bool { return len(times) == 2 })
	if first, second := <-times, <-times; second.Sub(first) < quota {
		t.Fatalf("the next fetch came after %v", second.Sub(first))
	}
}

// onConfig returns a tamper function that replaces the value of a topic config.
func onConfig(name, value string) func(req, resp wire.Message) {
	return func(_, resp wire.Message) {
		if r, ok := resp.(*wire.DescribeConfigsResponse); ok {
			for _, topic := range r.Results {
				for i := range topic.Configs {
					if topic.Configs[i].Name == name {
						topic.Configs[i].Value = &value
					}
				}
			}
		}
	}
}

func TestPromotionNoticesRecordsThatOnlyTheCopyHasExpired(t *testing.T) {
	_, dest, p := newPair(t, false)
	p.set(onConfig("retention.ms", "1"))
	dest.expect("t", "")
	dest.run("promote", adminapi.MirrorChange{Name: "m", DryRun: true}, done+".*offsets 0 to 1 have expired here")
	p.set(nil)
	dest.expectObstacle("an earlier retention setting")
}

func TestRejectedConfigHidesNoPartitions(t *testing.T) {
	source, dest, p := newPair(t, false)
	p.set(onConfig("segment.bytes", "1000"))
	_, err := source.admin.CreatePartitions(source.ctx(), 1, "t")
	check(t, err)
	source.createTopic("new", 1)
	dest.expectStatus(`"state":"MIRRORING","lagRecords":null.*"conflicts".*segment.bytes.*"partitionCount":2`)
	dest.run("failover", topics(), `"topic":"new","reason":"some or all of its partitions were never copied`)
}

func TestHiddenSourceTopicSuspendsRetention(t *testing.T) {
	_, dest, p := newPair(t, false)
	p.set(func(_, resp wire.Message) {
		if r, ok := resp.(*wire.MetadataResponse); ok {
			r.Topics = nil
		}
	})
	dest.expectStatus(`"retentionSuspended":true`)
	p.set(nil)
	dest.expectStatus(`"retentionSuspended":false`)
}

func TestPromotionAsksEverySourceBroker(t *testing.T) {
	source, dest, stale := newPair(t, false)
	current := newProxy(t, source.BootstrapServers())
	current.set(func(_, resp wire.Message) {
		if r, ok := resp.(*wire.MetadataResponse); ok {
			for _, topic := range r.Topics {
				topic.Partitions[0].LeaderEpoch++
			}
		}
	})
	stale.set(func(_, resp wire.Message) {
		if r, ok := resp.(*wire.MetadataResponse); ok {
			port := int32(current.listener.Addr().(*net.TCPAddr).Port)
			r.Brokers = append(r.Brokers, wire.MetadataResponseBroker{NodeId: 2, Host: "127.0.0.1", Port: port})
		}
	})
	dest.run("promote", adminapi.MirrorChange{Name: "m", TimeoutMs: 1000}, `"done":false`)
}

func TestPromotionAwaitsAGroupThatTheSourceOmits(t *testing.T) {
	source, dest, p := newPair(t, false)
	source.commit("g", "t", 1)
	dest.expectOffset("g", "t", 1)
	p.set(func(_, resp wire.Message) {
		switch r := resp.(type) {
		case *wire.ListGroupsResponse:
			r.Groups = nil
		case *wire.FindCoordinatorResponse:
			r.ErrorCode = wire.CoordinatorNotAvailable
		}
	})
	check(t, dest.RestartNode(dest.ctx(), 1))
	source.commit("g", "t", 2)
	dest.expect("t", "0:a 1:b")
	dest.expectObstacle(`"group":"g"`)
	p.set(nil)
	dest.run("promote", topics(), done)
	dest.expectOffset("g", "t", 2)
}

func TestDamagedCopyIsNotReady(t *testing.T) {
	t.Parallel()
	source, dest := newCluster(t), newCluster(t)
	for _, topic := range []string{"flipped", "removed"} {
		source.createTopic(topic, 1)
		source.produce(topic, strings.Repeat("x", 5000), "a", "b", "c", "d", "e", "f")
	}
	dest.mirror(source)
	waittest.Until(t, "the copies", func() bool { return dest.end("flipped") == 7 && dest.end("removed") == 7 })
	dirs, err := dest.admin.DescribeBrokerLogDirs(dest.ctx(), 1, nil)
	check(t, cmp.Or(err, dest.StopNode(1)))
	dir := dirs.Sorted()[0].Dir
	f, err := os.OpenFile(dir+"/flipped-0/00000000000000000000.log", os.O_WRONLY, 0)
	check(t, err)
	_, err = f.WriteAt([]byte("y"), 1000)
	check(t, cmp.Or(err, f.Close(), os.RemoveAll(dir+"/removed-0"), dest.StartNode(dest.ctx(), 1)))
	dest.connect(kgo.ConsumeTopics("flipped"))
	dest.expectStatus(`"flipped".*the copy is corrupt.*"removed".*its lag is unknown`)
	dest.deleteTopic("removed")
	dest.expectObstacle("the copy is corrupt")

	check(t, dest.StopNode(1))
	now := func() int64 { return time.Now().UnixMilli() }
	check(t, logdir.AcceptLoss(vfs.OS, dir+"/flipped-0", now, func(*commitlog.LossPlan) bool { return true }))
	check(t, dest.StartNode(dest.ctx(), 1))
	dest.expectStatus(`"FAILED".*accept-loss`)
}

func TestUnverifiedCopyKeepsWhatTheSourceHasLost(t *testing.T) {
	source, dest, p := newPair(t, false)
	p.reconnect(func() { source.deleteRecords("t", 2) })
	dest.expectStatus(`"unverified"`)
	source.createTopic("u", 1)
	source.produce("u", "a", "b")
	dest.expect("u", "0:a 1:b")
	source.deleteRecords("u", 1)
	dest.expect("u", "1:b") // log starts are being followed
	dest.expect("t", "0:a 1:b")
}

// A producer that is stopped between adding a partition to its transaction and writing to it leaves no open transaction in the log,
// so the promotion proceeds. The marker that ends the transaction is not a record that the copy lacks.
func TestLateMarkerIsNotGrowth(t *testing.T) {
	source, dest, _ := newPair(t, false)
	client := source.connect(kgo.MaxVersions(kversion.V3_0_0()))
	producer, err := (&kmsg.InitProducerIDRequest{TransactionalID: new("x"), TransactionTimeoutMillis: 60_000, ProducerID: -1,
		ProducerEpoch: -1}).RequestWith(source.ctx(), client)
	check(t, err)
	_, err = client.Request(source.ctx(), &kmsg.AddPartitionsToTxnRequest{TransactionalID: "x", ProducerID: producer.ProducerID,
		ProducerEpoch: producer.ProducerEpoch, Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "t", Partitions: []int32{0}}}})
	check(t, err)
	dest.run("promote", topics(), done)

	stop := source.end("t")
	_, err = client.Request(source.ctx(),
		&kmsg.EndTxnRequest{TransactionalID: "x", ProducerID: producer.ProducerID, ProducerEpoch: producer.ProducerEpoch})
	check(t, err)
	waittest.Until(t, "the marker", func() bool { return source.end("t") > stop })
	dest.run("promote", topics(), done)

	source.produce("t", "c")
	dest.run("promote", topics(), `"done":false.*lacks the source's newer records`)
}

func TestCommandsWarnOfWhatTheyLeaveBehind(t *testing.T) {
	source, dest, _ := newPair(t, false)
	update := everything()
	update.Settings.ExcludeTopics, update.DryRun = []string{"t"}, true
	dest.run("update", update, "it remains in the mirror")
	dest.run("promote", topics(), done)
	source.produce("t", "c")
	dest.expectStatus(`"sourceGrowth":1`)
	dest.run("promote", topics(), `"done":false.*lacks the source's newer records`)
	dest.run("delete", topics(), "has grown by 1")
}

func TestRemoteRecordsOfACopyCannotBeGivenUp(t *testing.T) {
	t.Parallel()
	source, dest := newCluster(t), newCluster(t, settings("storage.url=file://"+t.TempDir())...)
	source.createTopic("t", 1)
	dest.mirror(source)
	q := adminapi.RepairRequest{Topic: "t", Apply: true, Accept: []adminapi.OffsetRange{{To: 1}}}
	_, err := adminapi.Call[adminapi.RepairPlan](dest.ctx(), dest.client, adminapi.StorageRepairOperation, q)
	check(t, matches("Topic t is mirrored", err))
}

// A producer with acks=1 may commit its input offsets while its output is still beyond the high watermark.
func TestUnreplicatedRecordsDelayOffsetsAndPromotion(t *testing.T) {
	source, dest, p := newPair(t, false)
	p.set(func(req, resp wire.Message) {
		if q, ok := req.(*wire.ListOffsetsRequest); ok && q.ReplicaId != -1 {
			resp.(*wire.ListOffsetsResponse).Topics[0].Partitions[0].Offset++
		}
	})
	const obstacle = `\[{"topic":"t","reason":"partition 0: offsets 2 to 2 have not been replicated`
	dest.expectStatus(`"offsetObstacles":` + obstacle)
	dest.expectStatus(`"obstacles":` + obstacle)
	source.commit("g", "t", 1)
	dest.expectObstacle(obstacle)
	dest.run("failover", adminapi.MirrorChange{Name: "m", DryRun: true}, `"warnings":.*offsets 2 to 2 have not been replicated`)
	dest.run("sync-group", adminapi.SyncMirrorGroup{Name: "m", Group: "g", TimeoutMs: 300}, `"done":false`)
	dest.expectOffset("g", "t", -1)
	p.set(nil)
	dest.run("promote", topics(), done)
	dest.expectOffset("g", "t", 1)
}

// The test is not parallel, because it changes the memory limit of the process.
func TestOversizedMetadataIsReportedUntilItShrinks(t *testing.T) {
	source := newCluster(t)
	before := debug.SetMemoryLimit(256 << 20)
	dest := newCluster(t)
	debug.SetMemoryLimit(before)
	source.createTopic("t", 1)
	source.produce("t", "a")
	p := newProxy(t, source.BootstrapServers())
	dest.install(p.listener.Addr().String())
	dest.run("create", everything(), done)
	dest.expect("t", "0:a")
	p.set(func(req, resp wire.Message) {
		if r, ok := resp.(*wire.MetadataResponse); ok && req.(*wire.MetadataRequest).Topics == nil {
			r.Topics = slices.Repeat([]wire.MetadataResponseTopic{{Name: new("other")}}, 300_000)
		}
	})
	dest.expectStatus("responses need more than 32 MiB of memory: raise this broker's memory limit")
	p.set(nil)
	source.createTopic("u", 1)
	source.produce("u", "b")
	dest.expect("u", "0:b")
}
