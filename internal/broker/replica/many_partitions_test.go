package replica

import (
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// The controller writes the changes of many partitions in several batches, and fences the broker in the last one.
func TestWatermarkAdvancesWhenABrokerIsFencedAfterLeavingTheISR(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2, 3)
		l.mustProduce(1, "t", "a")
		time.Sleep(time.Second)
		l.disconnect(3, 1)
		l.onAlter(func(*wire.AlterPartitionRequest) error { return errNoConnection })
		l.stageOnly(1, "t", "b")
		time.Sleep(100 * time.Millisecond)
		l.apply(l.without(id("t"), l.state("t"), 3))
		time.Sleep(100 * time.Millisecond)
		// The leader proposes to add the broker again, but the controller has already fenced it.
		p := l.part(1, "t")
		p.mu.Lock()
		proposal := p.pending
		p.mu.Unlock()
		p.handleChangeResult(proposal, wire.IneligibleReplica)
		l.fence(3)
		time.Sleep(100 * time.Millisecond)
		if hw := p.HighWatermark(); hw != 2 {
			t.Errorf("the high watermark is %d", hw)
		}
	}, 1, 2, 3)
}

// wideTopic creates the topic wide, which broker 1 leads and broker 2 follows.
func (l *lab) wideTopic(partitions int32) {
	records := []wire.Record{&wire.TopicRecord{Name: "wide", TopicId: id("wide")}}
	for number := range partitions {
		p := &wire.PartitionRecord{}
		p.SetDefaults()
		p.TopicId, p.PartitionId = id("wide"), number
		p.Replicas, p.Isr = []int32{1, 2}, []int32{1, 2}
		p.Leader = 1
		p.LeaderEpoch, p.PartitionEpoch = 0, 0
		records = append(records, p)
	}
	l.apply(records...)
	time.Sleep(time.Second)
}

func TestFetcherKeepsFetchingWhileItAddsPartitions(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		const partitions = commandsPerFetch + 100
		l.wideTopic(partitions)
		set := l.brokers[2].set
		f := newFetcher(set, fetcherKey{leader: 1})
		defer f.close()
		set.All(func(p *Partition) { f.follow(p, p.follow.Load()) })
		if f.prepare(); len(f.parts) != commandsPerFetch || f.req.MaxWaitMs != 1 {
			t.Errorf("the first request has %d partitions and waits %d ms", len(f.parts), f.req.MaxWaitMs)
		}
		if f.prepare(); len(f.parts) != partitions || f.req.MaxWaitMs == 1 {
			t.Errorf("the second request has %d partitions and waits %d ms", len(f.parts), f.req.MaxWaitMs)
		}
	}, 1, 2)
}

func TestFirstRecordsOfManyPartitionsDoNotDelayOthers(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		const partitions = newLogsPerResponse + 50
		l.wideTopic(partitions)
		l.topic("z", 1, 2)
		l.mustProduce(1, "z", "a")
		time.Sleep(time.Second)
		l.disconnect(2, 1)
		req := &wire.FetchRequest{}
		req.SetDefaults()
		req.ReplicaState = wire.FetchRequestReplicaState{ReplicaId: 2, ReplicaEpoch: l.brokers[2].epoch}
		add := func(p *Partition) {
			position := wire.FetchRequestFetchPartition{}
			position.SetDefaults()
			position.Partition, position.FetchOffset = p.number, p.log.EndOffset()
			position.PartitionMaxBytes = 1 << 20
			topic := wire.FetchRequestFetchTopic{TopicId: p.topic.ID, Partitions: []wire.FetchRequestFetchPartition{position}}
			req.Topics = append(req.Topics, topic)
			l.must(p.Stage(someBatch("b"), StageOptions{NowMs: testNowMs}, new(Staged)))
			l.must(p.Commit())
		}
		for number := range int32(partitions) {
			add(l.brokers[1].set.TopicByID(id("wide")).Partition(number))
		}
		add(l.part(1, "z"))
		l.fetch(1, req, func(results []FetchResult) {
			sent := map[wire.UUID]int{}
			for _, r := range results {
				sent[r.Part.ID] += min(r.Bytes, 1)
			}
			if sent[id("wide")] != newLogsPerResponse || sent[id("z")] != 1 {
				t.Errorf("the response has records of %d new partitions and %d others", sent[id("wide")], sent[id("z")])
			}
		})
		l.reconnect()
		time.Sleep(time.Minute)
		l.brokers[2].set.All(func(p *Partition) {
			if p.log.EndOffset() == 0 {
				t.Errorf("partition %d was not replicated", p.number)
			}
		})
	}, 1, 2)
}

func TestEmptyingALogDoesNotDelayOtherPartitions(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		const records = 5
		l.topic("old", 1, 2)
		l.topic("other", 1, 2)
		for range records - 2 {
			l.mustProduce(1, "old", "a")
			l.roll("old")
		}
		l.disconnect(2, 1)
		l.change("old", 1, 1)
		l.mustProduce(1, "old", "b", "c")
		l.must(l.part(1, "old").log.AdvanceStartOffset(records))
		// Occupying the workers stands for a slow disk.
		slow, follower := make(chan struct{}), l.part(2, "old")
		for range maxJobWorkers {
			follower.topic.set.truncations.run(follower, func() { <-slow })
		}
		l.reconnect()
		time.Sleep(5 * time.Second)
		l.mustProduce(1, "other", "d")
		time.Sleep(time.Second)
		if hw, end := l.part(1, "other").HighWatermark(), follower.log.EndOffset(); hw != 1 || end != records-2 {
			t.Errorf("the other high watermark is %d, and the fetcher has moved the log end to %d", hw, end)
		}
		close(slow)
		l.mustProduce(1, "old", "e")
		time.Sleep(5 * time.Second)
		if got := l.values(2, "old"); len(got) != 1 {
			t.Errorf("the follower has %v, want 1 record", got)
		}
		if got := follower.log.StartOffset(); got != records {
			t.Errorf("the follower starts at offset %d, want %d", got, records)
		}
		if isr := l.state("old").ISR; len(isr) != 2 {
			t.Errorf("the ISR is %v, want 2 replicas", isr)
		}
	}, 1, 2)
}

func TestNewFetcherWaitsForPendingEmptying(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		l.disconnect(2, 1)
		l.change("t", 1, 1)
		l.mustProduce(1, "t", "a", "b")
		follower := l.part(2, "t")
		follower.emptying.Add(1) // as if the fetcher of the earlier epoch had left a job
		l.change("t", 1, 1)
		l.reconnect()
		time.Sleep(5 * time.Second)
		if got := l.values(2, "t"); len(got) != 0 {
			t.Errorf("the follower fetched %v while its log was being emptied", got)
		}
		follower.emptying.Add(-1)
		time.Sleep(5 * time.Second)
		if got := l.values(2, "t"); len(got) != 2 {
			t.Errorf("the follower has %v", got)
		}
	}, 1, 2)
}

func TestLateEmptyingKeepsNewRecords(t *testing.T) {
	inLab(t, func(t *testing.T, l *lab) {
		l.topic("t", 1, 2)
		l.mustProduce(1, "t", "a", "b")
		l.awaitIdle("t")
		p := l.part(2, "t")
		for _, start := range []int64{1, 2} {
			skipped, err := p.log.SkipToLeader(p.follow.Load().epoch, commitlog.LogStart{Offset: start, Epoch: -1})
			if err != nil {
				t.Errorf("start %d: %v", start, err)
			}
			if skipped {
				t.Errorf("start %d: the follower skipped its log", start)
			}
			if got := l.values(2, "t"); len(got) != 2 {
				t.Errorf("start %d: the follower has %v, want 2 records", start, got)
			}
		}
	}, 1, 2)
}
