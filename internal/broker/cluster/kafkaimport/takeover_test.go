package kafkaimport

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

func TestImportReplaysTheMetadata(t *testing.T) {
	begin, end, abort := &wire.BeginTransactionRecord{}, &wire.EndTransactionRecord{}, &wire.AbortTransactionRecord{}
	for name, c := range map[string]struct {
		want    string
		prepare func(*fixture)
	}{
		"log only": {"t:1", func(*fixture) {}},
		"snapshot and later segments": {"s:0 u:0 v:0", func(f *fixture) {
			f.snapshot(2, level(metadata.MetadataVersion, 21), topic("older"))
			f.snapshot(f.end, level(metadata.MetadataVersion, 21), topic("s"))
			f.append(topic("u"))
			f.roll()
			f.append(topic("v"))
		}},
		"log deleted below the snapshot": {"s:0 u:0", func(f *fixture) {
			f.check(f.fs.Remove(firstSegment))
			f.snapshot(f.end, level(metadata.MetadataVersion, 21), topic("s"))
			f.roll()
			f.append(topic("u"))
		}},
		"bootstrap snapshot":  {"t:1", func(f *fixture) { f.snapshot(0, level(metadata.MetadataVersion, 21), topic("t")) }},
		"unfinished snapshot": {"t:1", func(f *fixture) { f.write(logDir+"/00000000000000000005-0000000004123.checkpoint.part", "x") }},
		"committed transaction": {"t:1 u:1", func(f *fixture) {
			f.append(begin, topic("u"))
			f.append(partition("u", 0, 1), end)
		}},
		"aborted transaction": {"t:1 v:0", func(f *fixture) { f.append(begin, topic("u"), abort, topic("v")) }},
		"open transaction":    {"t:1", func(f *fixture) { f.append(begin, topic("u")) }},
		"unordered partitions": {"t:1 u:3", func(f *fixture) {
			f.append(topic("u"), partition("u", 2, 1), partition("u", 0, 1), partition("u", 1, 1))
		}},
		"torn header":  {"t:1", func(f *fixture) { f.appendBytes(dataBatch(f.end, encode(topic("u")))[:30]) }},
		"torn records": {"t:1", func(f *fixture) { f.appendBytes(dataBatch(f.end, encode(topic("u")))[:70]) }},
		"zeroed tail":  {"t:1", func(f *fixture) { f.appendBytes(make([]byte, 4096)) }},
		"preallocated partition": {"t:1", func(f *fixture) {
			f.write("/b/t-0/00000000000000000000.log", string(dataBatch(0, nil))+string(make([]byte, 4096)))
		}},
		"migrated from ZooKeeper": {"t:1", func(f *fixture) { f.append(&wire.ZkMigrationStateRecord{ZkMigrationState: zkPostMigration}) }},
		"missing directory without partitions": {"t:1", func(f *fixture) {
			f.append(&wire.RegisterBrokerRecord{BrokerId: 1, LogDirs: []wire.UUID{{7}}})
			f.write("/b/t-0/00000000000000000000.log", "")
		}},
		"removed broker": {"t:1", func(f *fixture) {
			f.append(&wire.RegisterBrokerRecord{BrokerId: 2}, &wire.UnregisterBrokerRecord{BrokerId: 2})
		}},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			c.prepare(f)
			f.check(f.start(f.fs))
			s := load(t, f.fs)
			if got := topics(s.image); got != c.want {
				t.Errorf("got the topics %q, want %q", got, c.want)
			}
			if got := s.image.FinalizedFeatures(); !maps.Equal(got, map[string]int16{metadata.MetadataVersion: 21}) || s.Mode.Explicit() {
				t.Errorf("got the features %v and the mode %+v", got, s.Mode)
			}
			if s.EndOffset <= f.end || s.LastEpoch <= 5 {
				t.Errorf("the log continues at offset %d in epoch %d, which Kafka has used", s.EndOffset, s.LastEpoch)
			}
		})
	}
}

// TestKRaftVersionIsKept verifies that a snapshot has the control records of a dynamic quorum only if Kafka's had them.
func TestKRaftVersionIsKept(t *testing.T) {
	for _, dynamic := range []bool{false, true} {
		f := newFixture(t)
		if dynamic {
			f.control(batch.ControlKRaftVersion, (&wire.KRaftVersionRecord{KRaftVersion: 1}).Append(nil, 0))
			f.control(batch.ControlKRaftVoters, voters(1, 2))
			f.control(batch.ControlKRaftVoters, voters(1))
			f.append(&wire.RegisterControllerRecord{ControllerId: 2})
		}
		for range 2 { // the second import reads the result of the first
			f.check(f.start(f.fs))
			s := load(t, f.fs)
			if s.Mode.Dynamic != dynamic {
				t.Errorf("dynamic is %t, want %t", s.Mode.Dynamic, dynamic)
			} else if dynamic && len(s.Members[0].Endpoints) != 1 {
				t.Errorf("the voter has the endpoints %v, want one", s.Members[0].Endpoints)
			}
			if c := s.image.Controller(2); c != nil {
				t.Errorf("dynamic is %t: controller 2 is still registered: %+v", dynamic, c)
			}
			f.write(stateFile, `{"leaderEpoch":9}`)
		}
	}
}

func TestImportKeepsKafkasFilesAndRunsOnce(t *testing.T) {
	f := newFixture(t)
	f.append(&wire.ConfigRecord{ResourceType: metadata.TopicResource, ResourceName: "t", Name: "message.format.version", Value: new("3.0")},
		&wire.ClientQuotaRecord{Entity: []wire.ClientQuotaRecordEntityData{{EntityType: "user"}}, Key: "producer_byte_rate", Value: 1})
	segment, state, meta := f.read(firstSegment), f.read(stateFile), f.read("/b/meta.properties")
	f.check(f.start(f.fs))
	backup := fmt.Sprint(logDir, "/kafka-backup-", f.end)
	if f.read(backup+"/00000000000000000000.log") != segment || f.read(backup+"/quorum-state") != state {
		t.Errorf("%s does not have Kafka's files", backup)
	}
	for _, want := range []string{backup, "message.format.version"} {
		if !strings.Contains(f.log.String(), want) {
			t.Errorf("the log does not mention %q:\n%s", want, &f.log)
		}
	}
	// Kafka before 3.7 requires the same properties in all directories.
	added, _ := strings.CutPrefix(f.read("/b/meta.properties"), meta)
	if m, err := logdir.ReadMetaProperties(f.fs, "/b"); err != nil {
		t.Errorf("reading the properties after adding %q: %v", added, err)
	} else if m.DirectoryID == (logdir.UUID{}) {
		t.Errorf("no directory ID after adding %q", added)
	}
	if !strings.HasPrefix(added, "\n#") {
		t.Errorf("added %q, want a comment on a new line", added)
	}
	before := files(t, f.fs, "/")
	if f.check(f.start(f.fs)); !maps.Equal(before, files(t, f.fs, "/")) {
		t.Error("the second start changed files")
	}
}

// legacyMessage returns a message in format v1.
func legacyMessage() []byte {
	body := append([]byte{1, 0, 0, 0, 0, 0, 0, 0, 0, 1, 255, 255, 255, 255, 0, 0, 0, 1}, 'v')
	b := binary.BigEndian.AppendUint32(make([]byte, 8), uint32(4+len(body)))
	return append(binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(body)), body...)
}

var rejections = map[string]struct {
	want    string
	prepare func(*fixture)
}{
	"running Kafka": {"stop Kafka first", func(f *fixture) {
		f.write("/b/.lock", "")
		_, err := f.fs.Lock("/b/.lock")
		f.check(err)
	}},
	"unknown record":         {"unknown record type 120", func(f *fixture) { f.appendBytes(dataBatch(f.end, []byte{1, 120, 0, 0})) }},
	"unknown record version": {"unsupported record version", func(f *fixture) { f.appendBytes(dataBatch(f.end, []byte{1, 2, 9, 0})) }},
	"unknown control record": {"control record 77", func(f *fixture) { f.control(77, []byte{0, 0, 0}) }},
	"unknown feature":        {"feature confluent.x", func(f *fixture) { f.append(level("confluent.x", 1)) }},
	"newer feature":          {"level 9 of the feature group.version", func(f *fixture) { f.append(level(metadata.GroupVersion, 9)) }},
	"newer Kafka":            {"unsupported metadata.version 99", func(f *fixture) { f.append(level(metadata.MetadataVersion, 99)) }},
	"older Kafka":            {"no metadata.version", func(f *fixture) { f.snapshot(f.end, topic("t")) }},
	"static voters":          {"voters [1 2]", func(f *fixture) { f.write(stateFile, `{"currentVoters":[{"voterId":1},{"voterId":2}]}`) }},
	"voters of an election": {"voters [1 2 3]", func(f *fixture) {
		f.write(stateFile, "{}")
		f.control(batch.ControlLeaderChange, leaderChange(1, 2, 3))
	}},
	"dynamic voters": {"voters [1 2]", func(f *fixture) {
		f.control(batch.ControlKRaftVersion, (&wire.KRaftVersionRecord{KRaftVersion: 1}).Append(nil, 0))
		f.control(batch.ControlKRaftVoters, voters(1, 2))
	}},
	"configured voters": {"lists node 2", func(f *fixture) {
		f.settings = []string{
			"controller.quorum.voters=1@a:1,2@b:1", "controller.listener.names=CONTROLLER", "listeners=PLAINTEXT://a:2,CONTROLLER://a:1",
		}
	}},
	"broker only": {"process.roles", func(f *fixture) {
		f.settings = []string{"process.roles=broker", "controller.quorum.voters=2@b:1", "controller.listener.names=CONTROLLER"}
	}},
	"other broker":        {"broker 2", func(f *fixture) { f.append(&wire.RegisterBrokerRecord{BrokerId: 2}) }},
	"other replica":       {"replicas [1 2]", func(f *fixture) { f.append(partition("t", 1, 1, 2)) }},
	"ZooKeeper directory": {"ZooKeeper", func(f *fixture) { f.write("/b/meta.properties", "version=0\nbroker.id=1\ncluster.id=c\n") }},
	"ZooKeeper migration": {"ZooKeeper", func(f *fixture) { f.append(&wire.ZkMigrationStateRecord{ZkMigrationState: 1}) }},
	"remote segments": {"remote segments", func(f *fixture) {
		f.append(&wire.ConfigRecord{ResourceType: metadata.TopicResource, ResourceName: "t", Name: "remote.storage.enable", Value: new("TRUE")})
	}},
	"old message format": {"old message format v1", func(f *fixture) {
		f.write("/b/t-0/00000000000000000000.log", string(dataBatch(0, nil))+string(legacyMessage()))
	}},
	"old message format after ZooKeeper": {"old message format v1", func(f *fixture) {
		f.append(&wire.ZkMigrationStateRecord{ZkMigrationState: zkPostMigration})
		f.write("/b/t-0/00000000000000000000.log", strings.Repeat(string(dataBatch(0, make([]byte, 1000))), 500)+string(legacyMessage()))
	}},
	"node ID":             {"set node.id=1", func(f *fixture) { f.settings = []string{"node.id=2"} }},
	"other cluster":       {"cluster c", func(f *fixture) { f.write("/b/meta.properties", "version=1\nnode.id=1\ncluster.id=c\n") }},
	"unformatted":         {"same log.dirs", func(f *fixture) { f.settings = []string{"log.dirs=/a,/b,/c"} }},
	"misplaced log":       {"set metadata.log.dir=/a", func(f *fixture) { f.settings = []string{"log.dirs=/b,/a"} }},
	"corrupt state":       {"quorum-state", func(f *fixture) { f.write(stateFile, "{") }},
	"missing partition":   {"not all partitions", func(f *fixture) { f.append(partition("t", 2, 1)) }},
	"inconsistent record": {"already exists", func(f *fixture) { f.append(topic("t")) }},
	"missing directory": {"t-1 is in the directory", func(f *fixture) {
		p := partition("t", 1, 1)
		p.Directories = []wire.UUID{{7}}
		f.append(&wire.RegisterBrokerRecord{BrokerId: 1, LogDirs: p.Directories}, p)
	}},
	"missing directory and an unassigned partition": {"u-0 may be in", func(f *fixture) {
		p := partition("u", 0, 1)
		p.Directories = []wire.UUID{metadata.UnassignedDir}
		f.append(&wire.RemoveTopicRecord{TopicId: wire.UUID{1, 't'}})
		f.append(&wire.RegisterBrokerRecord{BrokerId: 1, LogDirs: []wire.UUID{{7}}}, topic("u"), p)
	}},
	"missing directory and a partition that predates directory IDs": {"t-0 may be in", func(f *fixture) {
		f.append(&wire.RegisterBrokerRecord{BrokerId: 1, LogDirs: []wire.UUID{{7}}})
	}},
	"missing source of an interrupted move": {"u-0 may be in", func(f *fixture) {
		destination := wire.UUID{8, 1}
		f.write("/b/meta.properties", f.read("/b/meta.properties")+"directory.id="+destination.String()+"\n")
		f.write("/b/u-0.0123456789abcdef0123456789abcdef-future/00000000000000000000.log", "")
		f.append(&wire.RemoveTopicRecord{TopicId: wire.UUID{1, 't'}})
		p := partition("u", 0, 1)
		p.Directories = []wire.UUID{destination}
		f.append(&wire.RegisterBrokerRecord{BrokerId: 1, LogDirs: []wire.UUID{{7}, destination}}, topic("u"), p)
	}},
	"corruption before intact batches": {"followed by intact batches", func(f *fixture) {
		f.append(topic("u"))
		f.append(topic("v"))
		f.write(firstSegment, strings.Replace(f.read(firstSegment), "\x02u", "\x02x", 1))
	}},
	"truncated log": {"lacks the topic of /b/u-0", func(f *fixture) {
		f.appendBytes(dataBatch(f.end, encode(topic("u")))[:70])
		f.write("/b/u-0/00000000000000000000.log", "")
	}},
	"torn earlier segment": {"incomplete batch", func(f *fixture) {
		f.appendBytes([]byte{0})
		f.roll()
		f.append(topic("u"))
	}},
	"missing segment": {"are missing", func(f *fixture) {
		f.end++
		f.roll()
		f.append(topic("u"))
	}},
	"offset gap": {"expected a batch at offset", func(f *fixture) { f.end++; f.append(topic("u")) }},
	"truncated snapshot": {"no footer", func(f *fixture) {
		path := f.snapshot(f.end, level(metadata.MetadataVersion, 21))
		_, header, _, _ := batch.Next([]byte(f.read(path)))
		f.write(path, string(header))
	}},
}

func TestRejectionChangesNoFile(t *testing.T) {
	for name, c := range rejections {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			c.prepare(f)
			before := files(t, f.fs, "/")
			err := f.start(f.fs)
			if text := fmt.Sprint(err); !strings.Contains(text, c.want) || !strings.Contains(text, "docs/use/moving-from-kafka.md") {
				t.Errorf("got %v, want %q and the migration guide", err, c.want)
			}
			if !maps.Equal(before, files(t, f.fs, "/")) {
				t.Error("files were changed")
			}
		})
	}
}

func TestInterruptedWriteAfterTopicDeletionIsAccepted(t *testing.T) {
	f := newFixture(t)
	f.append(topic("u"), partition("u", 0, 1), &wire.RemoveTopicRecord{TopicId: wire.UUID{1, 'u'}})
	f.appendBytes(dataBatch(f.end, encode(topic("v")))[:70])
	f.write("/a/t-0/00000000000000000000.log", "")
	f.write("/b/u-0/00000000000000000000.log", "")
	f.check(f.start(f.fs))
	if got := topics(load(t, f.fs).image); got != "t:1" {
		t.Errorf("got the topics %q, want t:1", got)
	}
}

// TestCrashAtEveryOperation interrupts the import at each file operation, with a kill and with power failures. A program
// that reads the directory as Kafka does must then see the same metadata, and so must the next start.
func TestCrashAtEveryOperation(t *testing.T) {
	f := newFixture(t)
	f.snapshot(f.end, level(metadata.MetadataVersion, 21), topic("s"))
	f.append(topic("u"))
	f.roll()
	f.append(topic("v"), partition("v", 0, 1))
	f.writeCompactedLog()
	f.write("/b/cleaner-offset-checkpoint", "0\n1\nt 0 30\n")
	want, err := replay(f.fs, logDir)
	f.check(err)
	errCrash := errors.New("crash")
	for point := 1; ; point++ {
		mem, seen := f.fs.CrashClone(vfstest.CrashOptions{}), 0
		err := f.start(vfstest.NewErrorFS(mem, func(op vfstest.Op, _ string) error {
			if op.Changes() {
				seen++
			}
			if seen >= point {
				return errCrash
			}
			return nil
		}))
		outcomes := []*vfstest.Mem{mem.CrashClone(vfstest.CrashOptions{})}
		for seed := range uint64(8) {
			outcomes = append(outcomes, mem.CrashClone(vfstest.RandomCrash(seed+8*uint64(point))))
		}
		for i, after := range append(outcomes, mem) {
			t.Run(fmt.Sprint(point, "/", i), func(t *testing.T) { checkAfterCrash(t, f, after, want.image) })
		}
		if err == nil && seen < point {
			t.Logf("%d crash points", point-1)
			return
		}
	}
}

func checkAfterCrash(t *testing.T, f *fixture, after *vfstest.Mem, want *metadata.Image) {
	kafka := vfs.NewOverlay(after)
	if err := vfs.WriteFile(kafka, stateFile, []byte("{}")); err != nil {
		t.Fatal(err)
	}
	if got, err := replay(kafka, logDir); err != nil || !sameImage(got.image, want) {
		t.Fatalf("Kafka would not see the complete metadata: %v", err)
	}
	if err := f.start(after); err != nil {
		t.Fatal(err)
	}
	if s := load(t, after); !sameImage(s.image, want) {
		t.Fatalf("the metadata differs after the next start: got the topics %q, want %q", topics(s.image), topics(want))
	}
	if ranKafka(after, logDir) {
		t.Fatal("the directory still looks like Kafka's after the next start")
	}
	if !quorum.HasOwnState(after, logDir) {
		t.Fatal("the quorum has no state of its own after the next start")
	}
	if got := recoverLog(after); got != "0 31 <nil>" {
		t.Errorf("the compacted log has the offsets %s", got)
	}
	backup := fmt.Sprint(logDir, "/kafka-backup-", f.end)
	for path, content := range files(t, f.fs, logDir) {
		if b, _ := vfs.ReadFile(after, strings.Replace(path, logDir, backup, 1), 1<<20); string(b) != content {
			t.Errorf("the backup of %s is incomplete", path)
		}
	}
	if entries, _ := after.ReadDir(logDir); len(entries) > 0 && entries[len(entries)-1].Name() != "raft-state" {
		t.Errorf("leftover files: %v", entries)
	}
}

func FuzzImport(f *testing.F) {
	seed := newFixture(f)
	snapshot := seed.read(seed.snapshot(2, level(metadata.MetadataVersion, 21)))
	for _, r := range []wire.Record{topic("u"), partition("t", 1, 1), &wire.BeginTransactionRecord{}} {
		f.Add([]byte(snapshot), []byte{}, encode(r), int16(-1))
	}
	f.Add([]byte{}, legacyMessage(), voters(1), int16(batch.ControlKRaftVoters))
	f.Add([]byte{}, dataBatch(7, nil), leaderChange(1), int16(batch.ControlLeaderChange))
	f.Fuzz(func(t *testing.T, snapshot, tail, record []byte, control int16) {
		f := newFixture(t)
		if len(snapshot) > 0 {
			f.write(f.snapshot(2), string(snapshot))
		}
		if control >= 0 { // records get a valid checksum, so that they reach their decoders
			f.control(batch.ControlType(control), record)
		} else {
			f.appendBytes(dataBatch(f.end, record))
		}
		f.appendBytes(tail)
		f.write("/b/t-0/00000000000000000000.log", string(tail))
		if f.start(f.fs) == nil {
			load(t, f.fs)
		}
	})
}
