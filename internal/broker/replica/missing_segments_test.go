package replica

import (
	"fmt"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// fillSegments creates topic t with flushed segments at the offsets 0, 5, 10 and 15.
func (l *lab) fillSegments(replicas ...int32) {
	l.topic("t", replicas...)
	for range 4 {
		for _, id := range replicas {
			l.must(l.part(id, "t").log.Roll())
		}
		l.fill(replicas[0], 5)
	}
	for _, id := range replicas {
		l.must(l.part(id, "t").log.Flush())
	}
}

func (l *lab) deleteSegments(broker int32, bases ...int) {
	for _, base := range bases {
		l.must(l.brokers[broker].logs.mem.Remove(fmt.Sprintf("/t-0/%020d.log", base)))
	}
}

func (l *lab) acceptLoss(broker int32) {
	plan, err := commitlog.PlanLoss("/t-0", commitlog.Options{Env: l.brokers[broker].logs.env, RecoveryPoint: 20})
	l.must(err)
	l.must(plan.Apply())
}

func (l *lab) wantCount(n int, brokers ...int32) {
	l.t.Helper()
	time.Sleep(time.Minute)
	for _, id := range brokers {
		if log := l.part(id, "t").log; log.Corrupt() {
			l.t.Errorf("the log of broker %d is corrupt: %v", id, log.Corruption())
		} else if log.StartOffset() != 0 {
			l.t.Errorf("broker %d starts at %d, want 0", id, log.StartOffset())
		} else if got := len(l.values(id, "t")); got != n {
			l.t.Errorf("broker %d has %d records, want %d", id, got, n)
		}
	}
}

// TestMissingSegmentsAreReplicatedAgain includes an operator who accepts the loss although it can be repaired.
func TestMissingSegmentsAreReplicatedAgain(t *testing.T) {
	for _, how := range []string{"running", "stopped", "accepted"} {
		t.Run(how, func(t *testing.T) {
			inLab(t, func(t *testing.T, l *lab) {
				l.fillSegments(1, 2)
				l.deleteSegments(1, 0, 5)
				if how == "running" {
					_ = l.scrub(1)
				} else {
					l.kill(1)
					if how == "accepted" {
						l.acceptLoss(1)
					}
					l.restart(1, false)
				}
				l.wantCount(20, 1, 2)
			}, 1, 2)
		})
	}
}

func TestReplicasWithDifferentHolesRepairEachOther(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.fillSegments(1, 2)
		l.kill(2)
		l.deleteSegments(1, 0)
		l.deleteSegments(2, 10)
		_ = l.scrub(1)
		l.restart(2, false)
		l.wantCount(20, 1, 2)
	}, 1, 2)
}

func TestLossIsAcceptedOnOneReplica(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.fillSegments(1, 2)
		l.kill(2)
		l.deleteSegments(1, 5)
		l.deleteSegments(2, 5)
		_ = l.scrub(1)
		l.acceptLoss(2)
		l.restart(2, false)
		l.wantCount(15, 1, 2)
	}, 1, 2)
}

func TestOnlyASingleReplicaSkipsItsOldestSegments(t *testing.T) {
	for name, c := range map[string]struct {
		replicas []int32
		deleted  int
		want     error
	}{
		"oldest":     {[]int32{1}, 0, ErrOffsetOutOfRange},
		"middle":     {[]int32{1}, 5, wire.CorruptMessage},
		"ISR of one": {[]int32{1, 2}, 0, wire.CorruptMessage},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(t *testing.T, l *lab) {
				l.fillSegments(c.replicas...)
				l.kill(2)
				l.kill(1)
				l.deleteSegments(1, c.deleted)
				l.restart(1, false)
				if err := l.fetchError(1, int64(c.deleted)); err != c.want {
					t.Errorf("a fetch of the deleted records returns %v", err)
				}
				l.must(l.fetchError(1, 10))
				l.mustProduce(1, "t", "more")
			}, 1, 2)
		})
	}
}
