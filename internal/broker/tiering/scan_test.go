package tiering

import (
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

// rareInspections leaves metadata changes as the only reason for an inspection.
const rareInspections = "remote.log.manager.task.interval.ms=3600000"

func TestWorkRequestedDuringATaskStartsWhenItEnds(t *testing.T) {
	run(t, rareInspections, func(b *broker) {
		b.create(1, "")
		b.failData(objstoretest.Put, objstoretest.Fault{Before: 2 * time.Second})
		b.produce(0, 15)
		b.configure("local.retention.bytes=1")
		b.pass(time.Second)
		election := new(wire.PartitionChangeRecord) // the controller will reject the upload of the old epoch
		election.SetDefaults()
		election.TopicId, election.PartitionId, election.Leader = topicID, 0, 1
		b.apply(election)
		b.pass(2 * time.Second)
		b.expect(0, 0, 0)
		b.pass(2 * time.Second)
		b.expect(0, 10, 10)
	})
}

func TestConflictingTasksDoNotRestartEachOther(t *testing.T) {
	run(t, rareInspections, func(b *broker) {
		b.create(1, "")
		b.interceptUpdates(func(*wire.UpdateRemoteLogsRequest) (_, _ error) {
			return errConflict, sleep(b.t.Context(), 10*time.Millisecond)
		})
		b.produce(0, 35)
		b.configure("retention.bytes=2000")
		b.pass(time.Millisecond)
		b.configure("retention.bytes=2001")
		b.pass(10 * time.Second)
		if n := len(b.requests) - 1; n < 2 || n > 4 {
			t.Errorf("two changes caused %d requests, want one or two for each", n)
		}
	})
}
