package logdir

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

const firstSegmentPath = "data/t-0/00000000000000000000.log"

// recoverAndReport opens the directory. It returns the logged warnings and errors, and the files of t-0 that are reported as lost.
func (w *testEnv) recoverAndReport() (d *Dirs, warnings string, lost []string) {
	w.t.Helper()
	var text bytes.Buffer
	w.cfg.Logger = slog.New(slog.NewTextHandler(&text, &slog.HandlerOptions{Level: slog.LevelWarn}))
	d = w.open()

	lost, err := w.get(d, tp("t", 0)).ReleaseSalvaged(true)
	w.must(err)
	return d, text.String(), lost
}

func TestPowerFailureWithFsyncIsNotReported(t *testing.T) {
	t.Parallel()
	for seed := range uint64(300) {
		w := newTestEnv(t)
		w.cfg.Log.SegmentBytes = 3000
		_, log := w.openWithJournaledTail()
		w.fill(log, 30) // these are not acknowledged, and span a roll
		w.fs = w.mem.CrashClone(vfstest.RandomCrash(seed))

		d, warnings, lost := w.recoverAndReport()
		if warnings != "" || len(lost) > 0 {
			t.Fatalf("seed %d: lost the files %v, and logged: %s", seed, lost, warnings)
		}
		if end := w.get(d, tp("t", 0)).EndOffset(); end < 10 {
			t.Fatalf("seed %d: the log ends at %d, want at least 10", seed, end)
		}
	}
}

// The log has 20 records above its checkpointed recovery point, and the journal has none of them.
func TestTruncationIsReportedIfItMayLoseRecords(t *testing.T) {
	t.Parallel()
	tear := func(b []byte) []byte { return b[:len(b)-10] }
	hole := func(b []byte) []byte {
		clear(b[2*vfstest.SectorBytes : 3*vfstest.SectorBytes])
		return b
	}
	flip := func(b []byte) []byte {
		b[2*vfstest.SectorBytes+100] ^= 1
		return b
	}

	for name, c := range map[string]struct {
		fsync, restart, committed bool
		damage                    func([]byte) []byte
		warns, keeps              bool
	}{
		"a kill tears a write":                 {damage: tear},
		"a power failure without fsync":        {restart: true, damage: tear, warns: true},
		"a hole without fsync":                 {restart: true, damage: hole, warns: true, keeps: true},
		"a hole with fsync":                    {fsync: true, restart: true, damage: hole},
		"a hole without a restart":             {fsync: true, damage: hole, warns: true, keeps: true},
		"a hole below the high watermark":      {fsync: true, restart: true, committed: true, damage: hole, warns: true, keeps: true},
		"a torn end below the high watermark":  {fsync: true, restart: true, committed: true, damage: tear, warns: true},
		"a flipped bit during a power failure": {fsync: true, restart: true, damage: flip, warns: true, keeps: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newTestEnv(t)
			w.cfg.Machine = func(string) string { return "first boot" }
			d := w.open()
			w.must(d.Registered(7, c.fsync))
			w.fill(w.create(d, tp("t", 0), id(1)), 20)
			w.abandon(d)

			w.put(firstSegmentPath, string(c.damage([]byte(w.readFile(firstSegmentPath)))))
			if c.committed {
				w.put("data/"+highWatermarkName, "0\n1\nt 0 20\n")
			}
			if c.restart {
				w.cfg.Machine = func(string) string { return "second boot" }
			}

			_, warnings, lost := w.recoverAndReport()
			if got := strings.Contains(warnings, "Truncated"); got != c.warns {
				t.Errorf("warned: %v, want %v: %s", got, c.warns, warnings)
			}
			if got := len(lost) > 0; got != c.keeps {
				t.Errorf("kept the removed records: %v, want %v", got, c.keeps)
			}
		})
	}
}

// The second batch has zeros in its record, and begins at each position of a sector, also so that only leading zeros are in the first.
func TestOrdinaryZerosAreNotTakenForAnUnwrittenSector(t *testing.T) {
	t.Parallel()
	for shift := range vfstest.SectorBytes {
		w := newTestEnv(t)
		w.cfg.Stepped = true
		d := w.open()
		w.must(d.Registered(7, true))
		log := w.create(d, tp("t", 0), id(1))
		w.appendZeros(log, 100+shift)
		second := log.Size()
		w.appendZeros(log, 4*vfstest.SectorBytes)
		w.fill(log, 2)
		w.commit(d, log)
		w.loseUnsynced()
		w.flip(firstSegmentPath, second+100)

		_, warnings, lost := w.recoverAndReport()
		if warnings == "" || len(lost) == 0 {
			t.Fatalf("batch at %d: kept the files %v, and logged: %s", second, lost, warnings)
		}
	}
}

func TestDirectoryOfAKilledKafkaIsNotReported(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	d := w.open()
	w.fill(w.create(d, tp("t", 0), id(1)), 3)
	w.abandon(d)

	w.put(firstSegmentPath, w.readFile(firstSegmentPath)+strings.Repeat("\x00", 5000)) // as with log.preallocate
	for _, name := range []string{recoveryPointName, logStartName, highWatermarkName, cleanerOffsetName} {
		w.put("data/"+name, "")
	}
	w.must(MarkForeign(w.fs, "data"))

	d, warnings, lost := w.recoverAndReport()
	if warnings != "" || len(lost) > 0 {
		t.Errorf("lost the files %v, and logged: %s", lost, warnings)
	}
	w.end(d, tp("t", 0), 3)
}

func TestJournalRestoresALogWhoseFilesNeverReachedTheDisk(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(w *testEnv, path string){
		"missing": func(w *testEnv, path string) { w.must(w.fs.Remove(path)) },
		"empty":   func(w *testEnv, path string) { w.put(path, "") },
		"after Kafka": func(w *testEnv, path string) {
			w.must(w.fs.Remove(path))
			w.must(MarkForeign(w.fs, "data"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newTestEnv(t)
			d, log := w.openWithJournaledTail()
			w.must(log.TruncateTo(0))
			w.fill(log, 5)
			w.commit(d, log)
			w.loseUnsynced()

			entries, err := w.fs.ReadDir("data/t-0")
			w.must(err)
			for _, entry := range entries {
				if entry.Name() != "partition.metadata" {
					lose(w, "data/t-0/"+entry.Name())
				}
			}

			d, warnings, lost := w.recoverAndReport()
			if warnings != "" || len(lost) > 0 {
				t.Errorf("lost the files %v, and logged: %s", lost, warnings)
			}
			w.end(d, tp("t", 0), 5)
			if epoch := w.get(d, tp("t", 0)).EpochAt(0); epoch != 0 {
				t.Errorf("offset 0 has the leader epoch %d, want 0", epoch)
			}
		})
	}
}
