package commitlog

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// TestSalvageKeepsEveryByte interrupts a salvage with a power failure at each step and salvages again. Together, the
// log and the .kept files must contain all the original bytes.
func TestSalvageKeepsEveryByte(t *testing.T) {
	w := filled(t)
	w.open(recoveryPoint(0)).Close(true)
	first := bytes.Clone(w.get(logFileName(0)))
	first[batchBytes+70] ^= 1
	if err := vfs.WriteFileAtomic(w.mem, filepath.Join(testDir, logFileName(0)), first); err != nil {
		t.Fatal(err)
	}
	var want []byte
	for _, base := range w.bases() {
		want = append(want, w.get(logFileName(base))...)
	}
	var crashes []*vfstest.Mem
	w.env.FS = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, _ string) error {
		if op.Changes() {
			crashes = append(crashes, w.mem.CrashClone(vfstest.RandomCrash(uint64(len(crashes)))))
		}
		return nil
	})
	salvage := func(o *Options) { o.Salvage = true }
	w.open(recoveryPoint(30), salvage)
	for i, mem := range append(crashes, w.mem.CrashClone(crashNothingKept)) {
		w.mem, w.env.FS = mem, mem
		l := w.open(recoveryPoint(30), salvage)
		got := readAll(t, l, 0, 1<<20)
		entries, err := mem.ReadDir(testDir)
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range entries {
			if strings.HasSuffix(e.Name(), keptSuffix) {
				got = append(got, w.get(e.Name())...)
			}
		}
		if l.EndOffset() != 3 || !bytes.Equal(got, want) {
			t.Fatalf("crash %d: the log ends at %d, and %d of %d bytes are left", i, l.EndOffset(), len(got), len(want))
		}
	}
}
