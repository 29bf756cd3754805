package replica

import (
	"math"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

// backUp writes the records a to d to topic t on broker 1, and an aborted transaction that spans two remote segments. It deletes
// the topic and returns its remote log, which ends at offset 6.
func (l *lab) backUp() metadata.RemoteLog {
	l.topic("t", 1)
	l.tier("t")
	l.write(7, 0, false, "a")
	l.write(8, 0, true, "aborted")
	l.upload("t", 2)
	l.write(7, 1, false, "b")
	l.endTxn(8, false)
	l.upload("t", 4)
	l.write(7, 2, false, "c")
	l.write(7, 3, false, "d")
	l.upload("t", 6)
	_, r := l.remoteLog("t")
	l.apply(&wire.RemoveTopicRecord{TopicId: id("t")})
	return r
}

// restore creates topic t with a remote log, led by the first replica.
func (l *lab) restore(r metadata.RemoteLog, replicas ...int32) {
	p := &wire.PartitionRecord{}
	p.SetDefaults()
	p.PartitionId = 0
	p.TopicId, p.Replicas, p.Isr, p.Leader, p.LeaderEpoch, p.PartitionEpoch = id("t"), replicas, replicas, replicas[0], 5, 0
	l.apply(&wire.TopicRecord{Name: "t", TopicId: id("t")}, p, new(r.Record(metadata.PartitionID{TopicID: id("t")})),
		&wire.RestoredTopicRecord{TopicId: id("t")})
}

// download adds one remote segment to a broker's log of topic t.
func (l *lab) download(broker int32) {
	l.t.Helper()
	p := l.part(broker, "t")
	log, _ := l.remoteLog("t")
	prefix, _, err := log.Prefix(l.t.Context(), p.log.LocalStartOffset(), 0, math.MaxInt64)
	l.must(err)
	l.must(p.Prepend(prefix))
}

func (l *lab) wantConfirmed(broker int32, want bool) {
	l.t.Helper()
	if ok, err := l.part(broker, "t").ConfirmDownload(); ok != want || err != nil {
		l.t.Fatalf("ConfirmDownload on broker %d returned %v, %v", broker, ok, err)
	}
}

func TestRestoredPartitionIsUsableBeforeAndAfterItsDownload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, false, 1, 2, 3)
		l.restore(l.backUp(), 2, 3)
		time.Sleep(time.Second)
		l.wantOffsets(2, 0, 6, 6)
		l.wantOffsets(3, 0, 6, 6)
		if retry := l.write(7, 3, false, "d"); !retry.Duplicate {
			t.Error("the producer state was not restored")
		}
		l.write(7, 4, false, "e")
		for range 3 {
			l.wantRecords(2, "a b c d e")
			l.wantConfirmed(2, false)
			l.download(2)
			l.download(3)
		}
		l.wantConfirmed(2, true)
		l.wantConfirmed(3, true)
		l.apply(&wire.RemoveRemoteLogRecord{TopicId: id("t")})
		l.store.inject(storeDown)
		time.Sleep(time.Minute)
		if p := l.state("t"); p.PartitionEpoch != 0 {
			t.Errorf("the partition has changed: %+v", p)
		}
		l.wantRecords(2, "a b c d e")
		l.change("t", 3)
		time.Sleep(time.Second)
		l.wantOffsets(3, 0, 0, 7)
		l.wantRecords(3, "a b c d e")
	})
}

func TestLateFollowerDoesNotReplicateTheDownloadedRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, false, 1, 2, 3)
		r := l.backUp()
		l.freeze(3)
		l.restore(r, 2, 3)
		time.Sleep(time.Second)
		for range 3 {
			l.download(2)
		}
		l.thaw(3)
		l.write(7, 4, false, "e")
		l.wantOffsets(3, 0, 6, 7)
		l.wantRecords(2, "a b c d e")

		// Without the store, a new replica gets them from the leader.
		l.store.inject(storeDown)
		l.moveTo("t", metadata.NoLeaderChange, nil, 2, 3, 1)
		time.Sleep(10 * time.Second)
		l.wantOffsets(1, 0, 0, 7)
	})
}

func TestShardLogIsPreparedOnlyOnceItIsLocal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, false, 1)
		r := l.backUp()
		l.store.inject(storeDown)
		l.restore(r, 1)
		time.Sleep(time.Second)
		p := l.part(1, "t")
		if epoch, ok := p.Elected(); epoch != 5 || !ok {
			t.Fatalf("Elected returned %d, %v", epoch, ok)
		}
		if starting, err := p.Starting(); !starting || err == nil {
			t.Errorf("Starting returned %v, %v while the store is down", starting, err)
		}
		var retries atomic.Int32
		log := p.ShardLog(ShardLogOptions{})
		if log.(shard.Preparer).Prepared(func() { retries.Add(1) }) {
			t.Fatal("an empty log is prepared")
		}
		l.store.inject(objstoretest.Fault{})
		time.Sleep(10 * time.Second)
		p.ResumeRecovery()
		synctest.Wait()
		for range 3 {
			if retries.Load() != 0 {
				t.Fatalf("the load was retried although the log starts at %d", p.log.LocalStartOffset())
			}
			l.download(1)
		}
		l.write(7, 4, false, "e")
		values := ""
		_, err := log.Read(0, func(_ int64, r shard.Record) error { values += string(r.Value); return nil })
		if n := retries.Load(); n != 1 {
			t.Errorf("got %d retries, want 1", n)
		}
		if err != nil || values != "abcde" {
			t.Errorf("loaded %q, %v; want abcde", values, err)
		}
	})
}

func TestRebuildCannotDropConfirmedRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, false, 1, 2)
		l.restore(l.backUp(), 1, 2)
		time.Sleep(time.Second)
		for range 3 {
			l.download(2)
		}
		p := l.part(2, "t")
		replacement, err := l.brokers[2].logs.BeginRebuild(p.id())
		l.must(err)
		l.must(replacement.RestoreIfEmpty(5, 0, commitlog.RemoteState{Offset: 6}))
		l.wantConfirmed(2, true)
		if err := l.brokers[2].set.finishRebuild(p, p.follow.Load(), replacement, 6); err != errPartialRebuild {
			t.Errorf("finishRebuild returned %v", err)
		}
		l.wantOffsets(2, 0, 0, 6)
	})
}

func TestSuspendedRetentionKeepsLocalRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, false, 1)
		l.restore(l.backUp(), 1)
		time.Sleep(time.Second)
		for range 3 {
			l.download(1)
		}
		l.wantConfirmed(1, true)
		l.apply(&wire.RemoveRemoteLogRecord{TopicId: id("t")},
			&wire.ConfigRecord{ResourceType: topicResource, ResourceName: "t", Name: "retention.bytes", Value: new("1")})
		retain := func(start int64) {
			t.Helper()
			_, err := l.part(1, "t").log.EnforceRetention(testNowMs+(365*24*time.Hour).Milliseconds(), 6)
			l.must(err)
			l.wantOffsets(1, start, start, 6)
		}
		retain(0)
		l.kill(1)
		l.restart(1, false)
		retain(0)
		_, err := l.part(1, "t").DeleteRecords(2)
		l.must(err)
		retain(2)
		l.apply(&wire.RestoredTopicRecord{TopicId: id("t"), Finished: true})
		retain(6)
	})
}

// Every partition of the fetcher is paused during the outage, so only its timer can wake it.
func TestRestoredFollowerStartsAfterAnOutageOfTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, false, 1, 2, 3)
		r := l.backUp()
		l.store.inject(storeDown)
		l.restore(r, 2, 3)
		time.Sleep(5 * time.Second)
		l.store.inject(objstoretest.Fault{})
		time.Sleep(10 * time.Second)
		l.wantOffsets(3, 0, 6, 6)
	})
}
