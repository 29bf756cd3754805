package quorum

import (
	"errors"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// recorder records the modifications of a file system, by file name.
type recorder struct {
	mu  sync.Mutex
	ops []string
}

func (r *recorder) inject(op vfstest.Op, name string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	name = name[strings.LastIndexByte(name, '/')+1:]
	switch op {
	case vfstest.OpWrite:
		r.ops = append(r.ops, "write "+name)
	case vfstest.OpRename:
		r.ops = append(r.ops, "rename "+name)
	case vfstest.OpSync:
		r.ops = append(r.ops, "sync "+name)
	}
	return nil
}

// appendMessage returns a MsgStorageAppend for the given entries.
func appendMessage(term uint64, entries ...*raftpb.Entry) *raftpb.Message {
	return &raftpb.Message{Type: raftpb.MsgStorageAppend.Enum(), Term: new(term), Vote: new(uint64(0)),
		Commit: new(uint64(0)), Entries: entries}
}

// openTestDisk opens an empty metadata directory without raft.
func openTestDisk(t *testing.T, fs vfs.FS) *disk {
	t.Helper()
	o := aloneOptions(t, fs)
	o.Role = newTestRole()
	o, err := o.withDefaults()
	if err != nil {
		t.Fatal(err)
	}
	d, _, err := openDisk(&o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.close(false) })
	return d
}

// The term must be durable before any entry of that term is written, even to the page cache. Otherwise a crash between
// the two writes would lose the term.
func TestTermIsWrittenBeforeItsEntries(t *testing.T) {
	var r recorder
	d := openTestDisk(t, vfstest.NewErrorFS(vfstest.NewMem(), r.inject))
	r.ops = nil
	if err := d.execute(appendWork{msg: appendMessage(7, entryOf(1, 7, raftpb.EntryNormal, dataBatch("a")))}); err != nil {
		t.Fatal(err)
	}
	term := slices.Index(r.ops, "rename "+hardStateName+".tmp")
	entry := slices.Index(r.ops, "write 00000000000000000000.log")
	if term < 0 {
		t.Fatalf("the hard state was not renamed: %q", r.ops)
	}
	if entry < 0 {
		t.Fatalf("the entry was not written: %q", r.ops)
	}
	if term > entry {
		t.Fatalf("the entry was written before the hard state was renamed: %q", r.ops)
	}
	if !slices.Contains(r.ops[:term], "sync "+hardStateName+".tmp") {
		t.Fatalf("the hard state was not synced before it was renamed: %q", r.ops)
	}
}

// A change of the commit index alone must not cause a hard state write.
func TestCommitIsNotWrittenAlone(t *testing.T) {
	var r recorder
	d := openTestDisk(t, vfstest.NewErrorFS(vfstest.NewMem(), r.inject))
	if err := errors.Join(d.execute(appendWork{msg: appendMessage(7)}), d.sync()); err != nil {
		t.Fatal(err)
	}
	r.ops = nil
	m := appendMessage(7)
	m.Commit = new(uint64(100))
	if err := errors.Join(d.execute(appendWork{msg: m}), d.sync()); err != nil || len(r.ops) > 0 {
		t.Fatalf("operations %q (%v)", r.ops, err)
	}
	if err := d.close(true); err != nil || d.saved.Commit != 100 {
		t.Fatalf("commit %d after an orderly end (%v)", d.saved.Commit, err)
	}
}

// Storage.Entries enforces the size limit for raft messages.
func TestEntriesAreBounded(t *testing.T) {
	fs := vfstest.NewMem()
	writeFive(t, fs, snapshotHeader{ID: SnapshotID{EndOffset: 2, Epoch: 1}, Index: 2}, 0)
	q, err := openCore(t, fs)
	if err != nil {
		t.Fatal(err)
	}
	one := uint64(q.table.bytes(1, 1))
	for _, c := range []struct{ lo, hi, maxSize, want uint64 }{
		{1, 6, math.MaxUint64, 5}, {1, 6, 0, 1}, {1, 6, 1, 1}, {1, 6, one, 1}, {1, 6, 2*one - 1, 1}, {1, 6, 2 * one, 2}, {2, 4, 10 * one, 2},
	} {
		got, err := (*storage)(q).Entries(c.lo, c.hi, c.maxSize)
		if err != nil {
			t.Errorf("Entries(%d, %d, %d): %v", c.lo, c.hi, c.maxSize, err)
		} else if uint64(len(got)) != c.want {
			t.Errorf("Entries(%d, %d, %d): %d entries, want %d", c.lo, c.hi, c.maxSize, len(got), c.want)
		} else if got[0].GetIndex() != c.lo {
			t.Errorf("Entries(%d, %d, %d): the first index is %d, want %d", c.lo, c.hi, c.maxSize, got[0].GetIndex(), c.lo)
		}
	}
	for _, c := range []struct {
		lo, hi uint64
		want   error
	}{{0, 3, raft.ErrCompacted}, {1, 7, raft.ErrUnavailable}} {
		if _, err := (*storage)(q).Entries(c.lo, c.hi, math.MaxUint64); !errors.Is(err, c.want) {
			t.Errorf("Entries(%d, %d): %v, want %v", c.lo, c.hi, err, c.want)
		}
	}
}

// Entries that a crashed process left unsynced count as stored after a restart, so they must be synced on open.
func TestUnsyncedTailIsSyncedAtOpen(t *testing.T) {
	fs := vfstest.NewMem()
	d := openTestDisk(t, fs)
	work := appendWork{msg: appendMessage(1, entryOf(1, 1, raftpb.EntryNormal, dataBatch("a", "b")))}
	if err := d.execute(work); err != nil {
		t.Fatal(err)
	}
	again := openTestDisk(t, fs) // simulates a process that exited without syncing
	if end := again.log.EndOffset(); end != 2 {
		t.Fatalf("the log ends at %d", end)
	}
	after := openTestDisk(t, fs.CrashClone(vfstest.CrashOptions{}))
	if end := after.log.EndOffset(); end != 2 {
		t.Fatalf("the log ends at %d after the machine died", end)
	}
}

// mismatchedSnapshots are snapshots that do not match the log created by writeFive.
var mismatchedSnapshots = map[string]snapshotHeader{
	"other epoch":          {ID: SnapshotID{EndOffset: 4, Epoch: 2}, Index: 4},
	"other index":          {ID: SnapshotID{EndOffset: 4, Epoch: 1}, Index: 3},
	"not at a boundary":    {ID: SnapshotID{EndOffset: 5, Epoch: 1}, Index: 4},
	"behind the log's end": {ID: SnapshotID{EndOffset: 50, Epoch: 1}, Index: 40},
}

// writeFive writes five entries, the last one with three records, and a snapshot.
func writeFive(t *testing.T, fs vfs.FS, header snapshotHeader, restartOffset int64) {
	t.Helper()
	d := openTestDisk(t, fs)
	m := appendMessage(2)
	for i := range uint64(4) {
		m.Entries = append(m.Entries, entryOf(i+1, 1, raftpb.EntryNormal, dataBatch("a")))
	}
	m.Entries = append(m.Entries, entryOf(5, 1, raftpb.EntryNormal, dataBatch("a", "b", "c")))
	err := errors.Join(d.execute(appendWork{msg: m}), d.sync())
	d.hard.RestartOffset = restartOffset
	if err := errors.Join(err, d.close(true)); err != nil {
		t.Fatal(err)
	}
	header.Members = testMembers(1)
	if err := writeSnapshot(fs, metadataDir, header, adder("state")); err != nil {
		t.Fatal(err)
	}
}

// openCore opens a single voter without starting it.
func openCore(t *testing.T, fs vfs.FS) (*Quorum, error) {
	o := aloneOptions(t, fs)
	o.Role = newTestRole()
	q, err := Open(o)
	if err == nil {
		t.Cleanup(func() { q.Close() })
	}
	return q, err
}

// An interrupted snapshot installation must be completed regardless of the log's content.
func TestInterruptedRestartIsFinished(t *testing.T) {
	for name, header := range mismatchedSnapshots {
		t.Run(name, func(t *testing.T) {
			fs := vfstest.NewMem()
			writeFive(t, fs, header, header.ID.EndOffset)
			for range 2 {
				q, err := openCore(t, fs)
				if err != nil {
					t.Fatal(err)
				}
				if q.table.at(q.table.lastIndex()) != header.position() || q.applied != header.Index {
					t.Fatalf("the log ends at %+v, applied %d", q.table.at(q.table.lastIndex()), q.applied)
				}
				q.Close()
			}
		})
	}
}

// If a snapshot and the log contradict each other, neither is deleted, because one of them has
// the acknowledged records.
func TestSnapshotLogMismatchIsRejected(t *testing.T) {
	for name, header := range mismatchedSnapshots {
		t.Run(name, func(t *testing.T) {
			fs := vfstest.NewMem()
			writeFive(t, fs, header, 0)
			if _, err := openCore(t, fs); !errors.Is(err, ErrLostEntries) {
				t.Fatalf("opened: %v", err)
			}
		})
	}
}

// A data directory written by Apache Kafka is rejected, because users who migrate may try to reuse it.
func TestApacheKafkaDirectoryIsRejected(t *testing.T) {
	fs := vfstest.NewMem()
	err := errors.Join(fs.MkdirAll(metadataDir, 0o755), vfs.WriteFile(fs, filepath.Join(metadataDir, "quorum-state"), []byte("{}")))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := openCore(t, fs); !errors.Is(err, ErrApacheKafka) {
		t.Fatalf("opened: %v", err)
	}
}

// An installation that was interrupted before the snapshot was renamed leaves the log unchanged.
func TestRestartInterruptedBeforeFirstStep(t *testing.T) {
	fs := vfstest.NewMem()
	writeFive(t, fs, snapshotHeader{ID: SnapshotID{EndOffset: 4, Epoch: 1}, Index: 4}, 60)
	q, err := openCore(t, fs)
	if err != nil {
		t.Fatal(err)
	}
	h, _, err := loadHardState(fs, metadataDir)
	if err != nil {
		t.Fatal(err)
	}
	if last := q.table.at(q.table.lastIndex()); last.endOffset != 7 {
		t.Fatalf("the log ends at %d, want 7", last.endOffset)
	}
	if h.RestartOffset != 0 {
		t.Fatalf("%s has the restart offset %d, want 0", hardStateName, h.RestartOffset)
	}
}

// A snapshot that matches the log does not cause a truncation.
func TestSnapshotInsideTheLog(t *testing.T) {
	fs := vfstest.NewMem()
	d := openTestDisk(t, fs)
	m := appendMessage(2)
	for i := range uint64(5) {
		m.Entries = append(m.Entries, entryOf(i+1, 1+i/3, raftpb.EntryNormal, dataBatch("a", "b")))
	}
	m.Entries[3].Data = nil // the first entry of an epoch is empty
	if err := errors.Join(d.execute(appendWork{msg: m}), d.sync(), d.close(true)); err != nil {
		t.Fatal(err)
	}
	header := snapshotHeader{ID: SnapshotID{EndOffset: 7, Epoch: 2}, Index: 4, Members: testMembers(1)}
	if err := writeSnapshot(fs, metadataDir, header, adder("state")); err != nil {
		t.Fatal(err)
	}
	o := aloneOptions(t, fs)
	o.Role = newTestRole()
	q, err := Open(o)
	if err != nil {
		t.Fatal(err)
	}
	defer q.Close()
	if want := (position{index: 5, endOffset: 9, term: 2}); q.table.at(5) != want {
		t.Fatalf("entry 5 is at %+v, want %+v", q.table.at(5), want)
	}
	if q.table.firstIndex() != 1 {
		t.Fatalf("the first index is %d, want 1", q.table.firstIndex())
	}
	if q.applied != 4 {
		t.Fatalf("the applied index is %d, want 4", q.applied)
	}
}

// A fetched snapshot that does not match the raft message is rejected.
func TestFetchedSnapshotIsCompared(t *testing.T) {
	h := testHeader(40)
	good := raftSnapshot(&h, h.Members).GetMetadata()
	if err := checkFetchedSnapshot(&h, h.Members, good); err != nil {
		t.Fatal(err)
	}
	for name, change := range map[string]func(md *raftpb.SnapshotMetadata){
		"index":    func(md *raftpb.SnapshotMetadata) { md.Index = new(uint64(18)) },
		"voters":   func(md *raftpb.SnapshotMetadata) { md.ConfState.Voters[0] = 77 },
		"learners": func(md *raftpb.SnapshotMetadata) { md.ConfState.Learners = nil },
		"joint":    func(md *raftpb.SnapshotMetadata) { md.ConfState.VotersOutgoing = []uint64{2} },
		"none":     func(md *raftpb.SnapshotMetadata) { md.ConfState = nil },
	} {
		md := proto.Clone(good).(*raftpb.SnapshotMetadata)
		change(md)
		if checkFetchedSnapshot(&h, h.Members, md) == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

// An elected node must not become active before an entry of its own term is committed. Until then it may not know which
// earlier entries are committed.
func TestLeadsOnlyWhenTheOldLogIsCommitted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fs := vfstest.NewMem()
		n := mustOpen(t, aloneOptions(t, fs))
		epoch := n.role.wait()
		want := n.fill(epoch, 0, 5)
		stall := &stallInjector{only: ".log"}
		o := aloneOptions(t, vfstest.NewErrorFS(fs.CrashClone(vfstest.CrashOptions{}), stall.inject))
		o.Role = newTestRole()
		q, err := Open(o)
		if err != nil {
			t.Fatal(err)
		}
		defer q.Close()
		role := o.Role.(*testRole)
		stall.hold(true)
		q.Start()
		time.Sleep(time.Minute)
		if e, _ := role.leads(); e != 0 {
			t.Error("leads without an entry of its own on disk")
		}
		if _, err := q.Append(epoch+1, records("x")); err == nil {
			t.Error("already accepts appends")
		}
		stall.hold(false)
		if e := role.wait(); e != epoch+1 {
			t.Errorf("leads in epoch %d", e)
		}
		expect(t, (&node{t: t, q: q}).values(), want)
	})
}
