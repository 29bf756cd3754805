package replica

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// compactedTopic creates topic t, in which every batch has its own segment.
func (l *lab) compactedTopic(replicas ...int32) {
	l.topic("t", replicas...)
	for key, value := range map[string]string{"cleanup.policy": "compact", "delete.retention.ms": "1000", "segment.ms": "1"} {
		l.apply(&wire.ConfigRecord{ResourceType: 2, ResourceName: "t", Name: key, Value: &value})
	}
}

// put appends a record to topic t and waits for the followers. An empty value is a tombstone, and a
// producer above 0 begins a transaction.
func (l *lab) put(producer int64, key, value string) {
	l.t.Helper()
	p := l.part(l.state("t").Leader, "t")
	o := batch.NoProducer()
	if producer > 0 {
		o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = producer, 0, 0, true
	}
	var v []byte
	if value != "" {
		v = []byte(value)
	}
	b := batch.NewBuilder(o)
	b.Append(testNowMs+10*p.log.EndOffset(), []byte(key), v)
	if _, err := p.log.Append(l.state("t").LeaderEpoch, b.Build(nil), commitlog.AppendCheck{Origin: commitlog.Coordinator}); err != nil {
		l.t.Fatal(err)
	}
	p.advance()
	time.Sleep(2 * time.Second)
}

// compact runs the equivalent of the cleaner on topic t at the given time, in seconds.
func (l *lab) compact(broker int32, second int64) {
	l.t.Helper()
	p, nowMs := l.part(broker, "t"), testNowMs+1000*second
	err := p.log.Sync()
	var dirt commitlog.CleanableRange
	if err == nil {
		dirt, err = p.log.CleanableRange(commitlog.Unknown, p.HighWatermark(), nowMs)
	}
	if err == nil {
		dirt.NoPurge = l.brokers[broker].set.CatchingUp(p.id(), dirt.To)
		_, err = commitlog.NewCompactor(commitlog.CompactorOptions{MapBytes: 1 << 16, MapLoad: 0.9}).Compact(p.log, dirt, nowMs)
	}
	if err != nil {
		l.t.Fatal(err)
	}
}

// purge compacts topic t until its tombstones and markers are gone.
func (l *lab) purge(broker int32) {
	for i := range int64(4) {
		l.part(broker, "t").log.ExpireProducers(i << 40) // the last batch of an active producer is kept
		l.compact(broker, 10*i)
	}
}

const labManifest = "/t-0/brolga.manifest"

// missPurge stops broker 3, which then misses an abort marker and a tombstone.
func (l *lab) missPurge() {
	l.compactedTopic(1, 2, 3)
	l.put(0, "a", "deleted")
	l.must(l.part(1, "t").log.Flush())
	var err error
	l.firstManifest, err = vfs.ReadFile(l.brokers[1].logs.mem, labManifest, 1<<20)
	l.must(err)
	l.put(7, "b", "aborted")
	l.kill(3)
	if _, _, err := l.part(1, "t").AppendMarker(Marker{ProducerID: 7}, testNowMs); err != nil {
		l.t.Fatal(err)
	}
	l.put(0, "a", "")
	for i := range 6 {
		l.put(0, fmt.Sprint("c", i), "filler")
	}
	l.purge(1)
	if got := l.values(1, "t"); len(got) != 6 {
		l.t.Fatalf("a dead replica blocks compaction: %q", got)
	}
}

// TestReplicaThatMissedAPurgeIsRebuilt verifies that a replica that missed a purge is rebuilt, regardless of what has
// happened to the leader since.
func TestReplicaThatMissedAPurgeIsRebuilt(t *testing.T) {
	for name, meanwhile := range map[string]func(l *lab){
		"same leader":    func(*lab) {},
		"another leader": func(l *lab) { l.purge(2); l.change("t", 2) },
		"restarted leader": func(l *lab) {
			l.kill(1)
			l.restart(1, false)
			time.Sleep(5 * time.Second)
			l.change("t", 1)
		},
		"leader with an old copy of its manifest": func(l *lab) {
			l.kill(1)
			l.brokers[1].flushed = l.part(2, "t").log.EndOffset() - 1
			l.must(vfs.WriteFileAtomic(l.brokers[1].logs.mem, labManifest, l.firstManifest))
			l.restart(1, false)
			time.Sleep(5 * time.Second)
			l.change("t", 1)
		},
		"leader that copied the gap": func(l *lab) {
			l.kill(2)
			if err := l.brokers[2].logs.mem.RemoveAll("/t-0"); err != nil {
				t.Fatal(err)
			}
			l.restart(2, false)
			time.Sleep(5 * time.Second)
			l.change("t", 2)
		},
		"compaction disabled": func(l *lab) {
			l.apply(&wire.ConfigRecord{ResourceType: 2, ResourceName: "t", Name: "cleanup.policy"})
		},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(t *testing.T, l *lab) {
				l.missPurge()
				meanwhile(l)
				l.restart(3, false)
				time.Sleep(10 * time.Second)
				l.wantRepaired(3)
				open, err := l.part(3, "t").log.OpenTransactions()
				if err != nil || len(open) > 0 {
					t.Errorf("got the open transactions %v, %v; want none", open, err)
				}
				if got := l.values(3, "t"); len(got) != 6 {
					t.Errorf("got the records %q, want 6", got)
				}
				if isr := l.state("t").ISR; len(isr) != 3 {
					t.Errorf("the ISR is %v, want 3 replicas", isr)
				}
			}, 1, 2, 3)
		})
	}
}

// TestShortOutageNeedsNoRebuild verifies that a replica that missed a compaction, but no purge, is not rebuilt.
func TestShortOutageNeedsNoRebuild(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.compactedTopic(1, 2)
		l.put(0, "old", "")
		l.put(0, "a", "1")
		l.put(0, "b", "1")
		l.compact(1, 0)
		l.kill(2)
		for i := range 6 {
			l.put(0, "c", fmt.Sprint(i))
		}
		l.compact(1, 10) // purges the tombstone that the replica has
		l.restart(2, false)
		time.Sleep(10 * time.Second)
		if n := l.brokers[2].metrics.Rebuilds.Value(); n > 0 || len(l.state("t").ISR) != 2 {
			t.Errorf("%d rebuilds, ISR %v", n, l.state("t").ISR)
		}
	}, 1, 2)
}

// TestLeaderRestartCausesNoRebuild verifies that a leader remembers that it has never purged anything.
func TestLeaderRestartCausesNoRebuild(t *testing.T) {
	for _, when := range []string{"before compaction", "after compaction", "and another replica copies the gaps"} {
		t.Run(when, func(t *testing.T) {
			inLab(t, func(t *testing.T, l *lab) {
				restart := func(id int32) {
					l.kill(id)
					l.restart(id, false)
					time.Sleep(5 * time.Second)
					l.change("t", id)
				}
				l.compactedTopic(1, 2, 3)
				l.put(0, "a", "1")
				l.kill(3)
				if when == "and another replica copies the gaps" {
					l.disconnect(2, 1)
				}
				for i := range 6 {
					l.put(0, "b", fmt.Sprint(i))
				}
				time.Sleep(time.Minute)
				l.must(l.part(1, "t").log.Flush())
				switch when {
				case "before compaction":
					restart(1)
					l.compact(1, 0)
				case "after compaction":
					l.compact(1, 0)
					restart(1)
				default:
					l.compact(1, 0)
					l.reconnect()
					time.Sleep(5 * time.Second)
					l.must(l.part(2, "t").log.Flush())
					restart(2)
				}
				l.restart(3, false)
				time.Sleep(10 * time.Second)
				if got := l.values(3, "t"); len(got) != 3 {
					t.Errorf("got the records %q, want 3", got)
				}
				if n := l.brokers[3].metrics.Rebuilds.Value(); n > 0 {
					t.Errorf("got %d rebuilds, want none", n)
				}
				if isr := l.state("t").ISR; len(isr) != 3 {
					t.Errorf("the ISR is %v, want 3 replicas", isr)
				}
			}, 1, 2, 3)
		})
	}
}

// A leader that has copied a compacted log must still know the epochs whose records are all gone. It would otherwise tell a follower
// that ends in such an epoch to truncate committed records.
func TestCompactionDoesNotHideLeaderEpochs(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.compactedTopic(1, 2, 3)
		l.put(0, "a", "kept")
		l.kill(2)
		l.change("t", 1)
		l.put(0, "b", "superseded")
		l.put(0, "b", "superseded")
		l.kill(3)
		l.put(0, "b", "superseded")
		l.change("t", 1)
		for i := range 4 {
			l.put(0, "b", fmt.Sprint(i))
		}
		l.compact(1, 0)
		l.restart(2, false)
		time.Sleep(5 * time.Second)
		l.change("t", 2)
		l.restart(3, false)
		time.Sleep(time.Minute)
		m := &l.brokers[3].metrics
		if n := m.Rebuilds.Value(); n > 0 {
			t.Errorf("got %d rebuilds, want none", n)
		}
		if n := m.CommittedTruncations.Value(); n > 0 {
			t.Errorf("got %d truncations of committed records, want none", n)
		}
		if isr := l.state("t").ISR; len(isr) != 3 {
			t.Errorf("the ISR is %v, want 3 replicas", isr)
		}
	}, 1, 2, 3)
}

// TestPurgeDuringCatchUp covers a replica that has fetched a record but not yet its tombstone. The leader keeps the
// tombstone while the replica is live. If the tombstone is purged anyway, the replica starts over.
func TestPurgeDuringCatchUp(t *testing.T) {
	for _, event := range []string{"none", "stall", "leader change"} {
		t.Run(event, func(t *testing.T) {
			inLab(t, func(t *testing.T, l *lab) {
				l.slowFetches()
				l.compactedTopic(1, 2, 3)
				l.kill(3)
				l.put(0, "a", "deleted")
				for i := range 8 {
					l.put(0, fmt.Sprint("b", i), "filler")
				}
				l.put(0, "a", "")
				l.put(0, "c", "filler")
				l.put(0, "d", "filler")
				l.restart(3, false)
				time.Sleep(2500 * time.Millisecond)
				wantRebuilds := 1
				switch event {
				case "none":
					wantRebuilds = 0
					l.purge(1)
				case "stall":
					l.disconnect(3, 1)
					time.Sleep(catchUpStallMs*time.Millisecond + time.Minute)
					l.purge(1)
					l.reconnect()
				case "leader change":
					l.purge(2)
					l.change("t", 2)
				}
				time.Sleep(time.Minute)
				l.purge(3)
				got, rebuilds := l.values(3, "t"), int(l.brokers[3].metrics.Rebuilds.Value())
				if slices.Contains(got, "deleted") {
					t.Errorf("the deleted record is still among %q", got)
				}
				if len(got) != 10 {
					t.Errorf("got the records %q, want 10", got)
				}
				if rebuilds != wantRebuilds {
					t.Errorf("got %d rebuilds, want %d", rebuilds, wantRebuilds)
				}
			}, 1, 2, 3)
		})
	}
}
