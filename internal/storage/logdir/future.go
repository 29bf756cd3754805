package logdir

import (
	"errors"
	"fmt"
	"path/filepath"
	"sync"

	"github.com/brolga-io/brolga/internal/base/ratelimit"
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Errors returned by MoveTo.
var (
	// ErrUnknownDirectory indicates that the path is not in log.dirs.
	ErrUnknownDirectory = errors.New("unknown data directory")
	// ErrCordoned indicates that the directory accepts no new partitions.
	ErrCordoned = errors.New("data directory is cordoned")
	// ErrNameTooLong indicates that the partition's directory name, including any "-future" suffix, would be too long.
	ErrNameTooLong = errors.New("the topic name is too long")
)

// maxPreferences limits the number of preferred directories stored for partitions that do not exist on this broker yet.
const maxPreferences = 10_000

// futures tracks the partitions that are moving to another directory (the future replicas of KIP-113).
type futures struct {
	wake    chan struct{}      // capacity 1: signals an unclaimed move
	limiter *ratelimit.Limiter // limits the combined throughput of all moves

	mu        sync.Mutex
	moving    map[commitlog.TopicPartition]*future
	preferred map[commitlog.TopicPartition]*dataDir // preferred directories of partitions that do not exist on this broker yet
	onMoved   func(commitlog.TopicPartition)
}

// future is the state of one partition move.
type future struct {
	tp      commitlog.TopicPartition
	dir     *dataDir
	name    string // name of the copy's subdirectory in dir
	copy    *commitlog.Future
	cancel  chan struct{} // closed to cancel the move
	claimed bool          // a mover is processing the move; guarded by futures.mu
}

// Future describes a partition move in progress.
type Future struct {
	commitlog.TopicPartition
	Dir   string
	End   int64 // offset up to which the log was copied
	Bytes int64
}

func newFutures(limiter *ratelimit.Limiter) *futures {
	return &futures{
		wake:      make(chan struct{}, 1),
		limiter:   limiter,
		moving:    map[commitlog.TopicPartition]*future{},
		preferred: map[commitlog.TopicPartition]*dataDir{},
	}
}

// SetMoveRate limits the bytes per second of moves between directories
// (replica.alter.log.dirs.io.max.bytes.per.second); 0 pauses them.
func (d *Dirs) SetMoveRate(bytesPerSecond int64) { d.futures.limiter.SetRate(float64(bytesPerSecond)) }

// SetOnMoved sets a function to call after a partition has changed its directory.
func (d *Dirs) SetOnMoved(fn func(commitlog.TopicPartition)) {
	d.futures.mu.Lock()
	defer d.futures.mu.Unlock()
	d.futures.onMoved = fn
}

// Futures returns the current moves.
func (d *Dirs) Futures() []Future {
	d.futures.mu.Lock()
	defer d.futures.mu.Unlock()
	out := make([]Future, 0, len(d.futures.moving))
	for tp, f := range d.futures.moving {
		out = append(out, Future{TopicPartition: tp, Dir: f.dir.path, End: f.copy.End(), Bytes: f.copy.Bytes()})
	}
	return out
}

// MoveTo starts moving a partition to the data directory at path. The partition stays in use during the move. MoveTo
// cancels any earlier move to another directory, and does nothing else if the partition is already at path.
//
// If the partition does not exist on this broker, MoveTo returns ErrUnknownPartition and records path as its preferred
// directory. It also returns ErrUnknownDirectory, ErrCordoned or ErrNameTooLong. It returns ErrOffline if any directory
// is offline, because the partition may already be moving there (as in Kafka's ReplicaManager.alterReplicaLogDirs).
func (d *Dirs) MoveTo(tp commitlog.TopicPartition, path string) error {
	if len(tp.String())+len(retiredTail(UUID{}, futureSuffix)) > maxDirName {
		return fmt.Errorf("%s: %w", tp, ErrNameTooLong)
	}

	target := d.dirAt(path)
	switch {
	case target == nil:
		return fmt.Errorf("%s: %w", path, ErrUnknownDirectory)
	case target.offline():
		return fmt.Errorf("%s: %w", path, ErrOffline)
	case target.cordoned.Load():
		return fmt.Errorf("%s: %w", path, ErrCordoned)
	}

	defer d.lockPartition(tp)()
	d.mu.RLock()
	part := d.partitions[tp]
	d.mu.RUnlock()
	switch {
	case part == nil:
		d.futures.prefer(tp, target)
		return fmt.Errorf("%s: %w", tp, ErrUnknownPartition)
	case part.dir.offline():
		return fmt.Errorf("%s: %w", tp, ErrOffline)
	case part.err != nil:
		return part.err
	}

	if move := d.futures.of(tp); move != nil {
		if move.dir == target {
			return nil
		}
		d.cancelMove(move)
	}
	if part.dir == target {
		return nil
	}

	for _, dir := range d.dirs {
		if dir.offline() {
			return fmt.Errorf("%s: %w", dir.path, ErrOffline)
		}
	}
	return d.beginMove(part, target)
}

// AbsolutePath returns the path of a data directory as clients see it, even if log.dirs is relative.
func AbsolutePath(path string) string {
	if abs, err := filepath.Abs(path); err == nil {
		return abs
	}
	return path // the working directory is unavailable
}

func (d *Dirs) dirAt(path string) *dataDir {
	for _, dir := range d.dirs {
		if AbsolutePath(dir.path) == AbsolutePath(path) {
			return dir
		}
	}
	return nil
}

// beginMove creates the directory of a future replica. runMover copies the log.
func (d *Dirs) beginMove(part *partition, target *dataDir) error {
	topicID, err := d.TopicID(part.tp)
	if err != nil {
		return err
	}

	name := retiredName(part.tp, d.cfg.NewID(), futureSuffix)
	path := filepath.Join(target.path, name)
	err = d.fs.MkdirAll(path, 0o750)
	if err == nil {
		err = commitlog.WritePartitionMetadata(d.fs, path, FormatID(topicID), true)
	}
	if err == nil {
		err = d.fs.SyncDir(target.path)
	}
	if err != nil {
		d.fail(target, err)
		return fmt.Errorf("%s: %w", target.path, ErrOffline)
	}

	move := &future{tp: part.tp, dir: target, name: name, cancel: make(chan struct{})}
	move.copy = commitlog.NewFuture(part.log, path, func(bytes int) error {
		if bytes == 0 && d.pause(0, move.cancel) {
			return nil // the limiter would make it wait for the bytes of other moves
		}
		if !d.throttle(d.futures.limiter, bytes, move.cancel) {
			return errMoveEnded
		}
		// The move pauses while the target's disk is full.
		for !d.cfg.Admit(filepath.Clean(target.path), bytes) {
			if !d.pause(maxThrottlePause, move.cancel) {
				return errMoveEnded
			}
		}
		return nil
	})

	d.futures.add(move)
	d.cfg.Logger.Info("Moving partition to another data directory", "topic", part.tp.Topic,
		"partition", part.tp.Partition, "from", part.dir.path, "to", target.path)
	return nil
}

// cancelMove cancels a move and schedules the removal of its directory, as for a deleted
// partition.
func (d *Dirs) cancelMove(move *future) {
	d.futures.forget(move)
	if move.dir.offline() {
		return
	}

	name := retiredName(move.tp, d.cfg.NewID(), deleteSuffix)
	err := d.fs.Rename(filepath.Join(move.dir.path, move.name), filepath.Join(move.dir.path, name))
	if err == nil {
		err = d.fs.SyncDir(move.dir.path)
	}
	if err != nil {
		d.fail(move.dir, err)
		return
	}
	move.dir.removeLater(name, d.now()+d.cfg.logConfig(move.tp).FileDeleteDelayMs)
}

// of returns the move of a partition, or nil.
func (s *futures) of(tp commitlog.TopicPartition) *future {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.moving[tp]
}

func (s *futures) add(f *future) {
	s.mu.Lock()
	s.moving[f.tp] = f
	s.mu.Unlock()
	s.wakeMover()
}

func (s *futures) wakeMover() {
	sched.Notify(s.wake)
}

// forget removes and cancels a move, if it is still registered.
func (s *futures) forget(f *future) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.moving[f.tp] == f {
		delete(s.moving, f.tp)
		close(f.cancel)
	}
}

// claim returns an unclaimed move for the calling mover, or nil if there is none. If more moves are waiting, it wakes
// another mover.
func (s *futures) claim() (claimed *future) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.moving {
		switch {
		case f.claimed: // another mover has it
		case claimed == nil:
			claimed = f
			claimed.claimed = true
		default:
			s.wakeMover()
			return claimed
		}
	}
	return claimed
}

// release releases a mover's claim. If the move is still registered, it is retried.
func (s *futures) release(f *future) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f.claimed = false
}

// prefer records the preferred directory for a partition that does not exist yet.
func (s *futures) prefer(tp commitlog.TopicPartition, dir *dataDir) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, known := s.preferred[tp]; known || len(s.preferred) < maxPreferences {
		s.preferred[tp] = dir
	}
}

// removePreferred removes and returns the preferred directory for a new partition, or nil if there is none.
func (s *futures) removePreferred(tp commitlog.TopicPartition) *dataDir {
	s.mu.Lock()
	defer s.mu.Unlock()
	dir := s.preferred[tp]
	delete(s.preferred, tp)
	if dir != nil && dir.offline() {
		return nil
	}
	return dir
}
