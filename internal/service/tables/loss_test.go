package tables

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

func (f *fixture) loseFiles() {
	for _, name := range f.store.Names("") {
		f.check(f.store.Delete(f.Context(), name))
	}
}

// expectLost uses a new writer, as after a restart or a change of leader.
func (f *fixture) expectLost(want bool) {
	f.Helper()
	if status := f.expectExact(f.writer(nil)); status.Lost != want || len(status.Problems()) > 0 != want {
		f.Fatalf("got %+v, want Lost to be %t", status, want)
	}
}

func TestALostTableIsReportedUntilItIsReset(t *testing.T) {
	f := withBroker(t)
	f.produce(4)
	f.expectLost(false)
	f.deleteRecords(1)
	f.want = f.want[1:]
	f.loseFiles()
	visit(f.writer(func(op objstoretest.Op, name string) objstoretest.Fault { // ends right after creating the table
		return objstoretest.Fault{LoseResponse: op == objstoretest.Put && strings.HasSuffix(name, ".metadata.json")}
	}))
	f.expectLost(true)
	f.produce(2)
	f.expectLost(true)
	f.reset(ResetCurrent)
	f.expectLost(false)
}

func TestADeletedTableIsNotLost(t *testing.T) {
	f := withBroker(t)
	f.produce(4)
	f.expectLost(false)
	f.check(f.warehouse.Delete(t.Context(), orders)) // leaves the offsets, like a user who may not change the group
	f.expectLost(false)
	f.loseFiles()
	f.expectLost(true)
}

func TestOffsetsOfUsersAndOfOtherTopicsAreNoLoss(t *testing.T) {
	f := withBroker(t)
	f.produce(4)
	earlier := must(openSource(t.Context(), f.client, orders))
	earlier.id[0]++
	var offsets kadm.Offsets
	offsets.Add(kadm.Offset{Topic: orders, Partition: 0, At: 1, LeaderEpoch: unknownEpoch})
	offsets.Add(kadm.Offset{Topic: orders, Partition: 1, At: 1, Metadata: earlier.mark()})
	f.check(f.admin.CommitAllOffsets(t.Context(), adminapi.TableGroup, offsets))
	f.expectLost(false)
}

func TestALossDuringAnUpgradeIsReported(t *testing.T) {
	f := withBroker(t)
	f.produce(4)
	var offsets kadm.Offsets
	offsets.AddOffset(orders, 0, 2, 0)
	f.check(f.admin.CommitAllOffsets(t.Context(), adminapi.TableGroup, offsets))
	f.expectLost(true)
}

func TestARivalsOffsetsAreNoLoss(t *testing.T) {
	f := withBroker(t)
	f.produce(4)
	f.expectLost(false)
	late := &round{w: f.writer(nil), source: must(openSource(t.Context(), f.client, orders))}
	if _, err := late.create(t.Context(), false); err == nil {
		t.Error("the table was created twice")
	}
	f.expectLost(false)
}

func TestAnUnreadableGroupDelaysOnlyTheWarning(t *testing.T) {
	t.Parallel()
	cluster := must(kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(2, orders)))
	t.Cleanup(cluster.Close)
	var denied atomic.Bool
	cluster.ControlKey(kmsg.OffsetFetch.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		resp := req.ResponseKind().(*kmsg.OffsetFetchResponse)
		resp.Groups = []kmsg.OffsetFetchResponseGroup{{Group: adminapi.TableGroup, ErrorCode: kerr.GroupAuthorizationFailed.Code}}
		return resp, nil, denied.Load()
	})
	f := newFixture(t, kgo.SeedBrokers(cluster.ListenAddrs()...))
	f.produce(4)
	for _, lost := range []bool{false, true} {
		denied.Store(true)
		f.expectLost(false)
		denied.Store(false)
		f.expectLost(lost)
		f.loseFiles()
	}
}
