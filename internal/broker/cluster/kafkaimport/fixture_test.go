package kafkaimport

import (
	"bytes"
	"fmt"
	"log/slog"
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	logDir       = "/a/__cluster_metadata-0"
	firstSegment = logDir + "/00000000000000000000.log"
	stateFile    = logDir + "/quorum-state"
)

// fixture is the directories /a and /b of a stopped Kafka node with ID 1 and the topic t.
type fixture struct {
	testing.TB
	fs       *vfstest.Mem
	settings []string
	segment  string // path of the active segment
	end      int64
	log      strings.Builder
}

func newFixture(t testing.TB) *fixture {
	f := &fixture{TB: t, fs: vfstest.NewMem(), segment: firstSegment}
	for _, dir := range []string{"/a", "/b"} {
		f.write(dir+"/meta.properties", "#\nversion=1\nnode.id=1\ncluster.id=MkU3OEVBNTcwNTJENDM2Qg\n")
	}
	f.write(stateFile, `{"leaderId":1,"leaderEpoch":5,"currentVoters":[{"voterId":1}],"data_version":0}`)
	f.write(logDir+"/00000000000000000000.index", "")
	f.control(batch.ControlLeaderChange, leaderChange(1))
	f.append(level(metadata.MetadataVersion, 21), &wire.ZkMigrationStateRecord{})
	f.append(&wire.RegisterBrokerRecord{BrokerId: 1, BrokerEpoch: 3})
	f.append(topic("t"), partition("t", 0, 1))
	return f
}

func level(feature string, n int16) wire.Record {
	return &wire.FeatureLevelRecord{Name: feature, FeatureLevel: n}
}

func topic(name string) wire.Record {
	return &wire.TopicRecord{Name: name, TopicId: wire.UUID{1, name[0]}}
}

func partition(name string, number int32, replicas ...int32) *wire.PartitionRecord {
	return &wire.PartitionRecord{TopicId: wire.UUID{1, name[0]}, PartitionId: number, Replicas: replicas, Isr: replicas, Leader: 1}
}

func leaderChange(voters ...int32) []byte {
	var m wire.LeaderChangeMessage
	for _, id := range voters {
		m.Voters = append(m.Voters, wire.LeaderChangeMessageVoter{VoterId: id})
	}
	return m.Append(nil, 0)
}

func voters(ids ...int32) []byte {
	var m wire.VotersRecord
	for _, id := range ids {
		m.Voters = append(m.Voters, wire.VotersRecordVoter{VoterId: id, Endpoints: []wire.VotersRecordEndpoint{{Name: "C", Host: "h", Port: 1}}})
	}
	return m.Append(nil, 0)
}

func encode(r wire.Record) []byte {
	return wire.AppendMetadataRecord(nil, r, metadata.RecordVersion(r, 21))
}

func dataBatch(offset int64, values ...[]byte) []byte {
	o := batch.NoProducer()
	o.BaseOffset, o.LeaderEpoch = offset, 4
	b := batch.NewBuilder(o)
	for _, value := range values {
		b.Append(1, nil, value)
	}
	return b.Build(nil)
}

func (f *fixture) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// write durably writes a file.
func (f *fixture) write(path, content string) {
	f.check(f.fs.MkdirAll(filepath.Dir(path), 0o750))
	f.check(vfs.WriteFileAtomic(f.fs, path, []byte(content)))
	for dir := path; dir != "/"; {
		dir = filepath.Dir(dir)
		f.check(f.fs.SyncDir(dir))
	}
}

func (f *fixture) read(path string) string {
	b, _ := vfs.ReadFile(f.fs, path, 1<<20)
	return string(b)
}

func (f *fixture) appendBytes(b []byte) { f.write(f.segment, f.read(f.segment)+string(b)) }

// append appends one batch to the metadata log.
func (f *fixture) append(records ...wire.Record) {
	var values [][]byte
	for _, r := range records {
		values = append(values, encode(r))
	}
	f.appendBytes(dataBatch(f.end, values...))
	f.end += int64(len(records))
}

func (f *fixture) control(t batch.ControlType, value []byte) {
	b := batch.BuildControl(t, value, 1)
	batch.SetBaseOffset(b, f.end)
	batch.SetLeaderEpoch(b, 4)
	f.appendBytes(b)
	f.end++
}

func (f *fixture) roll() { f.segment = fmt.Sprintf("%s/%020d.log", logDir, f.end) }

// snapshot writes a snapshot with the records and returns its path.
func (f *fixture) snapshot(end int64, records ...wire.Record) string {
	data := batch.BuildControl(batch.ControlSnapshotHeader, (&wire.SnapshotHeaderRecord{}).Append(nil, 0), 1)
	for i, r := range records {
		data = append(data, dataBatch(int64(i+1), encode(r))...)
	}
	data = append(data, batch.BuildControl(batch.ControlSnapshotFooter, (&wire.SnapshotFooterRecord{}).Append(nil, 0), 1)...)
	path := filepath.Join(logDir, quorum.SnapshotID{EndOffset: end, Epoch: 4}.String())
	f.write(path, string(data))
	return path
}

func (f *fixture) config() *config.Static {
	cfg, err := config.Load(config.Standalone(), append([]string{"log.dirs=/a,/b"}, f.settings...))
	f.check(err)
	return cfg
}

// start does what a starting node does.
func (f *fixture) start(fsys vfs.FS) error {
	if err := Check(vfs.NewOverlay(fsys), f.config()); err != nil {
		return err
	}
	return Import(fsys, f.config(), slog.New(slog.NewTextHandler(&f.log, nil)))
}

// files returns the content of all files below dir.
func files(t testing.TB, fsys vfs.FS, dir string) map[string]string {
	all := map[string]string{}
	entries, err := fsys.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		b, _ := vfs.ReadFile(fsys, path, 1<<20)
		if all[path] = string(b); e.IsDir() {
			maps.Copy(all, files(t, fsys, path))
		}
	}
	return all
}

// stored reads the metadata as a node does. It implements quorum.Subscriber.
type stored struct {
	quorum.Stored
	editor *metadata.Editor
	image  *metadata.Image
}

func load(t testing.TB, fsys vfs.FS) *stored {
	t.Helper()
	s := &stored{editor: metadata.NewEditor(metadata.Empty())}
	var err error
	if s.Stored, err = quorum.Salvage(fsys, logDir, s); err != nil || s.Damage != nil {
		t.Fatalf("failed to load the imported metadata: %v, %v", err, s.Damage)
	}
	s.image, _ = s.editor.Publish(s.EndOffset, s.LastEpoch)
	return s
}

func (s *stored) Snapshot(_ quorum.SnapshotID, read func(each func([]byte) error) error) error {
	return read(func(value []byte) error {
		r, _, err := wire.DecodeMetadataRecord(value)
		if _, begins := r.(*wire.BeginTransactionRecord); err != nil || begins {
			return fmt.Errorf("Kafka cannot load %T: %v", r, err)
		}
		return s.editor.Apply(r)
	})
}

func (*stored) Batch(quorum.Batch) error { return nil }
func (*stored) Failed(error)             {}

// topics returns the topics with their numbers of partitions, as in "t:1 u:2".
func topics(image *metadata.Image) string {
	var all []string
	for t := range image.Topics() {
		all = append(all, fmt.Sprint(t.Name, ":", t.PartitionCount()))
	}
	return strings.Join(all, " ")
}

func sameImage(a, b *metadata.Image) bool {
	bytesOf := func(image *metadata.Image) (all []byte) {
		for r := range image.Records() {
			all = append(all, encode(r)...)
		}
		return all
	}
	return bytes.Equal(bytesOf(a), bytesOf(b))
}
