package commitlog

import (
	"fmt"
	"iter"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// crashChecker checks, before each mutating file operation, the state that a killed process or a power failure would leave on
// disk.
type crashChecker struct {
	ops          int // number of operations so far
	onCrashPoint func(op int)
	checking     bool // a check is in progress; its own operations are not counted
}

// on returns the file system for the scenario.
func (k *crashChecker) on(mem *vfstest.Mem) vfs.FS {
	return vfstest.NewErrorFS(mem, func(op vfstest.Op, _ string) error {
		if op.Changes() {
			k.point()
		}
		return nil
	})
}

// point runs the check. It is called before each operation and at the end of the scenario.
func (k *crashChecker) point() {
	if k.checking {
		return
	}
	k.ops++
	k.checking = true
	k.onCrashPoint(k.ops)
	k.checking = false
}

// disksAfter returns possible states of the disk after a power failure: the three extremes,
// and random ones with truncated writes or missing sectors.
func disksAfter(op, random int) iter.Seq2[string, vfstest.CrashOptions] {
	all := func(vfstest.Change) bool { return true }
	whole := func(_ string, _ int64, n int) int { return n }
	cut := func(string, int64) bool { return true }
	return func(yield func(string, vfstest.CrashOptions) bool) {
		at := fmt.Sprintf("operation %d, ", op)
		if !yield(at+"nothing kept", vfstest.CrashOptions{}) ||
			!yield(at+"entries kept", vfstest.CrashOptions{KeepChange: all}) ||
			!yield(at+"all kept", vfstest.CrashOptions{KeepChange: all, KeepWrite: whole, KeepTruncate: cut}) {
			return
		}
		for seed := range random {
			if !yield(fmt.Sprint(at, "seed ", seed), keepRandomWrites(uint64(op), uint64(seed))) {
				return
			}
		}
	}
}

// keepRandomWrites keeps a random part of the unsynced data.
func keepRandomWrites(op, seed uint64) vfstest.CrashOptions { return vfstest.RandomCrash(op<<8 + seed) }
