package simulator

import (
	"errors"
	"io"
	"math/rand/v2"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

var (
	errDead = errors.New("the process has died")
	errIO   = errors.New("input/output error")
)

// files is a machine's file system as seen by one process. It stops working when the process dies, and can inject an
// error or kill the process at a chosen operation.
type files struct {
	vfs.FS
	p     *process
	locks []io.Closer
	ops   int // number of mutating operations so far
	// dieAt and failAt are the operation numbers at which the process is killed or gets an error; 0 disables them.
	dieAt, failAt int
	torn          bool // the failing write is torn
	awaitsSync    bool // the error is postponed until an operation is a sync
	failedSync    bool // the error hit a sync, whose pages stay readable until the machine loses power
}

func newFiles(p *process) *files {
	f := &files{p: p}
	f.FS = vfstest.NewErrorFS(p.node.mem, f.inject)
	return f
}

func (f *files) inject(op vfstest.Op, name string) error {
	switch {
	case f.p.dead && op != vfstest.OpClose:
		return errDead
	case !op.Changes():
		return nil
	case f.awaitsSync && f.ops+1 == f.failAt && op != vfstest.OpSync:
		f.failAt++
	}
	f.ops++
	switch f.ops {
	case f.dieAt:
		f.p.w.note("node %d crashes at file operation %d", f.p.node.id, f.ops)
		f.p.die()
		if f.torn && op == vfstest.OpWrite {
			return vfstest.ErrTorn
		}
		return errDead
	case f.failAt:
		f.p.w.note("node %d: I/O error at file operation %d", f.p.node.id, f.ops)
		f.p.failedIO = true
		if f.torn && op == vfstest.OpWrite {
			return vfstest.ErrTorn
		}
		if op == vfstest.OpSync {
			f.failedSync = true
			return vfstest.ErrWriteback
		}
		return errIO
	}
	return nil
}

// Lock implements vfs.FS. Locks are released when the process dies.
func (f *files) Lock(path string) (io.Closer, error) {
	c, err := f.FS.Lock(path)
	if err == nil {
		f.locks = append(f.locks, c)
	}
	return c, err
}

func (f *files) unlock() {
	for _, l := range f.locks {
		_ = l.Close() // vfstest.Mem never fails here
	}
	f.locks = nil
}

// losePower returns a machine's files after a power loss: all synced data, and a random subset of the rest. That subset
// may be nothing, everything, individual operations (so a lost write before a surviving one leaves zeros), or torn
// writes. The choice depends on file names and positions, not on call order.
func losePower(mem *vfstest.Mem, rng *rand.Rand) *vfstest.Mem {
	salt, mode, keep := rng.Uint64(), rng.IntN(4), rng.Float64()
	chance := func(name string, at, n int64) float64 {
		h := salt ^ fnvOffset
		for i := range len(name) {
			h = (h ^ uint64(name[i])) * fnvPrime
		}
		h = (h ^ uint64(at)*31 ^ uint64(n)) * fnvPrime
		h ^= h >> 29
		h *= 0xbf58476d1ce4e5b9
		h ^= h >> 32
		return float64(h%(1<<20)) / (1 << 20)
	}
	kept := func(c float64) bool { return mode == 1 || (mode > 1 && c < keep) }
	return mem.CrashClone(vfstest.CrashOptions{
		KeepChange: func(c vfstest.Change) bool { return kept(chance(c.Name+">"+c.NewName, int64(c.Op), 0)) },
		KeepWrite: func(name string, off int64, n int) int {
			c := chance(name, off, int64(n))
			switch {
			case !kept(c):
				return 0
			case mode == 3:
				return int(float64(n) * min(1, c/keep*1.3))
			}
			return n
		},
		KeepTruncate: func(name string, size int64) bool { return kept(chance(name, size, -1)) },
	})
}
