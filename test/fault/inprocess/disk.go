package inprocess

import (
	"io"
	"io/fs"
	"math/rand/v2"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// disk is a machine's file system as seen by one process. Once that process is dead, its operations have no effect, and
// the files belong to the next process.
type disk struct {
	vfs.FS

	mu      sync.Mutex
	dead    bool
	broken  string        // a directory in which all operations fail, or ""
	slow    time.Duration // duration of each sync
	stalled chan struct{} // if not nil, syncs block until it is closed
	held    int           // number of syncs that were delayed
	locks   []io.Closer
	// open is the number of open files, and mostOpen its maximum.
	open, mostOpen int
}

func newDisk(files *vfstest.Mem) *disk {
	d := &disk{}
	d.FS = vfstest.NewErrorFS(files, d.before)
	return d
}

// before is called before each operation and blocks if syncs are slow. It delays only the syncs of logs and of Raft's
// hard state. Other syncs are rare and may happen with a mutex held, and goroutines that wait for a mutex would stop
// the bubble's clock.
func (d *disk) before(op vfstest.Op, name string) error {
	d.mu.Lock()
	dead, wait, stalled := d.dead || (d.broken != "" && strings.HasPrefix(name, d.broken)), d.slow, d.stalled
	sync := op == vfstest.OpSync && (strings.HasSuffix(name, ".log") || strings.Contains(name, "raft-state"))
	if sync && !dead && (wait > 0 || stalled != nil) {
		d.held++
	}
	d.mu.Unlock()
	if sync && !dead {
		if wait > 0 {
			time.Sleep(wait) // simulated time
		}
		if stalled != nil {
			<-stalled
		}
		d.mu.Lock()
		dead = d.dead
		d.mu.Unlock()
	}
	if dead {
		return syscall.EIO
	}
	return nil
}

// Open implements vfs.FS, and counts the open files.
func (d *disk) Open(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := d.FS.Open(name, flag, perm)
	if err != nil {
		return nil, err
	}
	d.countOpen(1)
	return countedFile{f, sync.OnceFunc(func() { d.countOpen(-1) })}, nil
}

func (d *disk) countOpen(change int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.open += change
	d.mostOpen = max(d.mostOpen, d.open)
}

type countedFile struct {
	vfs.File
	closed func()
}

func (f countedFile) Close() error {
	f.closed()
	return f.File.Close()
}

// Lock implements vfs.FS. The lock is released when the process dies.
func (d *disk) Lock(path string) (io.Closer, error) {
	c, err := d.FS.Lock(path)
	if err == nil {
		d.mu.Lock()
		d.locks = append(d.locks, c)
		d.mu.Unlock()
	}
	return c, err
}

// breakDir makes all operations in a directory fail with EIO.
func (d *disk) breakDir(dir string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.broken = dir
}

// setSlow sets the duration of each sync.
func (d *disk) setSlow(wait time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.slow = wait
}

// stall blocks all syncs until the returned function is called.
func (d *disk) stall() (resume func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	stalled := make(chan struct{})
	d.stalled = stalled
	return sync.OnceFunc(func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.stalled = nil
		close(stalled)
	})
}

// heldSyncs returns the number of syncs that were delayed.
func (d *disk) heldSyncs() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.held
}

// die marks the process as dead.
func (d *disk) die() {
	d.mu.Lock()
	d.dead = true
	locks := d.locks
	d.locks = nil
	d.mu.Unlock()
	for _, l := range locks {
		_ = l.Close() // vfstest.Mem never fails here
	}
}

// losePower returns the files after a power loss: all synced data and a random part of the unsynced data. Writes may be
// torn at any byte.
func losePower(files *vfstest.Mem, rng *rand.Rand) *vfstest.Mem {
	keep := rng.Float64() // fraction of unsynced data that survives this power loss
	return files.CrashClone(vfstest.CrashOptions{
		KeepChange: func(vfstest.Change) bool { return rng.Float64() < keep },
		KeepWrite: func(_ string, _ int64, n int) int {
			switch r := rng.Float64(); {
			case r < keep*0.9:
				return n
			case r < keep:
				return rng.IntN(n + 1)
			}
			return 0
		},
		KeepTruncate: func(string, int64) bool { return rng.Float64() < keep },
	})
}
