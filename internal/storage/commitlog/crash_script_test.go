package commitlog

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// scriptSteps is the number of operations in a random script.
const scriptSteps = 200

// randomRun runs a script of all the operations available to a log's owner, in random order.
type randomRun struct {
	compactRun
	r     *rand.Rand
	all   bool  // check all disk states at each operation instead of a sample
	hw    int64 // high watermark: the lower bound for truncation, and the upper bound for compaction and deletion
	again idempotentBatch
}

// idempotentBatch is the last batch of an idempotent producer.
type idempotentBatch struct {
	epoch int16
	seq   int32 // sequence number of the next batch
	raw   []byte
	base  int64 // Unknown if the batch is not in the log
}

func newRandomRun(t testing.TB, seed uint64) *randomRun {
	f := &randomRun{compactRun: *newCompactRun(t), r: rand.New(rand.NewPCG(seed, 200)), again: idempotentBatch{base: Unknown}}
	f.cfg.SegmentBytes = 800
	f.env.FS = f.on(f.mem)
	f.onCrashPoint = f.losePower
	f.env.LowerRecoveryPoint = func(_ string, offset int64) error {
		f.durable = min(f.durable, offset)
		return nil
	}
	return f
}

// step is an operation of the script with its relative frequency.
type step struct {
	weight int
	name   string
	do     func() error
}

func (f *randomRun) steps() []step {
	return []step{
		{30, "append", func() error { return f.some(1+f.r.IntN(2), 1+f.r.IntN(6)) }},
		{12, "append of a producer", f.produce},
		{5, "retry", f.retry},
		{8, "transaction", func() error {
			f.hw = f.l.EndOffset()
			err := f.txn(f.r.IntN(2) == 0)
			f.hw = f.l.EndOffset()
			return err
		}},
		{8, "roll", f.seal},
		{5, "sync", f.sync},
		{5, "checkpoint", f.save},
		{10, "watermark", func() error { f.hw = f.l.EndOffset(); return nil }},
		{6, "compaction", f.compact},
		{5, "truncation", f.truncateAbove},
		{3, "delete records", f.deleteRecords},
		{3, "retention", f.retain},
		{3, "snapshot", f.snapshot},
		{3, "quiesce", func() error { return f.l.Quiesce() }},
		{2, "kill", func() error { return f.reopen(false) }},
		{2, "restart", func() error { return f.reopen(true) }},
	}
}

func (f *randomRun) script() error {
	var err error
	if f.l, err = f.tryOpen(f.checkpoints); err != nil {
		return err
	}
	steps := f.steps()
	total := 0
	for _, s := range steps {
		total += s.weight
	}
	for i := range scriptSteps {
		n := f.r.IntN(total)
		for _, s := range steps {
			if n -= s.weight; n < 0 {
				f.nowMs += int64(f.r.IntN(100))
				if err := s.do(); err != nil {
					return fmt.Errorf("step %d, %s: %w", i, s.name, err)
				}
				break
			}
		}
	}
	return nil
}

// produce appends a batch with the next sequence numbers of an idempotent producer.
func (f *randomRun) produce() error {
	o := batch.NoProducer()
	o.ProducerID, o.ProducerEpoch, o.BaseSequence = 3, f.again.epoch, f.again.seq
	recs := []kv{put("p", fmt.Sprint(f.again.epoch, "/", f.again.seq))}
	raw := batchOf(o, f.nowMs, recs...)
	base := f.l.EndOffset()
	f.allBatches[batchKey(base, f.epoch)] = recs[0]
	f.order = append(f.order, appended{base, recs[0]})
	f.again.base = Unknown // until the append succeeds
	if _, err := f.l.Append(f.epoch, raw, AppendCheck{}); err != nil {
		return err
	}
	f.again = idempotentBatch{epoch: f.again.epoch, seq: f.again.seq + 1, raw: raw, base: base}
	return nil
}

// retry sends the last batch again.
func (f *randomRun) retry() error { return f.wantDuplicate(f.l, f.l.EndOffset()) }

// wantDuplicate checks that a log that contains all offsets below end detects a retry of the producer's last batch.
func (f *randomRun) wantDuplicate(l *Log, end int64) error {
	if f.again.base == Unknown || f.again.base >= end {
		return nil
	}
	info, err := l.Append(f.epoch, f.again.raw, AppendCheck{})
	if err != nil || !info.Duplicate || info.BaseOffset != f.again.base {
		return fmt.Errorf("retried batch was not detected as a duplicate of offset %d: %+v, %w", f.again.base, info, err)
	}
	return nil
}

func (f *randomRun) sync() error {
	err := f.l.Flush()
	if err == nil {
		f.synced = f.l.RecoveryPoint()
	}
	return err
}

// save writes the checkpoint files.
func (f *randomRun) save() error {
	point, start := f.l.Checkpoints()
	f.durable = point
	f.startSaved = start
	return nil
}

func (f *randomRun) compact() error {
	done, err := tryCompactTo(f.l, f.checkpoint, f.hw, f.nowMs)
	if err == nil {
		f.checkpoint = done.Next
	}
	return err
}

func (f *randomRun) truncateAbove() error {
	to := f.hw + f.r.Int64N(f.l.EndOffset()-f.hw+1)
	err := batch.ForEach(readAll(f.t, f.l, f.hw, 1<<20), func(h batch.Header, _ []byte) error {
		if h.BaseOffset < to && to < h.NextOffset() {
			to = h.BaseOffset // all batches from this offset onward are truncated
		}
		return nil
	})
	if err != nil {
		return err
	}
	if f.again.base >= to || (f.again.raw != nil && f.again.base == Unknown) {
		// The truncated batches are lost, so the producer restarts with a new epoch.
		f.again = idempotentBatch{epoch: f.again.epoch + 1, base: Unknown}
	}
	return f.truncate(to)
}

func (f *randomRun) deleteRecords() error {
	from := f.l.StartOffset()
	to := from + f.r.Int64N(max(f.hw-from, 0)+1)
	f.start = max(f.start, to)
	return f.l.AdvanceStartOffset(to)
}

func (f *randomRun) retain() error {
	cfg := f.cfg
	cfg.Delete, cfg.RetentionMs, cfg.RetentionBytes = true, -1, int64(f.r.IntN(3000))
	f.l.SetConfig(&cfg)
	f.start = max(f.start, f.hw)
	_, err := f.l.EnforceRetention(f.nowMs, f.hw)
	f.l.SetConfig(&f.cfg)
	if err != nil {
		return err
	}
	f.start = f.l.StartOffset()
	return f.l.RemoveDeleted(f.nowMs)
}

func (f *randomRun) snapshot() error {
	f.l.mu.Lock()
	defer f.l.mu.Unlock()
	if err := f.l.loadProducersLocked(); err != nil {
		return err
	}
	return f.l.writeSnapshotLocked()
}

// reopen simulates a clean or unclean restart.
func (f *randomRun) reopen(clean bool) error {
	if err := f.l.Close(clean); err != nil {
		return err
	}
	if clean {
		f.synced, _ = f.l.Checkpoints()
		if err := f.save(); err != nil {
			return err
		}
	}
	l, err := f.tryOpen(f.checkpoints, func(o *Options) { o.CleanShutdown = clean })
	if err != nil {
		return err
	}
	f.l = l
	return l.Check()
}

// losePower checks the state left by a power loss, and by a second one during recovery.
func (f *randomRun) losePower(op int) {
	f.t.Helper()
	n := 0
	for what, disk := range disksAfter(op, 3) {
		if n++; f.all || (n+op)%3 == 0 {
			f.afterPowerLoss(f.mem.CrashClone(disk), op, what)
		}
	}
	if f.all || op%4 == 0 {
		f.losePowerAgain(f.mem.CrashClone(keepRandomWrites(uint64(op), 9)), op)
	}
}

func (f *randomRun) afterPowerLoss(mem *vfstest.Mem, op int, what string) {
	f.t.Helper()
	if op%8 == 0 {
		f.verify(mem, what)
		return
	}
	w := *f.testEnv
	w.mem, w.env = mem, &Env{VerifyFiles: true, FS: mem, Now: f.env.Now, FDs: NewFDCache(16)}
	l := f.recovered(&w, what)
	if l.StartOffset() > f.synced {
		return // the log has no synced data left
	}
	if err := f.wantDuplicate(l, f.synced); err != nil {
		f.t.Fatalf("%s: %v", what, err)
	}
}

// losePowerAgain checks one possible disk state at each operation of a recovery.
func (f *randomRun) losePowerAgain(base *vfstest.Mem, op int) {
	f.t.Helper()
	w := *f.testEnv
	w.mem = base
	again := crashChecker{onCrashPoint: func(second int) {
		what := fmt.Sprintf("operation %d, then %d of recovery", op, second)
		w := *f.testEnv
		w.mem = base.CrashClone(keepRandomWrites(uint64(op), uint64(second)))
		w.env = &Env{VerifyFiles: true, FS: w.mem, Now: f.env.Now, FDs: NewFDCache(16)}
		f.recovered(&w, what)
	}}
	w.env = &Env{VerifyFiles: true, Now: f.env.Now, FDs: NewFDCache(16), FS: again.on(base)}
	if _, err := w.tryOpen(f.checkpoints); err != nil {
		f.t.Fatalf("operation %d: %v", op, err)
	}
	again.point()
}

// TestPowerLossAtEveryOperationOfRandomScripts simulates a crash at every file operation of a random script. Setting
// BROLGA_CRASH_SCRIPTS selects the number of scripts and checks all disk states instead of a third of them.
func TestPowerLossAtEveryOperationOfRandomScripts(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for the race tier")
	}
	scripts, err := strconv.Atoi(os.Getenv("BROLGA_CRASH_SCRIPTS"))
	for seed := range max(scripts, 1) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			f := newRandomRun(t, uint64(seed))
			f.all = err == nil
			if err := f.script(); err != nil {
				t.Fatal(err)
			}
			f.point()
			t.Logf("%d steps, %d operations on files", scriptSteps, f.ops)
		})
	}
}
