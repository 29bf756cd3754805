package diskspeed

import (
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

const (
	// Interval is the time between the calls of Poll.
	Interval = 500 * time.Millisecond
	// maxLateness is how late a poll may be before the process counts as having been paused.
	maxLateness = 100 * time.Millisecond

	// A disk is slow if its syncs have taken at least slowSync for half of the window.
	slowSync, window = 250 * time.Millisecond, time.Minute
	// maxWeight limits the time that one sample stands for, so that a single long sync, or a spike on an idle node, is not enough.
	maxWeight = 10 * time.Second
	// minSamples is the number of samples that a median needs. A producer that waits for each write provides them in five seconds.
	minSamples = 10
	// busyBytes is what a node must write within the window to explain long syncs by its own load. It amounts to 10 MiB/s.
	busyBytes = 600 << 20

	// An operation that takes stallTime is a stall, which is remembered for stallWindow.
	stallTime, stallWindow = 3 * time.Second, 10 * time.Minute
)

// Meter is a file system that measures the operations on the files of one directory. It passes all others through.
type Meter struct {
	vfs.FS
	Dir   string
	watch *vfs.Watch

	// Only Poll uses these fields.
	samples  []sample // within the window, oldest first
	stalls   []time.Time
	sampled  time.Time // when the last sync was sampled
	pausedAt time.Time // the last poll that was late
}

// sample is the activity in one interval.
type sample struct {
	at      time.Time
	written int64
	sync    time.Duration // 0 if there was none
	weight  time.Duration // the time that sync stands for
}

// Reading is the state of a disk.
type Reading struct {
	// Blocked is how long the oldest operation has been running, without the time for which the process was paused.
	Blocked time.Duration
	// Stalls is the number of operations in the last ten minutes that have taken three seconds or more.
	Stalls int
	// Sync is the median time of the syncs in the last minute, or 0 if there were too few. If Slow is set, it is that of the slow ones.
	Sync time.Duration
	Slow bool
}

// New returns a Meter for the files in dir.
func New(base vfs.FS, dir string) *Meter {
	return &Meter{FS: base, Dir: dir, watch: vfs.NewWatch(base)}
}

// Open implements vfs.FS.
func (m *Meter) Open(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	if relative, _ := filepath.Rel(m.Dir, name); filepath.IsLocal(relative) { // it is empty after an error, and so not local
		return m.watch.Open(name, flag, perm)
	}
	return m.FS.Open(name, flag, perm)
}

// Poll takes a sample. It must be called every Interval, and not concurrently. due is when the call was scheduled. syncsBlock says whether
// anyone waits for a sync; otherwise, one that is still running counts neither as Blocked nor as a stall.
func (m *Meter) Poll(due time.Time, syncsBlock bool) (reading Reading) {
	now := time.Now()
	if now.Sub(due) > maxLateness {
		m.pausedAt = now
	}

	next := sample{at: now}
	took, written := m.watch.Activity()
	next.written = written
	if took > 0 && now.Sub(m.pausedAt) > took+Interval { // it ended within the last interval, so it began after the pause
		next.sync, next.weight = took, min(now.Sub(m.sampled), maxWeight)
		m.sampled = now
	}
	m.samples = slices.DeleteFunc(append(m.samples, next), func(s sample) bool { return now.Sub(s.at) >= window })

	var all, slow []time.Duration
	var slowFor time.Duration
	written = 0
	for _, s := range m.samples {
		written += s.written
		if s.sync > 0 {
			all = append(all, s.sync)
		}
		if s.sync >= slowSync {
			slow, slowFor = append(slow, s.sync), slowFor+s.weight
		}
	}

	busy := written >= busyBytes
	if slowFor >= window/2 && !busy {
		reading.Sync, reading.Slow = median(slow), true
	} else if len(all) >= minSamples && !busy {
		reading.Sync = median(all)
	}

	syncPolls, polls := m.watch.Poll()
	if syncsBlock {
		polls = max(polls, syncPolls)
	}
	reading.Blocked = time.Duration(polls) * Interval
	if reading.Blocked == stallTime && !busy {
		m.stalls = append(m.stalls, now)
	}
	m.stalls = slices.DeleteFunc(m.stalls, func(at time.Time) bool { return now.Sub(at) > stallWindow })
	reading.Stalls = len(m.stalls)
	return reading
}

func median(times []time.Duration) time.Duration {
	slices.Sort(times)
	return times[len(times)/2]
}
