package topicrestore

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

var storageID = wire.UUID{1}

// fixture is a broker with real logs and backups. It stands in for the controller and the group coordinator.
type fixture struct {
	defaults map[string]string
	t        *testing.T
	store    *objstoretest.Client
	storage  *remotelog.Storage
	r        *Restorer
	logs     map[metadata.PartitionID]*commitlog.Log
	ids      byte
	room     int64 // of each broker

	mu      sync.Mutex
	current *metadata.Image
	created []controller.TopicRestore
	// lose makes the controller's response to the creation of a topic disappear.
	lose bool
	// offsets holds the committed offsets, by "group partition".
	offsets map[string]int64
	// progress holds the arguments of StoreCompleted. The first calls fail with progressErrors instead.
	progress       []share.Progress
	progressErrors []error
	// commitError, if set, decides the result of a group's commit.
	commitError func(group string) wire.ErrorCode
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{t: t, store: objstoretest.New(), current: metadata.Empty(), ids: 1, room: 1 << 30,
		logs: map[metadata.PartitionID]*commitlog.Log{}, offsets: map[string]int64{}}
	f.storage = remotelog.New(remotelog.Options{Store: f.store})
	static, err := config.Load(config.Standalone(), nil)
	must(t, err)
	f.defaults = config.MirroredDefaults(static.Lookup)
	f.r = New(Options{Image: f.image, Storage: remotelog.New(remotelog.Options{Store: f.store}), Send: f.coordinate,
		StoreStarts: f.storeStarts, StoreCompleted: f.storeCompleted,
		Config:     func() config.Effective { return config.Effective{Static: static} },
		Defaults:   func() map[string]string { return f.defaults },
		Space:      func(int32) adminapi.RestoreSpace { return adminapi.RestoreSpace{Bytes: f.room, Known: true} },
		Controller: controller.StorageClient{BrokerID: 1, BrokerEpoch: func() int64 { return 0 }, Send: f.control}})
	f.apply(&wire.StorageRecord{StorageId: storageID, Version: 1},
		&wire.RegisterBrokerRecord{BrokerId: 1, Features: []wire.RegisterBrokerRecordBrokerFeature{{Name: metadata.StorageConfigured}}})
	f.topic(metadata.OffsetsTopic, 1)
	f.topic(metadata.TransactionTopic, 1)
	return f
}

func (f *fixture) image() *metadata.Image {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.current
}

func (f *fixture) apply(records ...wire.Record) {
	f.t.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	e := metadata.NewEditor(f.current)
	for _, r := range records {
		must(f.t, e.Apply(r))
	}
	f.current, _ = e.Publish(f.current.EndOffset()+int64(len(records)), 1)
}

func (f *fixture) newID() wire.UUID {
	f.ids++
	return wire.UUID{f.ids}
}

func (f *fixture) topic(name string, partitions int) wire.UUID {
	id := f.newID()
	f.addTopic(name, id, partitions)
	return id
}

func (f *fixture) addTopic(name string, id wire.UUID, partitions int) {
	f.apply(&wire.TopicRecord{Name: name, TopicId: id})
	for p := range int32(partitions) {
		f.apply(&wire.PartitionRecord{TopicId: id, PartitionId: p, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1, LeaderEpoch: 4})
	}
}

func (f *fixture) deleteTopic(name string) {
	f.apply(&wire.RemoveTopicRecord{TopicId: f.image().TopicByName(name).ID})
}

func (f *fixture) append(topic string, partition int32, b []byte) {
	f.t.Helper()
	key := metadata.PartitionID{TopicID: f.image().TopicByName(topic).ID, Partition: partition}
	if f.logs[key] == nil {
		env := &commitlog.Env{FS: vfstest.NewMem(), Now: func() int64 { return 0 }, FDs: commitlog.NewFDCache(8)}
		must(f.t, env.FS.MkdirAll("t-0", 0o755))
		l, err := commitlog.Open("t-0", commitlog.Options{Env: env, Config: new(commitlog.DefaultConfig()), RecoveryPoint: commitlog.Unknown})
		must(f.t, err)
		f.logs[key] = l
	}
	batch.SetBaseOffset(b, f.logs[key].EndOffset())
	batch.SetLeaderEpoch(b, 4)
	_, err := f.logs[key].AppendAsFollower(b)
	must(f.t, err)
}

// producerEpoch is the epoch of all transactional batches.
const producerEpoch = 3

// record returns a batch with one record. A producer ID above 0 makes it transactional.
func record(producerID int64, key, value []byte) []byte {
	o := batch.NoProducer()
	if producerID > 0 {
		o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = producerID, producerEpoch, 0, true
	}
	b := batch.NewBuilder(o)
	b.Append(1, key, value)
	return b.Build(nil)
}

// transaction logs a state of the producer's transaction, which has one partition.
func (f *fixture) transaction(producerID int64, epoch int16, status int8, version int16, topic string, partition int32) {
	key := wire.AppendCoordinatorKey(nil, &wire.TransactionLogKey{TransactionalId: fmt.Sprint(producerID)})
	f.append(metadata.TransactionTopic, 0, record(0, key, wire.AppendCoordinatorValue(nil, &wire.TransactionLogValue{
		ProducerId: producerID, ProducerEpoch: epoch, TransactionStatus: status, ClientTransactionVersion: version,
		TransactionPartitions: []wire.TransactionLogValuePartitionsSchema{{Topic: topic, PartitionIds: []int32{partition}}},
	}, 1)))
}

// offsetRecord returns a commit of a group for a partition. An offset of 0 makes it a tombstone.
func offsetRecord(producerID int64, group, topic string, id wire.UUID, partition int32, offset int64) []byte {
	var value []byte
	if offset != 0 {
		value = wire.AppendCoordinatorValue(nil, &wire.OffsetCommitValue{Offset: offset, TopicId: id}, 4)
	}
	return record(producerID, wire.AppendCoordinatorKey(nil, &wire.OffsetCommitKey{Group: group, Topic: topic, Partition: partition}), value)
}

// commit logs a group's offset for partition 0 of the topic "t".
func (f *fixture) commit(producerID int64, group string, offset int64) {
	f.append(metadata.OffsetsTopic, 0, offsetRecord(producerID, group, "t", f.image().TopicByName("t").ID, 0, offset))
}

// backup takes and registers a backup. change may modify its descriptor.
func (f *fixture) backup(name string, change ...func(*catalog.Descriptor)) *catalog.Descriptor {
	f.t.Helper()
	d := &catalog.Descriptor{StorageID: storageID, Image: f.image()}
	d.Backup = metadata.Backup{ID: f.newID(), Name: name, TimeMs: int64(f.ids), Complete: true}
	for t := range d.Image.Topics() {
		for number := range t.Partitions() {
			p := catalog.Partition{Key: metadata.PartitionID{TopicID: t.ID, Partition: number}, Log: metadata.RemoteLog{LastEpoch: -1}}
			for l := f.logs[p.Key]; l != nil && p.Log.EndOffset < l.EndOffset(); { // one segment per batch
				var err error
				p.Log, err = f.storage.Log(storageID, p.Key, p.Log).Upload(f.t.Context(), l, p.Log.EndOffset+1, 0)
				must(f.t, err)
			}
			d.Partitions = append(d.Partitions, p)
		}
	}
	slices.SortFunc(d.Partitions, func(a, b catalog.Partition) int { return catalog.CompareKeys(a.Key, b.Key) })
	for _, c := range change {
		c(d)
	}
	must(f.t, catalog.Upload(f.t.Context(), f.store, d))
	f.apply(new(d.Backup.Record()))
	return d
}

// partitionIn returns the entry for partition 0 of a topic.
func partitionIn(d *catalog.Descriptor, topic string) *catalog.Partition {
	return d.Partition(metadata.PartitionID{TopicID: d.Image.TopicByName(topic).ID})
}

func (f *fixture) control(req *wire.ChangeStorageRequest) (*wire.DocumentResponse, error) {
	var r controller.TopicRestore
	must(f.t, json.Unmarshal(req.Arguments, &r))
	if !r.ValidateOnly {
		f.addTopic(r.Name, r.TopicID, len(r.Logs))
		f.apply(&wire.RestoredTopicRecord{TopicId: r.TopicID})
		if f.created = append(f.created, r); f.lose {
			return nil, objstoretest.ErrInjected
		}
	}
	body, err := json.Marshal(controller.TopicRestored{ReplicationFactor: r.ReplicationFactor})
	return &wire.DocumentResponse{Body: body}, err
}

func (f *fixture) coordinate(_ int32, req wire.Request, resp wire.Message) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch req := req.(type) {
	case *wire.OffsetFetchRequest:
		var topic wire.OffsetFetchResponseTopics
		for _, p := range req.Groups[0].Topics[0].PartitionIndexes {
			offset, ok := f.offsets[fmt.Sprint(req.Groups[0].GroupId, " ", p)]
			if !ok {
				offset = -1
			}
			topic.Partitions = append(topic.Partitions, wire.OffsetFetchResponsePartitions{PartitionIndex: p, CommittedOffset: offset})
		}
		resp.(*wire.OffsetFetchResponse).Groups = []wire.OffsetFetchResponseGroup{{Topics: []wire.OffsetFetchResponseTopics{topic}}}
	case *wire.OffsetCommitRequest:
		var result wire.OffsetCommitResponsePartition
		if f.commitError != nil {
			result.ErrorCode = f.commitError(req.GroupId)
		}
		for _, p := range req.Topics[0].Partitions {
			if result.ErrorCode == wire.None {
				f.offsets[fmt.Sprint(req.GroupId, " ", p.PartitionIndex)] = p.CommittedOffset
			}
		}
		resp.(*wire.OffsetCommitResponse).Topics = []wire.OffsetCommitResponseTopic{{Partitions: []wire.OffsetCommitResponsePartition{result}}}
	}
	return nil
}

func everyGroup(string) bool { return true }

func (f *fixture) restore(q adminapi.RestoreTopic) adminapi.RestoredTopic {
	f.t.Helper()
	result, err := f.r.Restore(q, everyGroup)
	must(f.t, err)
	return result
}

// rejects checks that a request fails with a message and creates nothing.
func (f *fixture) rejects(q adminapi.RestoreTopic, message string) {
	f.t.Helper()
	before := len(f.created)
	if _, err := f.r.Restore(q, everyGroup); err == nil || !strings.Contains(err.Error(), message) {
		f.t.Errorf("%+v: got %v, want an error with %q", q, err, message)
	}
	if len(f.created) > before {
		f.t.Errorf("%+v: %d topics were created, want 0", q, len(f.created)-before)
	}
}

// content describes the batches in a partition of the last restored topic.
func (f *fixture) content(partition int32) string {
	f.t.Helper()
	r := f.created[len(f.created)-1]
	var out []string
	l := f.storage.Log(storageID, metadata.PartitionID{TopicID: r.TopicID, Partition: partition}, r.Logs[partition].RemoteLog())
	must(f.t, l.Scan(f.t.Context(), func(h batch.Header, raw []byte) error {
		if !h.IsControl() {
			return eachRecord(raw, func(_ int64, _, value []byte) error { out = append(out, string(value)); return nil })
		}
		m, _, _, err := batch.ParseMarker(raw)
		switch {
		case h.ProducerID == commitlog.ResetProducerID:
			out = append(out, "reset")
		case m.Commit:
			out = append(out, fmt.Sprint("commit-", h.ProducerID))
		default:
			out = append(out, fmt.Sprint("abort-", h.ProducerID))
		}
		return err
	}))
	return strings.Join(out, " ")
}
