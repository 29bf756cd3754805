package diskspace

import (
	"errors"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/metrics"
)

const (
	ballastName = ".brolga_ballast"

	// By default, the reserve is 5% of the volume and the ballast 10%, capped at these sizes. A large disk with little
	// free space stays usable, and a small volume keeps most of its space for data.
	maxDefaultReserve = 100 << 20
	maxBallast        = 32 << 20
	// maxWarnBytes caps the low-space warning threshold, which is otherwise 20% of the volume.
	maxWarnBytes = 2 << 30
	// minStep is the smallest increment by which the ballast grows, and the minimum hysteresis between entering and
	// leaving the full state.
	minStep = 256 << 10
	maxStep = 4 << 20

	// checkInterval is how often the free space is read. It is also read after every few megabytes that are admitted.
	checkInterval = 2 * time.Second
	// retryInterval is the interval at which a write is retried while the disk is completely full.
	retryInterval = 250 * time.Millisecond
)

// Options configures a Guard.
type Options struct {
	FS vfs.FS
	// Space returns the usage of a directory's volume. Directories for which it fails have no reserve and get no ballast.
	Space func(dir string) (vfs.Usage, error)
	// Dirs lists log.dirs and metadata.log.dir. Duplicates are ignored.
	Dirs []string
	// ReserveBytes is log.dir.reserve.bytes; -1 derives it from the size of each volume.
	ReserveBytes int64
	// Optional reports whether a write to a file should fail with ENOSPC instead of using the ballast or waiting.
	Optional func(name string) bool
	Log      *slog.Logger
}

// Guard watches the free space of a node's directories. It is safe for concurrent use.
type Guard struct {
	o    Options
	dirs []*guardedDir // sorted by path length, longest first

	stop    chan struct{}
	stopped sync.Once
	running sync.WaitGroup
}

// guardedDir is the state of one of Options.Dirs.
type guardedDir struct {
	path string

	full   atomic.Bool
	budget atomic.Int64 // bytes that may be admitted before the free space is read again
	volume atomic.Pointer[vfs.Usage]
	// overQuota is set if the last operation that ran out of space failed with EDQUOT.
	overQuota atomic.Bool

	mu      sync.Mutex // held while the free space is read or the ballast changes, but not while a write waits
	owned   bool       // the node has opened the directory, so it may get a ballast
	checked bool       // an existing ballast has been reallocated, in case it was a sparse copy
	starved bool       // a write ran out of space, and the ballast has not been fully restored
	waiting int        // number of writes waiting for space
	warned  bool       // the free space is low, so the warning is not repeated
}

// New returns a Guard. It does not modify any files until Start is called or a write through FS runs out of space.
func New(o Options) *Guard {
	g := &Guard{o: o, stop: make(chan struct{})}
	for _, path := range o.Dirs {
		path = filepath.Clean(path)
		if !slices.ContainsFunc(g.dirs, func(d *guardedDir) bool { return d.path == path }) {
			g.dirs = append(g.dirs, &guardedDir{path: path})
		}
	}

	// If directories are nested, dirOf must find the innermost first.
	slices.SortStableFunc(g.dirs, func(a, b *guardedDir) int { return len(b.path) - len(a.path) })
	return g
}

// Start begins the periodic checks, and creates the ballast in the directories that the node has opened.
func (g *Guard) Start(opened []string) {
	for _, path := range opened {
		d := g.dirOf(filepath.Clean(path))
		d.mu.Lock()
		d.owned = true
		d.mu.Unlock()
	}

	g.running.Go(func() {
		tick := time.NewTicker(checkInterval)
		defer tick.Stop()
		for {
			g.check()
			select {
			case <-g.stop:
				return
			case <-tick.C:
			}
		}
	})
}

// Stop ends the checks and does not block. From now on a write fails instead of waiting for space, but it can still use
// the ballast.
func (g *Guard) Stop() { g.stopped.Do(func() { close(g.stop) }) }

// Close calls Stop and waits for any check in progress.
func (g *Guard) Close() {
	g.Stop()
	g.running.Wait()
}

// Admit reports whether bytes of client data may be written under path, and accounts for them. If bytes is 0, it only
// reports whether the directory has space. The fast path costs two atomic operations.
func (g *Guard) Admit(path string, bytes int) bool {
	dir := g.dirOf(path)
	if dir == nil {
		return true
	}
	if dir.full.Load() {
		return false
	}
	if dir.budget.Add(-int64(bytes)) > 0 {
		return true
	}

	// The budget is used up. updateLocked sets a new one, from which these bytes are taken again.
	dir.mu.Lock()
	defer dir.mu.Unlock()
	usage, ok := g.measure(dir)
	g.updateLocked(dir, usage, ok)
	dir.budget.Add(-int64(bytes))
	return !dir.full.Load() && (!ok || int64(bytes) <= usage.Usable)
}

// FreeBytes returns how many bytes of client data fit under path, as of the last measurement. It returns math.MaxInt64 if the free
// space is unknown.
func (g *Guard) FreeBytes(path string) int64 {
	if d := g.dirOf(path); d != nil {
		if u := d.volume.Load(); u != nil {
			return max(u.Usable-g.reserve(*u), 0)
		}
	}
	return math.MaxInt64
}

// Spaces returns the current state of the directories whose free space is known.
func (g *Guard) Spaces() []metrics.DirSpace {
	var all []metrics.DirSpace
	for _, d := range g.dirs {
		if u := d.volume.Load(); u != nil {
			all = append(all, metrics.DirSpace{
				Path: d.path, Total: u.Total, Usable: u.Usable, Reserve: g.reserve(*u), Full: d.full.Load(), Shortage: g.shortage(d),
			})
		}
	}
	return all
}

// shortage returns a clause that says what a full directory lacks, or "" if that is simply free bytes.
func (g *Guard) shortage(d *guardedDir) string {
	switch usage := d.volume.Load(); {
	case usage == nil || usage.Usable < g.reserve(*usage):
		return ""
	case d.overQuota.Load():
		return "a disk quota is exceeded"
	case usage.NoInodes:
		return "the volume has no free inodes"
	case usage.Usable > 2*maxBallast+g.reserve(*usage): // less may be the released ballast, or too little to restore it
		return "the file system reports no space despite its free bytes, as it does for a project quota or a full storage pool"
	}
	return ""
}

// dirOf returns the directory that contains a clean path, or nil.
func (g *Guard) dirOf(path string) *guardedDir {
	for _, d := range g.dirs {
		rest, ok := strings.CutPrefix(path, d.path)
		if ok && (rest == "" || rest[0] == '/' || d.path == "/") {
			return d
		}
		if d.path == "." && !filepath.IsAbs(path) {
			return d // a clean relative path has no "./" prefix
		}
	}
	return nil
}

// measure reads and stores the usage of d's volume. It returns false if that is unknown.
func (g *Guard) measure(d *guardedDir) (vfs.Usage, bool) {
	u, err := g.o.Space(d.path)
	if err != nil || u.Total <= 0 { // some FUSE file systems report no size
		return vfs.Usage{}, false
	}
	d.volume.Store(&u)
	return u, true
}

func (g *Guard) reserve(u vfs.Usage) int64 {
	if g.o.ReserveBytes >= 0 {
		return g.o.ReserveBytes
	}
	return DefaultReserve(u.Total)
}

// DefaultReserve returns the default of log.dir.reserve.bytes for a volume of the given size in bytes.
func DefaultReserve(total int64) int64 { return min(total/20, maxDefaultReserve) }

// sameVolume returns the directories on the same volume as d, starting with d.
func (g *Guard) sameVolume(d *guardedDir) []*guardedDir {
	all, volume := []*guardedDir{d}, d.volume.Load()
	for _, other := range g.dirs {
		if u := other.volume.Load(); other != d && volume != nil && u != nil && u.Volume == volume.Volume {
			all = append(all, other)
		}
	}
	return all
}

// ballastSize returns d's share of its volume's ballast.
func (g *Guard) ballastSize(d *guardedDir, u vfs.Usage) int64 {
	return min(u.Total/10, maxBallast) / int64(len(g.sameVolume(d)))
}

// check reads the free space of all directories and restores their ballast.
func (g *Guard) check() {
	for _, dir := range g.dirs {
		if dir.volume.Load() == nil {
			g.measure(dir) // determine which directories share a volume
		}
	}

	for _, dir := range g.dirs {
		dir.mu.Lock()
		usage, known := g.measure(dir)
		complete := true
		// While writes are waiting, any free space is theirs.
		if known && dir.owned && dir.waiting == 0 {
			var grown bool
			if complete, grown = g.growBallastLocked(dir, usage); grown {
				usage, known = g.measure(dir)
			}
		}
		dir.starved = dir.waiting > 0 || (dir.starved && !complete)
		g.updateLocked(dir, usage, known)
		dir.mu.Unlock()
	}
}

// growBallastLocked restores the ballast, using at most half of the free space. complete is false if more space is
// needed. grown is set if it has tried to allocate, so that usage is out of date.
func (g *Guard) growBallastLocked(dir *guardedDir, usage vfs.Usage) (complete, grown bool) {
	path := filepath.Join(dir.path, ballastName)
	want := g.ballastSize(dir, usage)
	if usage.Volume == fakeVolume {
		want = fakeBallast
	}

	var have int64
	if info, err := g.o.FS.Stat(path); err == nil {
		have = info.Size()
	}
	if have >= want && dir.checked {
		return true, false
	}

	size := min(want, have+usage.Usable/2)
	stepTooSmall := size < want && size-have < minStep
	if stepTooSmall || size == 0 {
		return size >= want, false
	}

	f, err := g.o.FS.Open(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err == nil {
		err = vfs.Allocate(f, size)
		_ = f.Close() // the content does not matter
	}
	if err != nil && !dir.checked && !vfs.IsNoSpace(err) { // checked limits the warning to the first attempt
		g.o.Log.Warn("Failed to create the ballast file, which reserves emergency disk space", "file", path, "err", err)
	}
	dir.checked = true
	return size == want && !vfs.IsNoSpace(err), true
}

// updateLocked sets the state of dir from the usage of its volume, if that is known.
func (g *Guard) updateLocked(dir *guardedDir, usage vfs.Usage, known bool) {
	if !known {
		dir.budget.Store(maxBallast / 4)
		dir.full.Store(dir.starved)
		return
	}

	reserve := g.reserve(usage)
	step := min(max(reserve/10, minStep), maxStep)
	wasFull := dir.full.Load()
	// A full disk needs step bytes above the reserve to recover, so that its state does not flap.
	full := dir.starved || usage.Usable < reserve || (wasFull && usage.Usable-step < reserve)

	// Limit the bytes admitted before the next check, so that they fit in the ballast if another process fills the
	// disk.
	dir.budget.Store(min(g.ballastSize(dir, usage)/4, max((usage.Usable-reserve)/2, minStep/4)))
	dir.full.Store(full)

	// Both values are relative to the reserve. The second term ensures a warning even if the reserve is large.
	headroom := usage.Usable - reserve
	warnBelow := max(min(usage.Total/5, maxWarnBytes)-reserve, min(reserve, maxWarnBytes))
	attrs := []any{"dir", dir.path, "usableBytes", usage.Usable, "totalBytes", usage.Total, "reserveBytes", reserve}
	switch {
	case full && !wasFull && g.shortage(dir) != "":
		g.o.Log.Error("Disk is full, because "+g.shortage(dir)+": produce requests are rejected and replication of user topics to it is "+
			"paused until that is resolved", attrs...)
	case full && !wasFull:
		g.o.Log.Error("Disk is full: produce requests are rejected and replication of user topics to it is paused until space is "+
			"available. Delete topics, reduce their retention, or enlarge the disk", attrs...)
	case wasFull && !full:
		g.o.Log.Info("Disk has free space again: resuming produce requests and replication", attrs...)
	case !full && !dir.warned && headroom < warnBelow:
		g.o.Log.Warn("Disk is running out of space; produce requests will be rejected when free space falls below "+
			"log.dir.reserve.bytes", attrs...)
	}
	// The warning is repeated only after the free space has risen a quarter above its threshold.
	dir.warned = headroom < warnBelow || (dir.warned && headroom < warnBelow+warnBelow/4)
}

// releaseBallast frees up to bytes on the volume of dir, and reports whether it freed any. It marks all directories on that
// volume as starved, which makes them count as full.
func (g *Guard) releaseBallast(dir *guardedDir, bytes int64) bool {
	for _, other := range g.dirs {
		if other.volume.Load() == nil {
			g.measure(other) // determine which directories share a volume
		}
	}

	freed := false
	for _, other := range g.sameVolume(dir) {
		other.mu.Lock()
		if !other.starved {
			other.starved = true
			usage, known := g.measure(other)
			g.updateLocked(other, usage, known)
		}
		freed = freed || g.shrinkBallastLocked(other, bytes) // one ballast is shrunk at a time
		other.mu.Unlock()
	}
	return freed
}

func (g *Guard) shrinkBallastLocked(d *guardedDir, bytes int64) bool {
	f, err := g.o.FS.Open(filepath.Join(d.path, ballastName), os.O_RDWR, 0)
	if err != nil {
		return false
	}
	defer f.Close()
	size, err := f.Size()
	return err == nil && size > 0 && f.Truncate(max(0, size-bytes)) == nil
}

// retry repeats op, which has failed with err, until it no longer fails for lack of space. After Stop, it gives up once the
// ballast is used up. For a file outside the guarded directories, it returns err at once. bytes is how much a write has yet to
// write, and 0 for other operations.
func (g *Guard) retry(name string, bytes int, err error, op func() error) error {
	dir := g.dirOf(filepath.Clean(name))
	if dir == nil {
		return err
	}

	dir.overQuota.Store(errors.Is(err, syscall.EDQUOT))
	waiting := false
	// How much space op needs is not known exactly, so each attempt releases twice as much as the last, up to maxBallast.
	for need := int64(bytes) + 16<<10; vfs.IsNoSpace(err); err = op() {
		if g.releaseBallast(dir, need) {
			need = min(2*need, maxBallast)
			continue
		}
		if !waiting {
			waiting = true
			g.countWaiting(dir, 1, err)
			defer g.countWaiting(dir, -1, nil)
		}
		if !sched.SleepUnless(g.stop, retryInterval) {
			return err
		}
	}
	return err
}

// countWaiting adds n to the number of writes that are waiting for space, and logs cause for the first of them.
func (g *Guard) countWaiting(d *guardedDir, n int, cause error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.waiting == 0 {
		g.o.Log.Error("Disk is completely full: all writes to it are blocked. Delete other files or enlarge the disk",
			"dir", d.path, "err", cause)
	}
	d.waiting += n
}
