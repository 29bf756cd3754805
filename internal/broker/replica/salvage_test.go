package replica

import (
	"fmt"
	"os"
	"path"
	"slices"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const labSegment = "/t-0/00000000000000000000.log"

// damageLog damages a broker's log of topic t while the broker is down.
func (l *lab) damageLog(broker int32, change func(b []byte) []byte) {
	l.t.Helper()
	files := l.brokers[broker].logs.mem
	b, err := vfs.ReadFile(files, labSegment, 1<<20)
	if err != nil {
		l.t.Fatal(err)
	}
	f, err := files.Open(labSegment, os.O_RDWR|os.O_TRUNC, 0o644)
	if err != nil {
		l.t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteAt(change(slices.Clone(b)), 0); err != nil {
		l.t.Fatal(err)
	}
}

// salvageFiles returns the names of the files that hold the data removed from topic t by a salvage.
func (l *lab) salvageFiles(broker int32) (names []string) {
	entries, err := l.brokers[broker].logs.mem.ReadDir("/t-0")
	if err != nil {
		l.t.Fatal(err)
	}
	for _, e := range entries {
		if ext := path.Ext(e.Name()); ext == ".kept" || ext == ".lost" {
			names = append(names, ext)
		}
	}
	return names
}

// TestNATS7549DamagedLogIsSalvaged verifies that a log that has lost synced data keeps its intact prefix and fetches
// the rest. The removed bytes are preserved until then.
func TestNATS7549DamagedLogIsSalvaged(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 2, 1)
		l.fill(2, 20)
		l.kill(2)
		l.damageLog(2, func(b []byte) []byte { return b[:len(b)/2+10] })
		l.brokers[2].flushed = 20
		l.disconnect(2, 1)
		l.restart(2, false)
		time.Sleep(time.Minute)
		if got := l.salvageFiles(2); !slices.Equal(got, []string{".kept"}) {
			t.Errorf("before the replica has caught up: %v", got)
		}
		l.reconnect()
		l.awaitIdle("t")
		if got := l.values(2, "t"); len(got) != 20 || len(l.salvageFiles(2)) > 0 {
			t.Errorf("the log is %v, with the files %v", got, l.salvageFiles(2))
		}
		if n := l.brokers[2].metrics.SalvagedLogs.Value(); n != 1 {
			t.Errorf("%d logs were salvaged", n)
		}
		l.mustProduce(l.state("t").Leader, "t", "more")
	}, 1, 2)
}

// TestOnlyCopyIsSalvagedOnRequestOnly verifies that the only copy is changed only at the operator's request, and that
// the removed bytes are preserved.
func TestOnlyCopyIsSalvagedOnRequestOnly(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 2)
		l.fill(2, 20)
		l.kill(2)
		l.damageLog(2, func(b []byte) []byte { clear(b[len(b)/2:][:batch.HeaderSize]); return b })
		before := l.segment(2)
		l.brokers[2].flushed = 20
		l.restart(2, false)
		if err := l.fetchError(2, 0); err != wire.CorruptMessage || l.brokers[2].set.CorruptReplicas() != 1 {
			t.Errorf("a fetch returns %v", err)
		}
		if !slices.Equal(l.segment(2), before) {
			t.Fatal("the segment has changed")
		}
		l.kill(2)
		l.acceptLoss(2)
		l.restart(2, false)
		l.mustProduce(2, "t", "more")
		if got := l.values(2, "t"); len(got) != 20 || !slices.Equal(l.salvageFiles(2), []string{".lost"}) {
			t.Errorf("the log is %v, with the files %v", got, l.salvageFiles(2))
		}
	}, 2)
}

// TestUnopenableLogFollowsAnotherLeader verifies that a corrupt only copy is salvaged once another replica becomes the
// leader. Data that the leader cannot supply stays on disk.
func TestUnopenableLogFollowsAnotherLeader(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 2, 1)
		l.fill(2, 15)
		l.kill(1)
		l.fill(2, 5)
		l.kill(2)
		l.damageLog(2, func(b []byte) []byte { clear(b[len(b)/2:][:batch.HeaderSize]); return b })
		l.brokers[2].flushed = 20
		l.restart(2, false)
		l.restart(1, false)
		if err := l.fetchError(2, 0); err != wire.CorruptMessage {
			t.Errorf("a fetch returns %v", err)
		}
		l.change("t", 1, 1)
		l.awaitIdle("t")
		if got := l.values(2, "t"); len(got) != 15 || !slices.Equal(l.salvageFiles(2), []string{".lost"}) {
			t.Errorf("the log is %v, with the files %v", got, l.salvageFiles(2))
		}
	}, 1, 2)
}

// TestLogWithoutSegmentsIsReplicatedFromStart verifies that a log that has lost all its segments is replicated from
// its old start offset. If it restarted at its old end offset, it would make the followers delete all earlier records
// on becoming the leader.
func TestLogWithoutSegmentsIsReplicatedFromStart(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 2, 1)
		for i := range 20 {
			l.mustProduce(2, "t", fmt.Sprint(i))
		}
		l.kill(2)
		if err := l.brokers[2].logs.mem.Remove(labSegment); err != nil {
			t.Fatal(err)
		}
		l.brokers[2].flushed = 20
		l.restart(2, false)
		l.awaitIdle("t")
		if got := l.values(2, "t"); len(got) < 20 || got[0] != "0" {
			t.Errorf("the log is %v", got)
		}
	}, 1, 2)
}

// TestNATS7549DamagedLogIsRebuilt verifies that a follower whose log is too corrupt to truncate is rebuilt after it
// leaves the ISR.
func TestNATS7549DamagedLogIsRebuilt(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 2, 1)
		l.fill(2, 20)
		l.disconnect(1, 2)
		l.stageOnly(2, "t", "diverges")
		l.stageOnly(2, "t", "diverges")
		l.corrupt(2, 5, lengthField)
		old := l.part(2, "t")
		l.onAlter(func(*wire.AlterPartitionRequest) error { return errNoConnection })
		l.change("t", 1)
		time.Sleep(10 * time.Second)
		if l.part(2, "t") != old || l.rebuilding(2) {
			t.Fatal("a member of the ISR is being rebuilt")
		}
		l.onAlter(nil)
		l.reconnect()
		l.awaitIdle("t")
		l.wantRepaired(2)
	}, 1, 2)
}
