package txn

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/broker/shard/shardtest"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Snapshot returns the state, for shardtest to compare with the log.
func (m *machine) Snapshot() any {
	ids := map[string]string{}
	for id, tx := range m.ids {
		ids[id] = fmt.Sprintf("%+v", *tx)
	}
	return ids
}

// testEnv is a coordinator in a synctest bubble, with one in-memory partition and fake brokers that accept markers.
type testEnv struct {
	t     *testing.T
	o     Options
	c     *Coordinator
	log   *shardtest.Log
	epoch int32

	logged bytes.Buffer // the server log

	mu      sync.Mutex
	image   *metadata.Image
	markers []string                                        // markers that brokers have accepted
	respond func(p commitlog.TopicPartition) wire.ErrorCode // response to a marker; nil for success
	lost    bool                                            // brokers do not respond
}

func withEnv(t *testing.T, fn func(w *testEnv)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &testEnv{t: t, log: shardtest.NewLog()}
		w.setTopics("a", "b")
		next := int64(1000)
		rt := shard.NewRuntime(nil)
		w.o = Options{
			Runtime: rt, Partitions: func() int32 { return 1 }, Sender: w, Log: slog.New(slog.NewTextHandler(&w.logged, nil)),
			Config: Config{MaxTimeoutMs: 900_000, ExpirationMs: 7 * 24 * 3_600_000, ExpirationCheckMs: 3_600_000, CommitTimeoutMs: 5_000},
			Image: func() *metadata.Image {
				w.mu.Lock()
				defer w.mu.Unlock()
				return w.image
			},
			IDs: NewProducerIDs(func() (Block, error) { next += 1000; return Block{next, 1000}, nil }),
		}
		w.c = New(w.o)
		defer rt.Close()
		defer func() { w.c.Close() }()
		w.elect()
		fn(w)
		p := w.c.partitions.All()[0]
		shardtest.CheckReplay(t, p.Shard, w.log, p.Machine, newMachine(0, &w.c.opts, w.c.markers))
	})
}

// setTopics creates the metadata image. Each topic has three partitions, led by brokers 1 to
// 3.
func (w *testEnv) setTopics(names ...string) {
	var records []wire.Record
	for i, name := range names {
		id := wire.UUID{byte(i + 1), byte(len(names))}
		records = append(records, &wire.TopicRecord{Name: name, TopicId: id})
		for p := range int32(3) {
			records = append(records, &wire.PartitionRecord{
				TopicId: id, PartitionId: p, Replicas: []int32{p + 1}, Isr: []int32{p + 1}, Leader: p + 1,
			})
		}
	}
	image, _, err := metadata.Empty().Apply(records, 1, 1)
	if err != nil {
		w.t.Fatal(err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.image = image
}

func (w *testEnv) elect() {
	w.epoch++
	w.log.Elect(w.epoch)
	w.c.Elected(0, w.epoch, w.log)
	synctest.Wait()
}

// failOver replaces the coordinator with a new instance.
func (w *testEnv) failOver() {
	w.log.Depose()
	w.c.Resigned(0)
	synctest.Wait()
	w.c.Close()
	w.c = New(w.o)
	w.elect()
}

// advance advances the clock and runs everything that is due.
func (w *testEnv) advance(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

// WriteTxnMarkers implements Sender.
func (w *testEnv) WriteTxnMarkers(broker, _ int32, req *wire.WriteTxnMarkersRequest) (*wire.WriteTxnMarkersResponse, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.lost {
		return nil, errors.New("no response")
	}
	resp := &wire.WriteTxnMarkersResponse{}
	for _, m := range req.Markers {
		out := wire.WriteTxnMarkersResponseWritableTxnMarkerResult{ProducerId: m.ProducerId}
		for _, t := range m.Topics {
			row := wire.WriteTxnMarkersResponseWritableTxnMarkerTopicResult{Name: t.Name}
			for _, p := range t.PartitionIndexes {
				code := wire.None
				if w.respond != nil {
					code = w.respond(tp(t.Name, p))
				}
				if code == wire.None {
					w.markers = append(w.markers, fmt.Sprintf("%s-%d@%d %v %d/%d",
						t.Name, p, broker, m.TransactionResult, m.ProducerEpoch, m.TransactionVersion))
				}
				row.Partitions = append(row.Partitions, wire.WriteTxnMarkersResponseWritableTxnMarkerPartitionResult{
					PartitionIndex: p, ErrorCode: code,
				})
			}
			out.Topics = append(out.Topics, row)
		}
		resp.Markers = append(resp.Markers, out)
	}
	return resp, nil
}

// AddPartitionsToTxn implements Sender.
func (w *testEnv) AddPartitionsToTxn(int32, *wire.AddPartitionsToTxnRequest) (*wire.AddPartitionsToTxnResponse, error) {
	return nil, errors.New("unexpected request")
}

// taken returns the markers that brokers have received since the last call, sorted.
func (w *testEnv) taken() []string {
	synctest.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	taken := slices.Sorted(slices.Values(w.markers))
	w.markers = nil
	return taken
}

func (w *testEnv) state(id string) string {
	w.t.Helper()
	d, code := w.c.Describe(id)
	if code != wire.None {
		return code.Name()
	}
	return fmt.Sprintf("%s %d/%d", d.State, d.Producer.ID, d.Producer.Epoch)
}

// put writes a transaction state to the log, as an earlier coordinator might have done.
func (w *testEnv) put(id string, tx *transaction) {
	w.t.Helper()
	_, code := shard.Execute(w.c.partitions, id, func(_ *machine, t *shard.Operation) bool {
		t.Append(tx.record(id))
		return true
	})
	if code != wire.None {
		w.t.Fatal(code.Name())
	}
}

func (w *testEnv) init(id string) Producer {
	w.t.Helper()
	p, code := w.c.InitProducerID(1, id, 60_000, noProducer)
	if code != wire.None {
		w.t.Fatalf("init: %s", code.Name())
	}
	return p
}

func tp(topic string, partition int32) commitlog.TopicPartition {
	return commitlog.TopicPartition{Topic: topic, Partition: partition}
}

func (w *testEnv) add(id string, p Producer, partitions ...commitlog.TopicPartition) wire.ErrorCode {
	return w.c.AddPartitions(1, Addition{TransactionalID: id, Producer: p, Partitions: partitions})
}

func (w *testEnv) want(what string, got, want any) {
	w.t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		w.t.Errorf("%s: %v, want %v", what, got, want)
	}
}

func (w *testEnv) wantCode(what string, got, want wire.ErrorCode) {
	w.t.Helper()
	if got != want {
		w.t.Errorf("%s: %s, want %s", what, got.Name(), want.Name())
	}
}
