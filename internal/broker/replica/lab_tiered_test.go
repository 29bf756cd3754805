package replica

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// labStore is the object store of a lab. The tests take the place of package tiering: they decide when to upload and evict.
type labStore struct {
	bucket objstoretest.Bucket

	mu     sync.Mutex
	fault  objstoretest.Fault // applies to every request
	config RemoteConfig
	absent bool // brokers start without storage.url
}

func (s *labStore) inject(f objstoretest.Fault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fault = f
}

func (s *labStore) configure(c RemoteConfig) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.config = c
}

func (s *labStore) remoteConfig() RemoteConfig {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.config
}

var storeDown = objstoretest.Fault{Err: objstoretest.ErrInjected}

// connect returns a broker's view of the store, with an empty cache.
func (s *labStore) connect() *remotelog.Storage {
	if s.absent {
		return nil
	}
	client := &objstoretest.Client{
		Bucket: &s.bucket,
		Inject: func(objstoretest.Op, string) objstoretest.Fault {
			s.mu.Lock()
			defer s.mu.Unlock()
			return s.fault
		},
		Sleep: func(ctx context.Context, d time.Duration) error {
			select {
			case <-time.After(d):
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		},
	}
	var seed [32]byte
	copy(seed[:], fmt.Sprint(rand.Uint64()))
	return remotelog.New(remotelog.Options{Store: client, Rand: rand.NewChaCha8(seed)})
}

// tier enables tiered storage for a topic and commits its first pointer.
func (l *lab) tier(topic string) {
	enabled := "true"
	l.apply(&wire.StorageRecord{StorageId: id("storage"), Version: 1},
		&wire.ConfigRecord{ResourceType: topicResource, ResourceName: topic, Name: "remote.storage.enable", Value: &enabled})
	start := l.leaderOf(topic).log.StartOffset()
	l.commit(topic, metadata.RemoteLog{StartOffset: start, EndOffset: start, LastEpoch: -1})
}

// untier disables tiered storage for a topic and deletes its remote log.
func (l *lab) untier(topic string) {
	l.apply(&wire.ConfigRecord{ResourceType: topicResource, ResourceName: topic, Name: "remote.storage.enable"},
		&wire.RemoveRemoteLogsRecord{TopicId: id(topic)})
}

func (l *lab) leaderOf(topic string) *Partition { return l.part(l.state(topic).Leader, topic) }

// commit commits a pointer.
func (l *lab) commit(topic string, r metadata.RemoteLog) {
	r.Version++
	record := r.Record(metadata.PartitionID{TopicID: id(topic)})
	l.apply(&record)
}

// remoteLog returns the remote log of a topic, as seen by an uploader that shares no cache with the brokers.
func (l *lab) remoteLog(topic string) (remotelog.Log, metadata.RemoteLog) {
	l.mu.Lock()
	defer l.mu.Unlock()
	r, _ := l.image.RemoteLog(id(topic), 0)
	return l.store.connect().Log(id("storage"), metadata.PartitionID{TopicID: id(topic)}, r), r
}

// upload uploads the leader's records below offset to as one remote segment.
func (l *lab) upload(topic string, to int64) {
	l.t.Helper()
	log, _ := l.remoteLog(topic)
	r, err := log.Upload(l.t.Context(), l.leaderOf(topic).log, to, 0)
	if err != nil {
		l.t.Fatal(err)
	}
	l.commit(topic, r)
}

// advanceRemoteStart implements Options.AdvanceRemoteStart.
func (l *lab) advanceRemoteStart(p *Partition, offset int64) error {
	log, _ := l.remoteLog(p.Topic())
	r, err := log.WithStart(l.t.Context(), offset)
	if err != nil {
		return wire.KafkaStorageError
	}
	l.commit(p.Topic(), r)
	return nil
}

// roll closes the active segment of every running replica of a topic.
func (l *lab) roll(topic string) {
	l.t.Helper()
	time.Sleep(time.Second) // the followers catch up
	for _, broker := range l.state(topic).Replicas {
		if l.brokers[broker].alive {
			l.must(l.part(broker, topic).Roll())
		}
	}
}

// evict evicts as much of a topic as possible on the given brokers.
func (l *lab) evict(topic string, brokers ...int32) {
	l.t.Helper()
	for _, broker := range brokers {
		l.must(l.part(broker, topic).Evict(1 << 62))
	}
}

// archive closes, uploads and evicts everything in a topic.
func (l *lab) archive(topic string, brokers ...int32) {
	l.t.Helper()
	l.roll(topic)
	l.upload(topic, l.leaderOf(topic).HighWatermark())
	l.evict(topic, brokers...)
}

func (l *lab) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

// wipe restarts a killed broker with an empty disk.
func (l *lab) wipe(broker int32) {
	b := l.brokers[broker]
	b.starts = nil
	b.start(vfstest.NewMem(), nil)
	l.electIfNone()
}

// write appends a batch of a producer to topic t. If txn is set, it starts or continues a transaction.
func (l *lab) write(producer int64, sequence int32, txn bool, value string) Staged {
	l.t.Helper()
	o := batch.NoProducer()
	o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = producer, 0, sequence, txn
	b := batch.NewBuilder(o)
	b.Append(testNowMs, nil, []byte(value))
	return l.writeBatch(b.Build(nil))
}

func (l *lab) writeBatch(b []byte) (s Staged) {
	l.t.Helper()
	p := l.leaderOf("t")
	l.must(p.Stage(b, StageOptions{NowMs: testNowMs}, &s))
	l.must(p.Commit())
	time.Sleep(time.Second)
	return s
}

func (l *lab) endTxn(producer int64, commit bool) {
	l.t.Helper()
	_, _, err := l.leaderOf("t").AppendMarker(Marker{ProducerID: producer, Commit: commit}, testNowMs)
	l.must(err)
	time.Sleep(time.Second)
}

// fetchRequest returns a consumer's request for partition 0 of the topics, which waits for up to a minute.
func fetchRequest(offset int64, topics ...string) *wire.FetchRequest {
	req := &wire.FetchRequest{}
	req.SetDefaults()
	req.MinBytes, req.MaxBytes, req.MaxWaitMs = 1, 1<<20, 60_000
	for _, topic := range topics {
		p := wire.FetchRequestFetchPartition{}
		p.SetDefaults()
		p.FetchOffset, p.PartitionMaxBytes = offset, 1<<20
		req.Topics = append(req.Topics, wire.FetchRequestFetchTopic{TopicId: id(topic), Partitions: []wire.FetchRequestFetchPartition{p}})
	}
	return req
}

// fetch runs a consumer's fetch and passes its results to check.
func (l *lab) fetch(broker int32, req *wire.FetchRequest, check func(results []FetchResult)) {
	l.t.Helper()
	set := l.brokers[broker].set
	f, err := set.BeginFetch(set.image.Load(), fetchVersion, req, testNowMs, nil)
	l.must(err)
	defer f.Finish(testNowMs)
	f.Run(nil)
	check(f.Results)
}

// readAll consumes topic t from offset to its end, like a read_committed consumer. It stops at the first error.
func (l *lab) readAll(broker int32, offset int64) (values []string, err error) {
	l.t.Helper()
	for more := true; more; {
		req := fetchRequest(offset, "t")
		req.IsolationLevel, req.MaxWaitMs = readCommitted, 100
		l.fetch(broker, req, func(results []FetchResult) {
			r := &results[0]
			if more, err = r.Bytes > 0, r.Err; !more {
				return
			}
			b, err := r.Records.Bytes()
			l.must(err)
			l.must(batch.ForEach(b, func(h batch.Header, raw []byte) error {
				aborted := slices.ContainsFunc(r.Aborted, func(t commitlog.AbortedTxn) bool {
					return t.ProducerID == h.ProducerID && t.FirstOffset <= h.BaseOffset && h.BaseOffset < t.LastOffset
				})
				if !h.IsControl() && !aborted {
					values = append(values, valuesOf(l.t, raw)[max(offset-h.BaseOffset, 0):]...)
				}
				offset = h.NextOffset()
				return nil
			}))
		})
	}
	return values, err
}

// wantRecords checks what a consumer reads from topic t on a broker, starting at its log start offset.
func (l *lab) wantRecords(broker int32, want string) {
	l.t.Helper()
	if got, err := l.readAll(broker, l.part(broker, "t").log.StartOffset()); err != nil || fmt.Sprint(got) != "["+want+"]" {
		l.t.Errorf("read %v from broker %d, want [%s]; error: %v", got, broker, want, err)
	}
}

// wantOffsets checks the log start, local start and log end offsets of topic t on a broker.
func (l *lab) wantOffsets(broker int32, start, localStart, end int64) {
	l.t.Helper()
	log := l.part(broker, "t").log
	if got, want := [3]int64{log.StartOffset(), log.LocalStartOffset(), log.EndOffset()}, [3]int64{start, localStart, end}; got != want {
		l.t.Errorf("broker %d has start, local start and end offsets %v, want %v", broker, got, want)
	}
}
