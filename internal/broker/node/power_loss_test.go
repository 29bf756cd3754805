package node

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/config"
)

const crashDir = "parent/data"

// crash is the state of a data directory after a power loss.
type crash struct {
	files   *vfstest.Mem
	at      string // the operation that was about to run
	started bool   // Start had returned
	acked   bool   // the creation of the topic "acked" had been acknowledged
}

// TestFirstStartSurvivesPowerLoss simulates a power loss before every operation that changes a file, from the first
// start of a node to its shutdown. The next start must succeed and keep everything that clients have seen.
func TestFirstStartSurvivesPowerLoss(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for the race tier")
	}
	t.Parallel()
	crashes, clusterID := crashesOfFirstStart(t)
	during := 0
	for i, c := range crashes {
		if !c.started {
			during++
		}
		r, err := startOn(t, c.files)
		if err != nil {
			t.Fatalf("crash %d, before %s: Start() = %v, want no error\n%s", i, c.at, err, r.text)
		}
		if c.started && r.clusterID != clusterID {
			t.Errorf("crash %d, before %s: cluster id = %s, want %s", i, c.at, r.clusterID, clusterID)
		}
		if c.acked && r.Image().TopicByName("acked") == nil {
			t.Errorf("crash %d, before %s: the acknowledged topic is lost", i, c.at)
		}
		r.create("new")
		if text := r.text.String(); strings.Contains(text, "ERROR") {
			t.Errorf("crash %d, before %s: log = %s, want no error", i, c.at, text)
		}
		r.stop()
	}
	t.Logf("%d crashes, %d of them during Start", len(crashes), during)
	if during < 40 {
		t.Errorf("got %d crashes during Start, want at least 40", during)
	}
}

// crashesOfFirstStart starts a new node, creates topics and stops it. It returns two crashes for each change to
// a file: one loses everything that was not synced, the other a random part of it.
func crashesOfFirstStart(t *testing.T) (all []crash, clusterID string) {
	var mu sync.Mutex
	var started, acked atomic.Bool
	m := vfstest.NewMem()
	record := func(at string) {
		mu.Lock()
		defer mu.Unlock()
		c := crash{at: at, started: started.Load(), acked: acked.Load()}
		for _, o := range []vfstest.CrashOptions{{}, vfstest.RandomCrash(uint64(len(all)))} {
			c.files = m.CrashClone(o)
			all = append(all, c)
		}
	}
	r, err := startOn(t, vfstest.NewErrorFS(m, func(op vfstest.Op, name string) error {
		if op.Changes() {
			record(fmt.Sprint(op, " ", name))
		}
		return nil
	}))
	if err != nil {
		t.Fatalf("%v\n%s", err, r.text)
	}
	started.Store(true)
	record("the first request")
	r.create("acked")
	acked.Store(true)
	r.create("another")
	r.stop()
	return all, r.clusterID
}

// TestDefaultsKeepTheFirstWritesThroughPowerLoss cuts the power right after a new node has acknowledged its first record, offset
// commit and transaction.
func TestDefaultsKeepTheFirstWritesThroughPowerLoss(t *testing.T) {
	t.Parallel()
	ctx, files := limit(t), vfstest.NewMem()
	n := must(startOn(t, files))(t)
	defer n.stop()
	n.create("t")

	producer := must(kgo.NewClient(kgo.SeedBrokers(n.address()), kgo.DefaultProduceTopic("t")))(t)
	defer producer.Close()
	if err := producer.ProduceSync(ctx, kgo.StringRecord("plain")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	afterRecord := files.CrashClone(vfstest.CrashOptions{})

	offsets := kadm.Offsets{"t": {0: {Topic: "t", At: 1, LeaderEpoch: -1}}}
	if err := n.client().CommitAllOffsets(ctx, "g", offsets); err != nil {
		t.Fatal(err)
	}
	afterCommit := files.CrashClone(vfstest.CrashOptions{})

	payer := must(kgo.NewClient(kgo.SeedBrokers(n.address()), kgo.DefaultProduceTopic("t"), kgo.TransactionalID("payer")))(t)
	defer payer.Close()
	err := errors.Join(payer.BeginTransaction(), payer.ProduceSync(ctx, kgo.StringRecord("payment")).FirstErr(),
		payer.EndTransaction(ctx, kgo.TryCommit))
	if err != nil {
		t.Fatal(err)
	}
	afterTransaction := files.CrashClone(vfstest.CrashOptions{})

	n = must(startOn(t, afterRecord))(t)
	defer n.stop()
	if end, _ := must(n.client().ListEndOffsets(ctx, "t"))(t).Lookup("t", 0); end.Offset != 1 {
		t.Errorf("got the end offset %+v after the first record, want 1", end)
	}

	n = must(startOn(t, afterCommit))(t)
	defer n.stop()
	if committed, _ := must(n.client().FetchOffsets(ctx, "g"))(t).Lookup("t", 0); committed.At != 1 {
		t.Errorf("got the committed offset %+v, want 1", committed)
	}

	n = must(startOn(t, afterTransaction))(t)
	defer n.stop()
	consumer := must(kgo.NewClient(kgo.SeedBrokers(n.address()), kgo.ConsumeTopics("t"), kgo.FetchIsolationLevel(kgo.ReadCommitted())))(t)
	defer consumer.Close()
	for read := 0; read < 2; {
		fetches := consumer.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatalf("got %d of 2 records after the transaction: %v", read, err)
		}
		read += fetches.NumRecords()
	}
}

func startOn(t *testing.T, fsys vfs.FS) (*testNode, error) {
	cfg := must(config.Load(config.Standalone(), settings(crashDir, "log.journal.bytes=65536")))(t)
	text := &logText{}
	n, err := Start(t.Context(), cfg, Options{Log: logging.New(text, logging.Options{}), FS: fsys})
	return newTestNode(t, n, crashDir, text), err
}
