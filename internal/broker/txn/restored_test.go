package txn

import (
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// firstRestoredID is above the first block of producer IDs in a testEnv.
const firstRestoredID = 3000

// restore turns the environment into a restored cluster, and returns the change of its metadata.
func (w *testEnv) restore(more ...wire.Record) *metadata.Delta {
	more = append(more, &wire.RestoreRecord{BackupId: wire.UUID{1}, FirstProducerId: firstRestoredID},
		&wire.RestoredTopicRecord{TopicId: w.o.Image().TopicByName("a").ID})
	image, _, err := w.o.Image().Apply(more, 2, 1)
	if err != nil {
		w.t.Fatal(err)
	}
	w.mu.Lock()
	w.image = image
	w.mu.Unlock()
	w.o.IDs = NewProducerIDs(func() (Block, error) { return Block{firstRestoredID, 1000}, nil })
	w.o.Config.AbortCheckMs = 10_000
	w.failOver()
	return metadata.Diff(metadata.Empty(), image)
}

// prepareCommit leaves a transaction in PrepareCommit until the returned function is called.
func (w *testEnv) prepareCommit(id string, partition commitlog.TopicPartition) (release func()) {
	var released atomic.Bool
	w.respond = func(p commitlog.TopicPartition) wire.ErrorCode {
		if p == partition && !released.Load() {
			return wire.NotLeaderOrFollower
		}
		return wire.None
	}
	p := w.init(id)
	w.add(id, p, partition)
	if _, code := w.c.End(1, id, p, true, false); code != wire.None {
		w.t.Fatal(code.Name())
	}
	return func() { released.Store(true) }
}

func TestRestoreEndsTransactionsAndRetiresProducers(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		open, idle := w.init("open"), w.init("idle")
		w.add("open", open, tp("a", 0), tp("omitted", 0))
		release := w.prepareCommit("prepared", tp("b", 1))
		w.restore()
		release()
		w.advance(time.Second)
		w.want("markers", w.taken(), "[a-0@1 false 1/2 b-1@2 true 0/0]")

		w.wantCode("a surviving producer's transaction", w.add("idle", idle, tp("a", 0)), wire.ProducerFenced)
		_, code := w.c.InitProducerID(1, "idle", 60_000, idle)
		w.wantCode("a surviving producer's epoch bump", code, wire.ProducerFenced)
		restarted := w.init("idle")
		w.want("a restarted producer", restarted, Producer{firstRestoredID, 0})
		w.want("its next restart", w.init("idle"), Producer{firstRestoredID, 1})

		w.wantCode("a new transaction", w.add("idle", Producer{firstRestoredID, 1}, tp("a", 0)), wire.None)
		w.failOver()
		w.advance(time.Second)
		w.want("the new transaction after a failover", w.state("idle"), "Ongoing 3000/1")
		w.want("settled partitions", w.c.Settled(), "[0]")
	})
}

// An orphan is aborted only when all three conditions hold, whichever comes last.
func TestOrphansAreAbortedOnceAllCoordinatorsHaveSettled(t *testing.T) {
	for last := range 3 {
		withEnv(t, func(w *testEnv) {
			var otherSettled, ready atomic.Bool
			conditions := []func(){
				w.prepareCommit("prepared", tp("b", 1)), func() { otherSettled.Store(true) }, func() { ready.Store(true) },
			}
			id := wire.UUID{9}
			delta := w.restore(&wire.TopicRecord{Name: Topic, TopicId: id},
				&wire.PartitionRecord{TopicId: id, Leader: 1}, &wire.PartitionRecord{TopicId: id, PartitionId: 1, Leader: 2})
			s := w.newOrphans(&otherSettled, &ready)
			defer s.Close()
			s.Apply(w.o.Image(), delta)
			aborts := func() []string {
				w.advance(10 * time.Second)
				return slices.DeleteFunc(w.taken(), func(marker string) bool { return marker == "b-1@2 true 0/0" })
			}
			conditions[(last+1)%3]()
			conditions[(last+2)%3]()
			w.want("early markers", aborts(), "[]")
			conditions[last]()
			w.want("markers", aborts(), "[a-0@1 false 7/0]")
			w.want("later markers", aborts(), "[]")
		})
	}
}

// newOrphans returns the Orphans of broker 1. Its partitions have an orphan with epoch 7, an idle producer and a new transaction.
func (w *testEnv) newOrphans(otherSettled, ready *atomic.Bool) *Orphans {
	return NewOrphans(OrphanOptions{
		Runtime: w.o.Runtime, BrokerID: 1, Coordinator: w.c, Log: slog.New(slog.DiscardHandler),
		Admin: func(int32, *wire.AdminRequest) (*wire.DocumentResponse, error) {
			body, err := json.Marshal(map[bool][]int32{true: {1}}[otherSettled.Load()])
			return &wire.DocumentResponse{Body: body}, err
		},
		Producers: func(*metadata.Image, wire.UUID, int32) ([]commitlog.ProducerState, error) {
			if !ready.Load() {
				return nil, errors.New("not ready")
			}
			w.mu.Lock()
			defer w.mu.Unlock()
			all := []commitlog.ProducerState{
				{ProducerID: 5, ProducerEpoch: 1, TxnStartOffset: -1}, {ProducerID: firstRestoredID, ProducerEpoch: 2, TxnStartOffset: 20},
			}
			if !slices.Contains(w.markers, "a-0@1 false 7/0") {
				all = append(all, commitlog.ProducerState{ProducerID: 6, ProducerEpoch: 7, TxnStartOffset: 10})
			}
			return all, nil
		},
	})
}
