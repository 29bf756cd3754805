package node

import (
	"bytes"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// This file checks on a standalone node what logdir/journal/DESIGN.md says about recovery.

const (
	firstBoot, secondBoot = "first boot", "second boot"
	// The topic t has flushedRecords in its segment, and the others up to ackedRecords only in the journal.
	flushedRecords, ackedRecords = 2, 10
	segmentOfT                   = "t-0/00000000000000000000.log"
)

var alarmingLine = regexp.MustCompile(`(?m)^.* (WARN|ERROR) .*$`)

func startDurable(t *testing.T, fsys vfs.FS, boot string) (*testNode, error) {
	cfg := must(config.Load(config.Standalone(), settings(crashDir, "log.durability=fsync", "log.journal.bytes=1048576")))(t)
	text := &logText{}
	log := logging.New(text, logging.Options{Levels: map[string]string{logging.Logs: "DEBUG"}}) // for awaitJournal
	n, err := Start(t.Context(), cfg, Options{Log: log, FS: fsys, Machine: func(string) string { return boot }})
	return newTestNode(t, n, crashDir, text), err
}

func mustStartDurable(t *testing.T, fsys vfs.FS, boot string) *testNode {
	t.Helper()
	n, err := startDurable(t, fsys, boot)
	if err != nil {
		t.Fatalf("%v\n%s", err, n.text)
	}
	return n
}

func (r *testNode) awaitJournal() {
	waittest.Until(r.t, "the journal", func() bool { return strings.Contains(r.text.String(), "Created the journal") })
}

func numberedValue(offset int64) []byte {
	return bytes.Repeat(fmt.Appendf(nil, "value %d;", offset), 100)
}

// writeNumbered writes the records with the offsets [from, end) to the topic t, one at a time.
func (r *testNode) writeNumbered(from, end int64) {
	for offset := from; offset < end; offset++ {
		b := batch.NewBuilder(batch.NoProducer())
		b.Append(r.nowMs(), nil, numberedValue(offset))
		mustEqual(r.t, r.produceRaw("t", b.Build(nil)).ErrorCode, wire.None)
	}
}

// mustHaveNumbered checks that the topic t has the records below end.
func (r *testNode) mustHaveNumbered(end int64) {
	r.t.Helper()
	fetched := r.fetchRaw("t", 0)
	for offset := range end {
		if !bytes.Contains(fetched.Records, numberedValue(offset)) {
			r.t.Fatalf("offset %d of %d is missing: %v\n%s", offset, end, fetched.ErrorCode, r.text)
		}
	}
}

func (r *testNode) mustBeQuiet() {
	r.t.Helper()
	if lines := alarmingLine.FindAllString(r.text.String(), -1); lines != nil {
		r.t.Errorf("a lossless recovery logged:\n%s", strings.Join(lines, "\n"))
	}
}

// crashedDir is the data directory of a node that has crashed.
type crashedDir struct {
	t     *testing.T
	files *vfstest.Mem
}

// crashDurableNode returns a node's directory after kill -9, and after a power failure.
func crashDurableNode(t *testing.T) (killed, powerless crashedDir) {
	files := vfstest.NewMem()
	n := mustStartDurable(t, files, firstBoot)
	n.create("t")
	n.writeNumbered(0, flushedRecords)
	n.stop()

	n = mustStartDurable(t, files, firstBoot)
	n.awaitJournal()
	n.writeNumbered(flushedRecords, ackedRecords)
	killed = crashedDir{t, files.CrashClone(vfstest.CrashOptions{
		KeepChange:   func(vfstest.Change) bool { return true },
		KeepWrite:    func(_ string, _ int64, n int) int { return n },
		KeepTruncate: func(string, int64) bool { return true },
	})}
	powerless = crashedDir{t, files.CrashClone(vfstest.CrashOptions{})}
	n.stop()
	return killed, powerless
}

func (d crashedDir) check(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

func (d crashedDir) read(name string) []byte {
	return must(vfs.ReadFile(d.files, path.Join(crashDir, name), 1<<20))(d.t)
}

func (d crashedDir) write(name string, b []byte) {
	d.check(vfs.WriteFile(d.files, path.Join(crashDir, name), b))
}

func (d crashedDir) remove(names ...string) {
	for _, name := range names {
		d.check(d.files.RemoveAll(path.Join(crashDir, name)))
	}
}

// corrupt flips a bit of the record at offset in a segment or a file of the journal.
func (d crashedDir) corrupt(name string, offset int64) {
	b := d.read(name)
	at := bytes.Index(b, numberedValue(offset))
	if at < 0 {
		d.t.Fatalf("%s does not have offset %d", name, offset)
	}
	b[at] ^= 1
	d.write(name, b)
}

func TestStandaloneNodeWithADamagedJournal(t *testing.T) {
	t.Parallel()
	const first, second, checkpoint = ".brolga_journal_0", ".brolga_journal_1", "journal-checkpoint"
	for name, damage := range map[string]func(crashedDir){
		"an invalid frame has a successor": func(d crashedDir) { d.corrupt(first, 4) },
		"a file is missing":                func(d crashedDir) { d.remove(second) },
		"a file is short":                  func(d crashedDir) { d.write(second, d.read(second)[:100]) },
		"all files are missing":            func(d crashedDir) { d.remove(first, second, checkpoint) },
		"a file is from another journal": func(d crashedDir) {
			other, _ := crashDurableNode(d.t)
			d.write(second, other.read(second))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			killed, powerless := crashDurableNode(t)

			damage(killed)
			n := mustStartDurable(t, killed.files, firstBoot)
			n.mustHaveNumbered(ackedRecords)
			n.mustBeQuiet()
			n.stop()

			damage(powerless)
			for range 2 { // a refusal must not make the next start succeed
				if _, err := startDurable(t, powerless.files, secondBoot); err == nil || !strings.Contains(err.Error(), "brolga log accept-loss") {
					t.Fatalf("Start() = %v, want the advice to accept the loss", err)
				}
			}
			powerless.check(logdir.AcceptJournalLoss(powerless.files, crashDir, func(error) bool { return true }))
			n = mustStartDurable(t, powerless.files, secondBoot)
			defer n.stop()
			n.mustHaveNumbered(flushedRecords)
		})
	}
}

func TestStandaloneNodeReportsAJournaledLogWithoutDirectory(t *testing.T) {
	t.Parallel()
	_, dir := crashDurableNode(t)
	dir.remove("t-0")

	n := mustStartDurable(t, dir.files, secondBoot)
	defer n.stop()
	if !strings.Contains(n.text.String(), "ERROR Replica log is corrupt") {
		t.Errorf("the loss was not reported:\n%s", n.text)
	}
	mustEqual(t, n.produceRaw("t", recordsAt(batch.None, 1, n.nowMs())).BaseOffset, ackedRecords)
}

func TestStandaloneNodeReplaysTheJournalAfterARepair(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func(crashedDir){
		"the log is corrupt":                  func(d crashedDir) { d.corrupt(segmentOfT, flushedRecords-1) },
		"the log ends before its first entry": func(d crashedDir) { d.write(segmentOfT, nil) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, dir := crashDurableNode(t)
			intact := dir.read(segmentOfT)
			damage(dir)

			n := mustStartDurable(t, dir.files, secondBoot)
			mustEqual(t, n.fetchRaw("t", 0).ErrorCode, wire.CorruptMessage)
			n.stop()

			dir.write(segmentOfT, intact)
			n = mustStartDurable(t, dir.files, secondBoot)
			defer n.stop()
			n.mustHaveNumbered(ackedRecords)
		})
	}
}

func TestCopyWithoutHiddenFilesFirstAdvisesCopyingThem(t *testing.T) {
	t.Parallel()
	original, _ := crashDurableNode(t)
	var hidden []fs.DirEntry
	copied := crashedDir{t, original.files.CrashClone(vfstest.CrashOptions{})}
	for _, entry := range must(original.files.ReadDir(crashDir))(t) {
		if strings.HasPrefix(entry.Name(), ".") {
			copied.remove(entry.Name())
			hidden = append(hidden, entry)
		}
	}

	_, err := startDurable(t, copied.files, firstBoot)
	if err == nil || !regexp.MustCompile(`copy the hidden files.*\.brolga_\*.*damaged.*accept-loss`).MatchString(err.Error()) {
		t.Fatalf("Start() = %v, want the advice to copy the hidden files before anything else", err)
	}

	for _, entry := range hidden {
		if strings.HasPrefix(entry.Name(), ".brolga_") {
			copied.write(entry.Name(), original.read(entry.Name()))
		}
	}
	n := mustStartDurable(t, copied.files, secondBoot)
	defer n.stop()
	n.mustHaveNumbered(ackedRecords)
	n.mustBeQuiet()
}

// The power fails before each sync, from the first write to a new partition on. That also tears the journal's last frame.
func TestStandaloneNodeRecoversQuietlyFromPowerFailures(t *testing.T) {
	t.Parallel()
	var (
		mu       sync.Mutex
		crashes  = map[*vfstest.Mem]int64{} // with the number of acknowledged records
		writing  atomic.Bool
		acked    atomic.Int64
		files    = vfstest.NewMem()
		cutPower = func(op vfstest.Op, _ string) error {
			mu.Lock()
			defer mu.Unlock()
			if op == vfstest.OpSync && writing.Load() {
				records := acked.Load()
				crashes[files.CrashClone(vfstest.RandomCrash(uint64(len(crashes))))] = records
			}
			return nil
		}
	)

	n := mustStartDurable(t, vfstest.NewErrorFS(files, cutPower), firstBoot)
	n.awaitJournal()
	n.create("t")
	writing.Store(true)
	for offset := range int64(ackedRecords) {
		n.writeNumbered(offset, offset+1)
		acked.Add(1)
	}
	n.stop()

	if len(crashes) < ackedRecords {
		t.Fatalf("got %d crashes, want one for each of %d records", len(crashes), ackedRecords)
	}
	for files, records := range crashes {
		n := mustStartDurable(t, files, secondBoot)
		n.mustHaveNumbered(records)
		n.mustBeQuiet()
		n.stop()
	}
}

func TestStartAfterAPowerFailureSyncsTwicePerPartition(t *testing.T) {
	t.Parallel()
	const partitions, sharedSyncs = 100, 50
	ctx, files := limit(t), vfstest.NewMem()
	n := mustStartDurable(t, files, firstBoot)
	defer n.stop()
	n.awaitJournal()
	must(n.client().CreateTopic(ctx, partitions, 1, nil, "t"))(t)

	producer := must(kgo.NewClient(kgo.SeedBrokers(n.address()), kgo.RecordPartitioner(kgo.ManualPartitioner())))(t)
	defer producer.Close()
	var records []*kgo.Record
	for i := range int32(partitions) {
		records = append(records, &kgo.Record{Topic: "t", Partition: i})
	}
	if err := producer.ProduceSync(ctx, records...).FirstErr(); err != nil {
		t.Fatal(err)
	}

	var syncs atomic.Int64
	n = mustStartDurable(t, vfstest.NewErrorFS(files.CrashClone(vfstest.CrashOptions{}), func(op vfstest.Op, _ string) error {
		if op == vfstest.OpSync || op == vfstest.OpSyncDir {
			syncs.Add(1)
		}
		return nil
	}), secondBoot)
	defer n.stop()
	if got, want := syncs.Load(), int64(2*partitions+sharedSyncs); got > want {
		t.Errorf("the start made %d syncs, want at most %d", got, want)
	}

	ends := must(n.client().ListEndOffsets(ctx, "t"))(t)
	for i := range int32(partitions) {
		if end, _ := ends.Lookup("t", i); end.Offset != 1 {
			t.Errorf("partition %d ends at %+v, want 1", i, end)
		}
	}
}
