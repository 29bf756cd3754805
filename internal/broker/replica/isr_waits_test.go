package replica

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// TestWatermarkWaitsForLeavingReplica verifies that the high watermark waits for a replica being removed from the ISR until the
// controller confirms the change. Otherwise the replica could be elected without some acknowledged records (KIP-497).
func TestWatermarkWaitsForLeavingReplica(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2, 3)
		l.mustProduce(1, "t", "a")
		time.Sleep(time.Second)
		var sent atomic.Int64
		l.onAlter(func(*wire.AlterPartitionRequest) error {
			sent.Add(1)
			return errNoConnection
		})
		l.disconnect(3, 1)
		l.stageOnly(1, "t", "b")
		time.Sleep(2 * time.Minute)
		l.stageOnly(1, "t", "c") // broker 2 replicates this record shortly afterwards
		time.Sleep(2 * time.Second)
		if hw := l.part(1, "t").HighWatermark(); hw != 1 || sent.Load() == 0 {
			t.Errorf("sent %d requests without a response; high watermark is %d", sent.Load(), hw)
		}
		l.onAlter(nil)
		time.Sleep(time.Minute)
		if hw := l.part(1, "t").HighWatermark(); hw != 3 {
			t.Errorf("high watermark is %d after broker 3 left", hw)
		}
	}, 1, 2, 3)
}

// TestFollowerKeepsRecordsAboveWatermark verifies that after a leader epoch change, a follower keeps the records
// above its high watermark until the leader reports a divergence. They may have been acknowledged (KIP-101).
func TestFollowerKeepsRecordsAboveWatermark(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2, 3)
		l.mustProduce(1, "t", "a")
		time.Sleep(time.Second)
		l.onAlter(func(*wire.AlterPartitionRequest) error { return errNoConnection })
		l.disconnect(3, 1) // broker 3 remains in the ISR, so nothing is committed without it
		l.stageOnly(1, "t", "b")
		time.Sleep(time.Second)
		if p := l.part(2, "t"); p.log.EndOffset() != 2 || p.HighWatermark() != 1 {
			t.Fatalf("broker 2 has %d records, high watermark %d", p.log.EndOffset(), p.HighWatermark())
		}
		l.disconnect(2, 1)
		l.change("t", 1, 1, 2, 3)
		time.Sleep(time.Second)
		if got := l.values(2, "t"); len(got) != 2 {
			t.Errorf("broker 2 has %v in the new epoch", got)
		}
	}, 1, 2, 3)
}
