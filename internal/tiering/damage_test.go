package tiering

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/adminapi"
	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/remote/objstore/objstoretest"
	"github.com/brolga-io/brolga/internal/wire"
)

func TestMissingSegmentIsUploadedAgainBeforeEviction(t *testing.T) {
	for _, lost := range []int{0, 1} {
		run(t, "", func(b *broker) {
			b.create(1, "")
			b.produce(0, 35)
			b.pass(tick)
			b.lose(b.objects()[lost])
			b.configure("local.retention.bytes=1")
			b.pass(5 * tick)
			b.expect(0, 30, 30)
			if b.expectIntact(); b.status().Problem != "" {
				t.Errorf("got the status %+v", b.status())
			}
		})
	}
}

func TestAcceptLoss(t *testing.T) {
	for _, c := range []struct {
		name  string
		local string // local.retention.bytes
		lost  []int
		want  adminapi.Loss
	}{
		{"nothing", "1", nil, adminapi.Loss{}},
		{"evicted segments", "1", []int{0, 2}, adminapi.Loss{To: 30}},
		{"manifest", "1", []int{4}, adminapi.Loss{To: 50}},
		{"manifest, partly local", "2500", []int{4}, adminapi.Loss{To: 30, Reupload: true}},
		{"evicted and local segments", "2500", []int{0, 3}, adminapi.Loss{To: 10}},
		{"everything, all local", "-1", []int{0, 1, 2, 3, 4}, adminapi.Loss{Reupload: true}},
	} {
		t.Run(c.name, func(t *testing.T) {
			run(t, "", func(b *broker) {
				b.create(1, "local.retention.bytes="+c.local)
				b.produce(0, 55)
				b.pass(2 * tick)
				objects, before := b.objects(), b.pointer(0)
				for _, i := range c.lost {
					b.lose(objects[i])
				}
				q := adminapi.AcceptLoss{Topic: "t"}
				loss := must(b.m.AcceptLoss(q))
				if c.want.Reason = loss.Reason; loss != c.want || b.pointer(0) != before || (loss.Reason == "") != (c.lost == nil) {
					t.Fatalf("the dry run found %+v, want %+v; the pointer is %+v", loss, c.want, b.pointer(0))
				}
				q.ConfirmedOffset, q.Reupload = loss.To, loss.Reupload
				if got := must(b.m.AcceptLoss(q)); got != loss {
					t.Errorf("accepted %+v, want %+v", got, loss)
				}
				b.configure("local.retention.bytes=1")
				b.produce(0, 10)
				b.pass(5 * tick)
				b.expect(c.want.To, 60, 60)
				b.expectIntact()
			})
		})
	}
}

func TestAcceptLossAbandonsOnlyWhatWasConfirmed(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(1, "local.retention.bytes=1")
		b.produce(0, 55)
		b.pass(2 * tick)
		b.lose(b.objects()[:2]...)
		if _, err := b.m.AcceptLoss(adminapi.AcceptLoss{Topic: "t", ConfirmedOffset: 10}); !errors.Is(err, wire.InvalidRequest) {
			t.Errorf("with an outdated offset: got %v", err)
		}
		b.failData(objstoretest.Get, unreachable)
		if _, err := b.m.AcceptLoss(adminapi.AcceptLoss{Topic: "t", ConfirmedOffset: 50}); !errors.Is(err, wire.KafkaStorageError) {
			t.Errorf("during an outage: got %v", err)
		}
		if _, err := b.m.AcceptLoss(adminapi.AcceptLoss{Topic: "t", Partition: 1}); !errors.Is(err, wire.UnknownTopicOrPartition) {
			t.Errorf("for an unknown partition: got %v", err)
		}
		b.expect(0, 50, 50)
	})
}

// The loss of local files must not delete the remote log (KAFKA-15351).
func TestGapIsReportedUntilItsLossIsAccepted(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(1, "")
		b.produce(0, 25)
		b.pass(tick)
		must(b.log().Restore(0, 0, commitlog.RemoteState{Offset: 40}, false))
		b.produce(0, 15)
		b.pass(time.Minute)
		b.expect(0, 20, 40)
		if !b.status().Damaged {
			t.Errorf("got the status %+v", b.status())
		}
		must(b.m.AcceptLoss(adminapi.AcceptLoss{Topic: "t", ConfirmedOffset: 40}))
		b.pass(tick)
		b.expect(40, 50, 40)
		if b.expectIntact(); b.status().Damaged {
			t.Errorf("got the status %+v", b.status())
		}
	})
}

func TestAcceptLossFreesALeaderThatCannotReadTheManifest(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(1, "")
		b.produce(0, 25)
		b.pass(tick)
		// Another leader has uploaded more than this replica has, and that object is lost.
		ahead := b.pointer(0)
		ahead.Manifest.Object, ahead.EndOffset, ahead.Version = wire.UUID{9}, 40, ahead.Version+1
		elect := func(leader int32) wire.Record {
			r := new(wire.PartitionChangeRecord)
			r.SetDefaults()
			r.TopicId, r.PartitionId, r.Leader = topicID, 0, leader
			return r
		}
		b.apply(elect(metadata.NoLeader))
		b.apply(new(ahead.Record(metadata.RemoteLogKey{TopicID: topicID})), elect(1))
		b.pass(time.Minute)
		if _, leads := b.partition(0).Leads(); leads || b.status().Problem == "" {
			t.Fatalf("leads: %v; status: %+v", leads, b.status())
		}
		must(b.m.AcceptLoss(adminapi.AcceptLoss{Topic: "t", ConfirmedOffset: 40}))
		b.pass(10 * tick)
		b.produce(0, 15)
		b.pass(tick)
		b.expect(40, 50, 40)
	})
}

func TestFirstUploadIsNotCommittedInAnotherStore(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(2, "local.retention.bytes=1")
		b.produce(1, 15)
		b.pass(2 * tick)
		b.lose(b.stored()...)
		b.produce(0, 15)
		b.pass(time.Minute)
		b.expect(0, 0, 0)
		if s := b.status(); s.Damaged || !strings.Contains(s.Problem, "does not have this cluster's data") {
			t.Errorf("got the status %+v", s)
		}
		must(b.m.AcceptLoss(adminapi.AcceptLoss{Topic: "t", Partition: 1, ConfirmedOffset: 10}))
		b.pass(time.Minute)
		b.expect(0, 10, 10)
	})
}

func TestFormerLeaderStopsReportingFailedUploads(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(1, "")
		b.failData(objstoretest.Put, unreachable)
		b.produce(0, 15)
		b.pass(time.Minute)
		if b.status().Problem == "" {
			t.Fatal("the failure is not reported")
		}
		change := new(wire.PartitionChangeRecord)
		change.SetDefaults()
		change.TopicId, change.PartitionId, change.Leader = topicID, 0, -1
		b.apply(change)
		b.pass(2 * tick)
		if s := b.status(); s.Leader || s.Problem != "" {
			t.Errorf("got the status %+v", s)
		}
	})
}
