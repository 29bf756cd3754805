package tiering

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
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

// accepting returns the request that repairs partition 0 and may abandon the offsets [from, to).
func accepting(from, to int64) adminapi.RepairRequest {
	return adminapi.RepairRequest{Topic: "t", Apply: true, Scrub: []adminapi.OffsetRange{{To: math.MaxInt64}},
		Accept: []adminapi.OffsetRange{{From: from, To: to}}}
}

func TestAcceptLoss(t *testing.T) {
	for _, c := range []struct {
		name  string
		local string // local.retention.bytes
		lost  []int
		want  string
	}{
		{"nothing", "1", nil, "[]"},
		{"evicted segments", "1", []int{0, 2}, "[offsets 0 to 9 offsets 20 to 29]"},
		{"manifest", "1", []int{4}, "[offsets 40 to 49]"},
		{"manifest, partly local", "2500", []int{4}, "[]"},
		{"evicted and local segments", "2500", []int{0, 3}, "[offsets 0 to 9]"},
		{"everything, all local", "-1", []int{0, 1, 2, 3, 4}, "[]"},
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
				plan := must(b.m.Repair(adminapi.RepairRequest{Topic: "t"}))
				if fmt.Sprint(plan.Lost) != c.want {
					t.Fatalf("the dry run found the losses %v, want %s", plan.Lost, c.want)
				}
				if after := b.pointer(0); after != before {
					t.Fatalf("the dry run changed the pointer from %+v to %+v", before, after)
				}
				if want := c.lost == nil; plan.Intact() != want {
					t.Fatalf("intact is %t, want %t: %+v", plan.Intact(), want, plan)
				}
				must(b.m.Repair(adminapi.RepairRequest{Topic: "t", Apply: true, Scrub: plan.Damaged, Accept: plan.Lost}))
				b.configure("local.retention.bytes=1")
				b.produce(0, 10)
				b.pass(5 * tick)
				b.expect(0, 60, 60)
				if b.expectIntact(); b.status().Problem != "" {
					t.Errorf("got the status %+v", b.status())
				}
			})
		})
	}
}

func TestUploadsThatTheMetadataHasLostAreFound(t *testing.T) {
	for _, staleGeneration := range []int32{0, 1} {
		run(t, "", func(b *broker) {
			b.create(1, "local.retention.bytes=1")
			b.produce(0, 15)
			b.pass(2 * tick)
			old := b.pointer(0)
			b.produce(0, 20)
			b.pass(2 * tick)
			b.failAll(objstore.ErrUnreachable)
			old.StaleGeneration = staleGeneration
			b.apply(elect(metadata.NoLeader))
			b.apply(new(old.Record(metadata.PartitionID{TopicID: topicID})), elect(1))
			b.pass(time.Minute)
			if _, leads := b.partition(0).Leads(); leads == old.Stale() || b.status().Problem == "" {
				t.Errorf("leads: %v; status: %+v", leads, b.status())
			}
			b.failAll(nil)
			b.pass(time.Minute)
			b.produce(0, 10)
			b.pass(2 * tick)
			b.expect(0, 40, 40)
			b.expectIntact()
		})
	}
}

func elect(leader int32) wire.Record {
	r := new(wire.PartitionChangeRecord)
	r.SetDefaults()
	r.TopicId, r.PartitionId, r.Leader = topicID, 0, leader
	return r
}

func TestAcceptLossAbandonsOnlyWhatWasConfirmed(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(1, "local.retention.bytes=1")
		b.produce(0, 55)
		b.pass(2 * tick)
		b.lose(b.objects()[:2]...)
		before := b.pointer(0)
		if must(b.m.Repair(accepting(0, 10))); b.pointer(0) != before {
			t.Error("more was abandoned than was confirmed")
		}
		b.failData(objstoretest.Get, unreachable)
		if _, err := b.m.Repair(accepting(0, 50)); !errors.Is(err, wire.KafkaStorageError) {
			t.Errorf("during an outage: got %v", err)
		}
		if _, err := b.m.Repair(adminapi.RepairRequest{Topic: "t", Partition: 1}); !errors.Is(err, wire.UnknownTopicOrPartition) {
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
		must(b.m.Repair(accepting(0, 40)))
		b.pass(tick)
		b.expect(0, 50, 40)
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
		b.apply(elect(metadata.NoLeader))
		b.apply(new(ahead.Record(metadata.PartitionID{TopicID: topicID})), elect(1))
		b.pass(time.Minute)
		if _, leads := b.partition(0).Leads(); leads || b.status().Problem == "" {
			t.Fatalf("leads: %v; status: %+v", leads, b.status())
		}
		must(b.m.Repair(accepting(0, 40)))
		b.pass(10 * tick)
		b.produce(0, 15)
		b.pass(tick)
		b.expect(0, 50, 40)
	})
}

func TestFirstUploadIsNotCommittedInAnotherStore(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(2, "local.retention.bytes=1")
		b.produce(1, 15)
		b.pass(3*tick - time.Second)
		// The store is replaced just before the upload, while a check of its identity still permits writes.
		if err := b.m.identity.verify(b.m.ctx, 0); err != nil {
			t.Fatal(err)
		}
		b.lose(b.store.Names("")...)
		b.produce(0, 15)
		b.pass(time.Minute)
		b.expect(0, 0, 0)
		if s := b.status(); s.Damaged || !strings.Contains(s.Problem, "not the cluster's store") {
			t.Errorf("got the status %+v", s)
		}
		must(b.m.Adopt(adminapi.AdoptStore{Apply: true, AllowedMissing: 1}))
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
