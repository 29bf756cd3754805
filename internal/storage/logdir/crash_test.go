package logdir

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// guarantee holds the durability guarantees given for a partition.
type guarantee struct {
	id     UUID
	first  uint32 // value of the record at offset 0
	end    int64
	synced int64 // all offsets below this were synced
	// rewritten counts the truncations of each offset, so that its records have different values.
	rewritten map[int64]uint32
	start     int64 // persisted start offset; all records below it are deleted
}

func (g *guarantee) value(offset int64) uint32 {
	return g.first + uint32(offset) + g.rewritten[offset]<<20
}

// crashRun runs a script against a data directory. Before each mutating file operation, it checks the state that a
// power failure would leave.
type crashRun struct {
	*testEnv
	d        *Dirs
	r        *rand.Rand
	want     map[commitlog.TopicPartition]*guarantee
	ops      int
	checking bool
	orderly  bool // the directory is closed or being closed
	busy     commitlog.TopicPartition
	serial   uint32
	lastID   byte
	rotation int
	fsync    bool // appends are made durable through the journal
}

func newCrashRun(t testing.TB, seed uint64) *crashRun {
	f := &crashRun{testEnv: newTestEnv(t), r: rand.New(rand.NewPCG(seed, 7)), want: map[commitlog.TopicPartition]*guarantee{}, orderly: true}
	f.cfg.Stepped, f.cfg.RecoveryThreads = true, 1
	f.cfg.Log.SegmentBytes, f.cfg.Log.IndexIntervalBytes, f.cfg.Log.FileDeleteDelayMs = 900, 100, 0
	f.intercept()
	return f
}

func (f *crashRun) intercept() {
	f.fs = vfstest.NewErrorFS(f.mem, func(op vfstest.Op, _ string) error {
		if op.Changes() && !f.checking {
			f.checking = true
			f.ops++
			f.checkCrash()
			f.checking = false
		}
		return nil
	})
}

func (f *crashRun) begin() {
	f.d = f.open()
	f.d.SetJournal(f.fsync)
	f.d.SetHighWatermarks(func(p commitlog.TopicPartition) (int64, bool) {
		l, err := f.d.Get(p)
		if err != nil {
			return 0, false
		}
		return l.EndOffset(), true
	})
}

// some returns an existing partition, creating one if necessary.
func (f *crashRun) some() (commitlog.TopicPartition, *commitlog.Log, *guarantee) {
	p := tp("t", int32(f.r.IntN(3)))
	f.busy = p
	if f.want[p] == nil {
		f.lastID++
		// A crash may undo the creation until the partition has synced records.
		f.want[p] = &guarantee{id: id(f.lastID), first: f.serial, rewritten: map[int64]uint32{}}
		f.create(f.d, p, f.want[p].id)
	}
	return p, f.get(f.d, p), f.want[p]
}

func (f *crashRun) append() {
	_, l, want := f.some()
	for range 1 + f.r.IntN(4) {
		b := batch.NewBuilder(batch.NoProducer())
		value := binary.BigEndian.AppendUint32(nil, want.value(want.end))
		b.Append(f.now(), []byte("key"), append(value, make([]byte, 60)...))
		f.serial = max(f.serial, want.first+uint32(want.end)+1)
		want.end++
		if _, err := l.Append(0, b.Build(nil), commitlog.AppendCheck{}); err != nil {
			f.t.Fatal(err)
		}
	}
}

func (f *crashRun) flush() {
	f.d.Flush()
	f.noteSynced()
}

func (f *crashRun) noteSynced() {
	for p, want := range f.want {
		want.synced = max(want.synced, f.get(f.d, p).DurableEnd())
	}
}

// truncate removes records from the end of the log.
func (f *crashRun) truncate() {
	_, l, want := f.some()
	to := l.StartOffset() + f.r.Int64N(want.end-l.StartOffset()+1)
	synced := min(want.synced, to)
	want.synced = synced
	if to == l.StartOffset() {
		want.synced = 0 // the whole log is removed, segment by segment
	}
	if err := l.TruncateTo(to); err != nil {
		f.t.Fatal(err)
	}
	for offset := l.EndOffset(); offset < want.end; offset++ {
		want.rewritten[offset]++
	}
	want.end, want.synced = l.EndOffset(), synced
}

func (f *crashRun) deleteRecords() {
	_, l, want := f.some()
	if err := l.AdvanceStartOffset(l.StartOffset() + f.r.Int64N(want.end-l.StartOffset()+1)); err != nil {
		f.t.Fatal(err)
	}
}

// housekeep deletes old segments, and stores start offsets and high watermarks.
func (f *crashRun) housekeep() {
	f.nowMs.Add(6 * 60 * 1000)
	f.d.StepHousekeeper()
	for p, want := range f.want {
		want.start = f.get(f.d, p).StartOffset()
	}
}

func (f *crashRun) delete() {
	p, _, want := f.some()
	delete(f.want, p)
	if err := f.d.Delete(p, want.id); err != nil {
		f.t.Fatal(err)
	}
}

func (f *crashRun) restart(clean bool) {
	f.orderly = clean
	if clean {
		f.close(f.d, true)
		f.awaitIdle()
	} else {
		f.close(f.d, false)
	}
	f.begin()
	f.orderly = false
	if !clean && f.r.IntN(2) == 0 {
		if err := f.d.SyncAll(); err != nil {
			f.t.Fatal(err)
		}
		f.noteSynced()
	}
}

// awaitIdle records the offsets that a clean shutdown has synced.
func (f *crashRun) awaitIdle() {
	for _, want := range f.want {
		want.synced = want.end
	}
}

// useJournal runs some group commits and journal ticks, and rarely a mode change or a power failure.
func (f *crashRun) useJournal() {
	for range f.r.IntN(6) {
		f.append()
		if f.r.IntN(3) > 0 {
			f.commit(f.d, f.get(f.d, f.busy))
			f.want[f.busy].synced = f.want[f.busy].end
		}
	}
	f.d.SetJournal(f.r.IntN(30) > 0)
	if f.r.IntN(3) > 0 {
		f.d.StepJournals()
	}
	if f.r.IntN(20) == 0 {
		f.losePower()
	}
}

// losePower continues without the unsynced data, so that the replay is checked too.
func (f *crashRun) losePower() {
	for i := range int32(3) {
		if want := f.want[tp("t", i)]; want != nil {
			f.commit(f.d, f.get(f.d, tp("t", i)))
			want.synced = want.end
		}
	}
	f.mem = f.mem.CrashClone(vfstest.CrashOptions{})
	f.intercept()
	f.begin()
	for i := range int32(3) {
		if want := f.want[tp("t", i)]; want != nil {
			f.create(f.d, tp("t", i), want.id) // an empty partition may be lost
		}
	}
}

func (f *crashRun) script(steps int) {
	f.begin()
	f.orderly = false
	for range steps {
		if f.fsync {
			f.useJournal()
		}
		switch n := f.r.IntN(40); {
		case n < 16:
			f.append()
		case n < 22:
			f.flush()
		case n < 25:
			f.truncate()
		case n < 28:
			f.deleteRecords()
		case n < 32:
			f.housekeep()
		case n < 34:
			f.delete()
		default:
			f.restart(n%2 == 0)
		}
	}
	f.checking = true // the remaining operations are not checked
	f.close(f.d, false)
}

// checkCrash opens one of three possible crash states: without unsynced data, with all directory entries but no unsynced
// contents, or with a random subset of both.
func (f *crashRun) checkCrash() {
	f.t.Helper()
	f.rotation++
	disk := vfstest.CrashOptions{}
	switch f.rotation % 3 {
	case 1:
		disk.KeepChange = func(vfstest.Change) bool { return true }
	case 2:
		disk = vfstest.RandomCrash(uint64(f.ops))
	}
	what := fmt.Sprintf("operation %d, disk %d", f.ops, f.rotation%3)
	d, err := Open(f.cfg, f.mem.CrashClone(disk), f.now)
	if err != nil {
		f.t.Fatalf("%s: open: %v", what, err)
	}
	if d.dirs[0].clean && !f.orderly {
		f.t.Fatalf("%s: crash was treated as a clean shutdown", what)
	}
	if damaged := d.Damaged(); len(damaged) > 0 {
		f.t.Fatalf("%s: %v", what, damaged)
	}
	for p, want := range f.want {
		f.check(d, p, want, what)
	}
	if err := d.Close(false); err != nil {
		f.t.Fatalf("%s: close: %v", what, err)
	}
}

// check verifies that a partition meets its durability guarantees after the crash.
func (f *crashRun) check(d *Dirs, p commitlog.TopicPartition, want *guarantee, what string) {
	f.t.Helper()
	what = fmt.Sprintf("%s, %s", what, p)
	l, err := d.Get(p)
	if err != nil {
		if want.synced > 0 {
			f.t.Fatalf("%s: %v, %d was synced", what, err, want.synced)
		}
		return
	}
	if got, err := d.TopicID(p); err != nil || got != want.id {
		if want.synced > 0 {
			f.t.Fatalf("%s: topic ID is %v, want %v: %v", what, got, want.id, err)
		}
		return // the crash undid a change that was not yet guaranteed to be durable
	}
	if err := l.Check(); err != nil {
		f.t.Fatalf("%s: %v", what, err)
	}
	end := l.EndOffset()
	if end < want.synced {
		f.t.Fatalf("%s: log end offset is %d, want at least the synced %d", what, end, want.synced)
	}
	if end > want.end && p != f.busy {
		f.t.Fatalf("%s: log end offset is %d, want at most the appended %d", what, end, want.end)
	}
	if start := l.StartOffset(); start < want.start {
		f.t.Fatalf("%s: log start offset is %d, checkpointed %d", what, start, want.start)
	}
	f.compare(l, want, what)
}

// compare checks that the log's records match the appended ones.
func (f *crashRun) compare(l *commitlog.Log, want *guarantee, what string) {
	f.t.Helper()
	for next := l.StartOffset(); next < l.EndOffset(); {
		s, err := l.Read(next, 1<<20, l.EndOffset(), true)
		if err != nil {
			f.t.Fatalf("%s: read at %d: %v", what, next, err)
		}
		b, err := s.Bytes()
		next = s.NextOffset
		s.Release()
		if err == nil {
			err = batch.ForEach(b, func(h batch.Header, raw []byte) error {
				r, err := batch.NewReader(raw, 1<<20)
				if err != nil {
					return err
				}
				for r.Next() {
					if got := binary.BigEndian.Uint32(r.Record().Value); got != want.value(r.Record().Offset) {
						return fmt.Errorf("offset %d holds %d", r.Record().Offset, got)
					}
				}
				return r.Err()
			})
		}
		if err != nil {
			f.t.Fatalf("%s: %v", what, err)
		}
	}
}

// TestPowerLossAtEveryOperation simulates a power loss at every file operation of a script
// with 200 steps. BROLGA_CRASH_SCRIPTS sets the number of scripts, which is 1 by default.
func TestPowerLossAtEveryOperation(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for the race tier")
	}
	scripts, _ := strconv.Atoi(os.Getenv("BROLGA_CRASH_SCRIPTS"))
	for seed := range max(scripts, 1) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			f := newCrashRun(t, uint64(seed))
			f.script(200)
			t.Logf("200 steps, %d operations on files", f.ops)
		})
		t.Run(fmt.Sprint("journal seed ", seed), func(t *testing.T) {
			f := newCrashRun(t, uint64(seed))
			f.fsync = true
			f.script(80)
		})
	}
}
